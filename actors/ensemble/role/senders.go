package role

import (
	"maps"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
)

// Senders contains, for each other server, the actor that sends messages to it. Only one goroutine may call Set, while
// any others call To.
type Senders struct {
	all atomic.Pointer[map[wire.ServerID]*actor.PID] // replaced as a whole
}

// Get returns the actor that takes a Send for a server, or nil if there is none.
func (s *Senders) Get(id wire.ServerID) *actor.PID {
	if all := s.all.Load(); all != nil {
		return (*all)[id]
	}
	return nil
}

// Set sets the actor for a server, or removes it if to is nil.
func (s *Senders) Set(id wire.ServerID, to *actor.PID) {
	next := make(map[wire.ServerID]*actor.PID)
	if all := s.all.Load(); all != nil {
		maps.Copy(next, *all)
	}
	if next[id] = to; to == nil {
		delete(next, id)
	}
	s.all.Store(&next)
}
