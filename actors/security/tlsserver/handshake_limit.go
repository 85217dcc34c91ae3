package tlsserver

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// pendingHandshakes tracks the TLS handshakes in progress. At the limit, it aborts the oldest handshake of the client address
// that has the most.
type pendingHandshakes struct {
	limit     int
	mu        sync.Mutex
	open      int
	next      uint64
	byAddress map[netip.Addr][]*handshake // handshakes by client address, oldest first
}

type handshake struct {
	arrivalOrder uint64
	address      netip.Addr
	conn         net.Conn
	context      context.Context // canceled when the handshake finishes or is aborted
	cancel       func()
	evicted      bool // ended to make room for another one
}

// abort aborts a handshake.
func (h *handshake) abort() {
	h.cancel()
	_ = h.conn.Close() // nothing has been sent that the close could lose
}

// newPending returns a tracker with the given limit on concurrent handshakes. It caps the limit at 1/16 of the file
// descriptor limit, so that handshakes cannot use up the descriptors that storage needs.
func newPending(most int) *pendingHandshakes {
	var files syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil && files.Cur/16 < uint64(most) {
		most = max(int(files.Cur/16), 1)
	}
	return &pendingHandshakes{limit: most, byAddress: make(map[netip.Addr][]*handshake)}
}

// register registers a new connection's handshake, and evicts another handshake if the limit is reached.
func (p *pendingHandshakes) register(c net.Conn) *handshake {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open >= p.limit {
		p.evict()
	}
	h := &handshake{arrivalOrder: p.next, address: addressOf(c), conn: c}
	h.context, h.cancel = context.WithCancel(context.Background())
	p.next++
	p.open++
	p.byAddress[h.address] = append(p.byAddress[h.address], h)
	return h
}

// evict ends a handshake to make room for another one.
func (p *pendingHandshakes) evict() {
	var victim *handshake
	most := 0
	for _, list := range p.byAddress {
		if len(list) > most || len(list) == most && list[0].arrivalOrder < victim.arrivalOrder {
			victim, most = list[0], len(list)
		}
	}
	if victim != nil {
		victim.evicted = true
		p.remove(victim)
		victim.abort() // the evicted handshake's own goroutine logs the eviction
	}
}

// unregister removes a handshake, and reports whether it was evicted.
func (p *pendingHandshakes) unregister(h *handshake) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	h.cancel()
	if !h.evicted {
		p.remove(h)
	}
	return h.evicted
}

func (p *pendingHandshakes) remove(h *handshake) {
	list := p.byAddress[h.address]
	for i, other := range list {
		if other == h {
			list = append(list[:i], list[i+1:]...)
			break
		}
	}
	p.open--
	if len(list) == 0 {
		delete(p.byAddress, h.address)
		return
	}
	p.byAddress[h.address] = list
}

// closeAll ends all handshakes.
func (p *pendingHandshakes) closeAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, list := range p.byAddress {
		for _, h := range list {
			h.abort()
		}
	}
}
