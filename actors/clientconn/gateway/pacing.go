package gateway

import (
	"runtime/metrics"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// Accepting a connection is cheaper than starting its actor and session, and none of that work passes admission control.
// Unpaced, a connection storm would fill Go's run queue and starve the requests of established clients. So the accept
// loop pauses after each batch while the server is busy, and the storm waits in the kernel's listen queue.
const (
	acceptBatch = 16
	// maxAcceptPause keeps a server that is always busy accepting about 3,000 connections per second, so that the
	// clients of a failed server reconnect before their sessions expire.
	maxAcceptPause = 4 * time.Millisecond
	// maxRunnable is the number of goroutines that may wait for a CPU in a server that does not count as busy.
	maxRunnable = 2
)

// paceAccepts pauses the accept loop until the actors of the accepted connections have started, and then while the
// server is busy.
func (g *Gateway) paceAccepts(root *actor.RootContext, self *actor.PID) {
	done := make(acceptBarrier)
	root.Send(self, done)
	select {
	case <-done:
	case <-time.After(100 * time.Millisecond): // the gateway may have stopped
	}
	pauseWhile(func() bool { return g.o.Admission.ReadsBacklogged() || runnableGoroutines() > maxRunnable })
}

// pauseWhile sleeps for a millisecond, and then until busy reports false or maxAcceptPause has passed. Unlike
// runtime.Gosched, sleeping lets this P poll the network and steal goroutines from other Ps.
func pauseWhile(busy func() bool) {
	for began := time.Now(); ; {
		time.Sleep(time.Millisecond)
		if time.Since(began) >= maxAcceptPause || !busy() {
			return
		}
	}
}

// runnableGoroutines returns the length of Go's run queues.
func runnableGoroutines() uint64 {
	sample := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
