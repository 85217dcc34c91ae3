package gateway

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/clientconn/session"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/tlsserver"
	"troupe/actors/supervise"
)

const reasonStalled disconnects.Reason = "connection closed: a part of this server is stuck, so the session could expire here"

// Connections lets a goroutine refuse and disconnect clients without the help of the gateway or of their session actors,
// which may be stuck. The zero value is ready for use.
type Connections struct {
	Sessions supervise.Group // the session actors
	refusing atomic.Bool

	mu   sync.Mutex
	open map[*client]struct{}

	nextLeaseCheck time.Time // only for the caller of DisconnectExpired
}

// Refuse sets whether new connections are treated as on a server without a leader.
func (all *Connections) Refuse(refuse bool) { all.refusing.Store(refuse) }

// Disconnect closes the connections whose session timeout is at most the given one.
func (all *Connections) Disconnect(root *actor.RootContext, upTo time.Duration) {
	clients := all.take(func(s *client) bool {
		timeout := time.Duration(s.stats.Timeout.Load()) * time.Millisecond
		return timeout > 0 && timeout <= upTo
	})
	for _, s := range clients {
		s.disconnect(root, reasonStalled)
	}
}

// DisconnectExpired closes the connections whose leases have expired. It looks at them only if one may have. Only one
// goroutine may call it.
func (all *Connections) DisconnectExpired(root *actor.RootContext, now time.Time, minSessionTimeout time.Duration) {
	if now.Before(all.nextLeaseCheck) {
		return
	}
	all.nextLeaseCheck = now.Add(minSessionTimeout / 4) // for the leases that begin meanwhile
	clients := all.take(func(s *client) bool {
		expired, until := s.actor.CheckLease(now)
		if !until.IsZero() && until.Before(all.nextLeaseCheck) {
			all.nextLeaseCheck = until
		}
		return expired
	})
	for _, s := range clients {
		s.disconnect(root, disconnects.Reason(connection.WhyExpired(s.actor.Lease())))
	}
}

func (s *client) disconnect(root *actor.RootContext, why disconnects.Reason) {
	root.Send(s.pid, &session.Close{Reason: disconnects.NewError(why)})
	socket := s.conn
	if secure, ok := socket.(*tlsserver.Conn); ok {
		socket = secure.Socket()
	}
	// The descriptor stays open, because the session actor owns it.
	if tcp, ok := socket.(*net.TCPConn); ok {
		_ = tcp.CloseWrite() // it fails only if the connection has ended
	}
}

func (all *Connections) take(selects func(*client) bool) (taken []*client) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for s := range all.open {
		if selects(s) {
			delete(all.open, s)
			taken = append(taken, s)
		}
	}
	return taken
}

func (all *Connections) add(s *client) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.open == nil {
		all.open = make(map[*client]struct{})
	}
	all.open[s] = struct{}{}
}

func (all *Connections) remove(s *client) {
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.open, s)
}
