package responder

import "troupe/wire"

// ResourceUsage is what a connection and its session hold in the tree.
type ResourceUsage struct {
	Watches, Ephemerals int
	WatchBytes          int64
}

type (
	// SampleWatches asks which paths have the most watches, and which ACLs hide those and some other paths.
	SampleWatches struct{ Paths []string }
	// WatchSample answers SampleWatches.
	WatchSample struct {
		Watches         map[string]int          // number of watches by path; an estimate if there are more than maxSampled
		RestrictiveACLs map[string][][]wire.ACL // the restrictive ACLs on each path and its ancestors
	}
)

// maxSampled bounds the time for which SampleWatches keeps clients waiting.
const maxSampled = 2048

// SampleWatches samples the watches.
func (ins *inspector) SampleWatches(m *SampleWatches) *WatchSample {
	s := &WatchSample{Watches: make(map[string]int), RestrictiveACLs: make(map[string][][]wire.ACL)}
	ins.watches.Sample(maxSampled, func(path string, n int) { s.Watches[path] += n })
	if !ins.tree.HasPrivateNodes() {
		return s
	}
	for path := range s.Watches {
		s.RestrictiveACLs[path] = ins.tree.RestrictingACLs(path)
	}
	for _, path := range m.Paths {
		s.RestrictiveACLs[path] = ins.tree.RestrictingACLs(path)
	}
	return s
}

type (
	// FindSession asks whether a session exists, in the ensemble or on this server only.
	FindSession struct{ Session wire.SessionID }
	// SessionFound answers FindSession.
	SessionFound struct{ Exists bool }
)

// FindSession looks for a session.
func (ins *inspector) FindSession(m *FindSession) *SessionFound {
	return &SessionFound{ins.tree.HasSession(m.Session) || ins.table.attach[m.Session] != nil}
}
