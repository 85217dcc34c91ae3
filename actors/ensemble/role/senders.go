package role

import (
	"maps"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
)

// Senders maps each other server's id to the actor that transmits messages to that server. Only one goroutine may call
// Set; any goroutine may call Get concurrently.
type Senders struct {
	byServer atomic.Pointer[map[wire.ServerID]*actor.PID] // copy-on-write, so that Get needs no lock
}

// Get returns the actor that transmits Send messages to the given server, or nil if there is none.
func (s *Senders) Get(id wire.ServerID) *actor.PID {
	if all := s.byServer.Load(); all != nil {
		return (*all)[id]
	}
	return nil
}

// Set sets the actor for a server, or removes it if to is nil.
func (s *Senders) Set(id wire.ServerID, to *actor.PID) {
	next := make(map[wire.ServerID]*actor.PID)
	if all := s.byServer.Load(); all != nil {
		maps.Copy(next, *all)
	}
	next[id] = to
	if to == nil {
		delete(next, id)
	}
	s.byServer.Store(&next)
}
