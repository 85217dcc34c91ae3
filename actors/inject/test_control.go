package inject

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"
)

// TestControl lets a test advance one server's wall clock and suspend its actors. It can be kept across restarts.
// Production servers have none.
type TestControl struct {
	offset       atomic.Int64                  // how far the wall clock is ahead, in nanoseconds
	resumed      atomic.Pointer[chan struct{}] // closed when the actors resume; nil while they run
	messagesSent atomic.Int64                  // number of messages between actors
	holdsReads   atomic.Bool
}

// testControlID is the key under which an actor system keeps its TestControl.
var testControlID = extensions.NextExtensionID()

// ExtensionID implements extensions.Extension.
func (*TestControl) ExtensionID() extensions.ExtensionID { return testControlID }

// TestControlOf returns the TestControl of an actor system, or nil if it has none.
func TestControlOf(s *actor.ActorSystem) *TestControl {
	w, _ := s.Extensions.Get(testControlID).(*TestControl)
	return w
}

// AdvanceClock sets the wall clock forward.
func (w *TestControl) AdvanceClock(by time.Duration) { w.offset.Add(int64(by)) }

// Halt suspends all actors until Resume, as SIGSTOP would.
func (w *TestControl) Halt() {
	held := make(chan struct{})
	w.resumed.CompareAndSwap(nil, &held)
}

// Resume ends a Halt.
func (w *TestControl) Resume() {
	if held := w.resumed.Swap(nil); held != nil {
		close(*held)
	}
}

// HoldReads sets whether clients' reads wait for the next leader.
func (w *TestControl) HoldReads(hold bool) { w.holdsReads.Store(hold) }

// HoldsReads reports what HoldReads has set.
func (w *TestControl) HoldsReads() bool { return w.holdsReads.Load() }

// CountMessage records that a message was sent to an actor.
func (w *TestControl) CountMessage() {
	if w != nil {
		w.messagesSent.Add(1)
	}
}

// MessagesSent returns the number of messages that the server's actors have been sent.
func (w *TestControl) MessagesSent() int64 { return w.messagesSent.Load() }

// WaitWhileHalted blocks while the actors are halted.
func (w *TestControl) WaitWhileHalted() {
	if w == nil {
		return
	}
	if held := w.resumed.Load(); held != nil {
		<-*held
	}
}

// ServerTime returns the current wall-clock time of an actor's server, including any offset that a test has set.
func ServerTime(c actor.Context) time.Time {
	if w := TestControlOf(c.ActorSystem()); w != nil {
		return Wall().Add(time.Duration(w.offset.Load()))
	}
	return Wall()
}
