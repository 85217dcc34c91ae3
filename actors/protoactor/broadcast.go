package protoactor

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// broadcastBatch is the number of actors that a worker of a Broadcast takes at a time.
const broadcastBatch = 32

// HeldProcs is the number of Ps that the process keeps in a sleeping system call. They neither run actors nor poll the network.
var HeldProcs atomic.Int32

// UsableProcs returns the number of Ps that can run actors.
func UsableProcs() int { return runtime.GOMAXPROCS(0) - int(HeldProcs.Load()) }

// Broadcast sends messages to many actors made with Props, and runs the idle ones on one goroutine per CPU. A goroutine
// for each would cost as much as handling a small message, and would put all of them ahead of other work in Go's run
// queue. Messages are posted at once, so they keep their order with the sender's other messages.
//
// The zero value is ready for use. Only one goroutine at a time may call its methods.
type Broadcast struct {
	batch []*mailbox // idle mailboxes that have got a message but are not scheduled yet

	mu      sync.Mutex
	batches [][]*mailbox
	workers int // number of worker goroutines. Invariant: at least 1 while batches are queued
}

// Send puts a message into an actor's mailbox. An idle receiver is not guaranteed to run until Flush is called.
func (b *Broadcast) Send(c actor.SenderContext, to *actor.PID, message any) {
	idle := postWithoutScheduling(c, to, message)
	if idle == nil {
		return
	}
	if b.batch == nil {
		b.batch = make([]*mailbox, 0, broadcastBatch)
	}
	b.batch = append(b.batch, idle)
	if len(b.batch) == broadcastBatch {
		b.Flush()
	}
}

// Flush schedules all actors that have got a message from Send and are not running yet.
func (b *Broadcast) Flush() {
	if len(b.batch) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.batches, b.batch = append(b.batches, b.batch), nil
	// Leave one of Go's Ps free to poll the network.
	if b.workers < runtime.NumCPU() && b.workers < max(UsableProcs()-1, 1) {
		b.workers++
		dispatcher.Schedule(b.work)
	}
}

func (b *Broadcast) work() {
	for batch := b.nextBatch(); batch != nil; batch = b.nextBatch() {
		for _, m := range batch {
			if m.handle(2) { // two iterations: one handles the message, and one finds the mailbox empty
				m.schedule()
			}
		}
	}
}

// nextBatch returns the next batch, or nil if the worker has to end.
func (b *Broadcast) nextBatch() (batch []*mailbox) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.batches) == 0 {
		b.batches, b.workers = nil, b.workers-1
		return nil
	}
	batch, b.batches[0], b.batches = b.batches[0], nil, b.batches[1:]
	return batch
}
