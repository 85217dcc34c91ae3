package state

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// The keys in Warnings that are about no single server. They sort before all server ids, so a summary of the warnings
// has the code of the worst.
const (
	// TwoLeadersKey is for a split brain whose other side has this cluster's id, and accepts writes.
	TwoLeadersKey wire.ServerID = math.MinInt64 + iota
	// OldEnsembleWritesKey is for a split brain whose other side is the Apache ZooKeeper ensemble that has handed over.
	OldEnsembleWritesKey
	// SplitBrainWarningKey is for any other split brain.
	SplitBrainWarningKey
	// LostWritesKey is for committed writes that the ensemble has lost.
	LostWritesKey
	// MigrationSecurityKey is for a connection to an Apache ZooKeeper ensemble that is weaker than configured.
	MigrationSecurityKey
	// MigrationKey is for whatever else can stop or harm a live migration.
	MigrationKey
	// FencedCopyKey is for a fenced process that runs from a copy of a member's disk.
	FencedCopyKey
	// stuckKey is for a stuck actor without which the server still serves.
	stuckKey
	// rootACLKey is for a root ACL that has to be restricted before the server admits clients.
	rootACLKey
)

// Warnings are warnings that are shown even while this server serves clients. The key is the id of the server that a
// warning is about, one of the keys above, or DiskWarningKey.
type Warnings struct {
	mu       sync.Mutex
	byServer map[wire.ServerID]health.Reason
}

// Set replaces the warning about the given server. The zero Reason clears it.
func (w *Warnings) Set(about wire.ServerID, what health.Reason) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byServer == nil {
		w.byServer = make(map[wire.ServerID]health.Reason)
	}
	w.byServer[about] = what
	if what.Text == "" {
		delete(w.byServer, about)
	}
}

// Get returns the warning about the given server, or the zero Reason if there is none.
func (w *Warnings) Get(about wire.ServerID) health.Reason {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byServer[about]
}

// All returns the warnings, in the order of their keys.
func (w *Warnings) All() (all []health.Reason) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(w.byServer)) {
		all = append(all, w.byServer[id])
	}
	return all
}

// ByEffect separates the warnings that make the ensemble degraded, because it loses acknowledged writes, from the others.
// Another ensemble's misconfiguration is among the others: it must not change this ensemble's health.
func (w *Warnings) ByEffect() (problems []string, others health.Reason) {
	w.mu.Lock()
	rest := Warnings{byServer: maps.Clone(w.byServer)}
	w.mu.Unlock()
	for _, key := range []wire.ServerID{TwoLeadersKey, OldEnsembleWritesKey, LostWritesKey} {
		if problem, found := rest.byServer[key]; found {
			problems = append(problems, problem.Text)
			delete(rest.byServer, key)
		}
	}
	return problems, rest.Summary()
}

// Summary returns all warnings in one line, with the code of the first.
func (w *Warnings) Summary() health.Reason { return w.appendTo(health.Reason{}) }

// String returns the text of Summary.
func (w *Warnings) String() string { return w.Summary().Text }

// appendTo returns r with all warnings appended to its text, except those that the text contains already.
func (w *Warnings) appendTo(r health.Reason) health.Reason {
	for _, warning := range w.All() {
		r.Code = cmp.Or(r.Code, warning.Code)
		switch {
		case r.Text == "":
			warning.Code = r.Code
			r = warning
		case !strings.Contains(r.Text, warning.Text):
			r = r.Append(". ", warning)
		}
	}
	return r
}

// Status returns why this server is unavailable or read-only, followed by the warnings. During a split brain the code
// is that of the split brain, since a missing quorum is then only a symptom.
func (s *Server) Status() health.Reason {
	// A server cannot take part in an election while its disk does not write, so whatever it knows of its peers misleads.
	if fault := s.DiskFault(); fault == peermsg.DiskLost || fault == peermsg.DiskStalled {
		return s.Warnings.Get(DiskWarningKey)
	}
	if why := s.stuck.Load(); why != nil {
		return *why
	}
	status := s.Warnings.appendTo(s.UnavailableReason())
	status.Code = cmp.Or(s.Warnings.Get(TwoLeadersKey).Code, s.Warnings.Get(SplitBrainWarningKey).Code, status.Code)
	return status
}

// StatusText returns the text of Status.
func (s *Server) StatusText() string { return s.Status().Text }
