package protoactor

import (
	"runtime"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

func TestBroadcast_PreservesOrderWithOrdinarySends(t *testing.T) {
	const receivers, rounds = 3*broadcastBatch + 1, 50
	system := actor.NewActorSystem()
	defer system.Shutdown()
	var all sync.WaitGroup
	all.Add(receivers * rounds)
	pids := make([]*actor.PID, receivers)
	for i := range pids {
		want := 0
		pids[i] = system.Root.Spawn(Props(func() actor.Actor {
			return receiveFunc(func(c actor.Context) {
				if got, ok := c.Message().(int); ok {
					if got != want {
						t.Errorf("receiver %d got message %d, want %d", i, got, want)
					}
					want++
					all.Done()
				}
			})
		}))
	}
	var b Broadcast
	for round := range rounds {
		for i, pid := range pids {
			if (round+i)%4 == 0 {
				system.Root.Send(pid, round)
			} else {
				b.Send(system.Root, pid, round)
			}
		}
		b.Flush()
	}
	all.Wait()
	for _, pid := range pids {
		if err := system.Root.StopFuture(pid).Wait(); err != nil {
			t.Error(err)
		}
	}
}

// With a quota of one CPU, there are three Ps: one for the CPU, a spare one and a held one.
func TestBroadcast_LeavesAPForTheNetworkBesideAHeldOne(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	HeldProcs.Add(1)
	defer HeldProcs.Add(-1)
	b := Broadcast{workers: 1, batch: make([]*mailbox, 1)}
	b.Flush()
	if b.workers != 1 {
		t.Errorf("%d workers, want 1", b.workers)
	}
}

type receiveFunc func(actor.Context)

func (f receiveFunc) Receive(c actor.Context) { f(c) }
