package responder

import "troupe/wire"

// ResourceUsage counts a connection's watches and its session's ephemerals, for per-client memory accounting.
type ResourceUsage struct {
	Watches, Ephemerals int
	WatchBytes          int64
	RestoredWatchBytes  int64 // the total that setWatches requests have added to WatchBytes
}

type (
	// SampleWatches requests estimated watch counts by path. It also requests the ACLs that restrict reading those
	// paths and the ones in Paths.
	SampleWatches struct{ Paths []string }
	// WatchSample holds the estimated number of watches per path. It is the reply to SampleWatches.
	WatchSample struct {
		Watches         map[string]int          // number of watches by path; an estimate if there are more than maxSampled
		RestrictiveACLs map[string][][]wire.ACL // the restrictive ACLs on each path and its ancestors
	}
)

// maxSampled is the approximate sample size of SampleWatches. It bounds how long the sampling blocks client requests.
const maxSampled = 2048

// SampleWatches estimates the number of watches per path, and collects the ACLs that restrict reading those paths.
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
	// FindSession asks whether a session exists, either as a global session or as a local session of this server.
	FindSession struct{ Session wire.SessionID }
	// SessionFound reports whether the session that FindSession asked about exists.
	SessionFound struct {
		Exists        bool
		TimeoutMillis int32 // as of the session's creation; 0 for a local session
		Ephemerals    int
	}
)

// FindSession checks whether a session is in the tree, or attached to this server as a local session.
func (ins *inspector) FindSession(m *FindSession) *SessionFound {
	if s, isGlobal := ins.tree.Session(m.Session); isGlobal {
		return &SessionFound{Exists: true, TimeoutMillis: s.Timeout, Ephemerals: ins.tree.EphemeralCount(m.Session)}
	}
	return &SessionFound{Exists: ins.table.connBySession[m.Session] != nil}
}
