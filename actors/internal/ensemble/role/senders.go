package role

import (
	"maps"
	"sync/atomic"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Send is a batch of encoded messages to one server.
type Send struct {
	Messages []peermsg.Parts
	Urgent   []peermsg.Parts // those of Messages that may overtake a backlog: see peermsg.IsUrgent
}

// Sender transmits messages to one server, or drops them if the link is down. Any goroutine may call it.
type Sender interface {
	// Send never blocks. It may keep the parts of the messages for as long as it likes, so they must never change.
	Send(Send)
}

// Senders maps each other server's id to its Sender. Only one goroutine may call Set; any goroutine may call Get
// concurrently.
type Senders struct {
	byServer atomic.Pointer[map[wire.ServerID]Sender] // copy-on-write, so that Get needs no lock
}

// Get returns the Sender for a server, or nil if there is none.
func (s *Senders) Get(id wire.ServerID) Sender {
	if all := s.byServer.Load(); all != nil {
		return (*all)[id]
	}
	return nil
}

// Set sets the Sender for a server, or removes it if to is nil.
func (s *Senders) Set(id wire.ServerID, to Sender) {
	next := make(map[wire.ServerID]Sender)
	if all := s.byServer.Load(); all != nil {
		maps.Copy(next, *all)
	}
	next[id] = to
	if to == nil {
		delete(next, id)
	}
	s.byServer.Store(&next)
}
