package mesh

import (
	"context"
	"sync"
	"sync/atomic"
)

// partitionGate simulates a one-way partition: while it is closed, it holds back the data from one server to another.
type partitionGate struct {
	delay atomic.Int64 // of the data that pass, in nanoseconds; only a delaying proxyLink applies it

	mu   sync.Mutex
	open chan struct{} // this channel is closed while traffic may pass, so that receives do not block
}

func newGate() *partitionGate {
	g := &partitionGate{open: make(chan struct{})}
	close(g.open)
	return g
}

// set opens or closes the gate.
func (g *partitionGate) set(open bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	select {
	case <-g.open:
		if !open {
			g.open = make(chan struct{})
		}
	default:
		if open {
			close(g.open)
		}
	}
}

// awaitOpen waits until the gate is open. It returns false if ctx ends before.
func (g *partitionGate) awaitOpen(ctx context.Context) bool {
	g.mu.Lock()
	open := g.open
	g.mu.Unlock()
	select {
	case <-open:
		return true
	case <-ctx.Done():
		return false
	}
}
