package mesh

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"troupe/bench/relay"
)

// proxyLink is a proxy for the connections from one server to another.
type proxyLink struct {
	*relay.Server
	target        string // address of the other server
	dialer        net.Dialer
	forward, back *partitionGate // block the traffic to and from the target during a partition
	isDelaying    bool
	accepted      atomic.Int64
}

func newLink(target, from string, forward, back *partitionGate, isDelaying bool) (*proxyLink, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("link to %s: %w", target, err)
	}
	l := &proxyLink{target: target, forward: forward, back: back, isDelaying: isDelaying}
	if from != "" {
		l.dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(from)}
	}
	l.Server = relay.Serve(listener, l.forwardConn)
	return l, nil
}

// forwardConn forwards one connection. It first waits until neither direction is partitioned, since a TCP handshake needs
// packets in both.
func (l *proxyLink) forwardConn(ctx context.Context, near net.Conn) {
	l.accepted.Add(1)
	if !l.forward.awaitOpen(ctx) || !l.back.awaitOpen(ctx) {
		return
	}
	far, err := l.dialer.DialContext(ctx, "tcp", l.target)
	if err != nil {
		return // the closed connection tells the dialer that the target is down
	}
	relay.Route{Out: l.through(l.forward), Back: l.through(l.back)}.Forward(ctx, near, far)
}

func (l *proxyLink) through(g *partitionGate) relay.Direction {
	d := relay.Direction{Await: g.awaitOpen}
	if l.isDelaying {
		d.Delay = func() time.Duration { return time.Duration(g.delay.Load()) }
	}
	return d
}
