package metrics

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

// The keys in PeerWarnings that are about no single server. They sort before all server ids, so a summary of the warnings
// has the code of the worst.
const (
	// TwoLeadersKey is for a split brain whose other side has this cluster's id, and accepts writes.
	TwoLeadersKey wire.ServerID = math.MinInt64 + iota
	// SplitBrainWarningKey is for any other split brain.
	SplitBrainWarningKey
	// LostWritesKey is for committed writes that the ensemble has lost.
	LostWritesKey
	// MigrationSecurityKey is for a connection to an Apache ZooKeeper ensemble that is weaker than configured.
	MigrationSecurityKey
	// MigrationKey is for whatever else can stop or harm a live migration.
	MigrationKey
	// stuckKey is for a stuck actor without which the server still serves.
	stuckKey
	// rootACLKey is for a root ACL that has to be restricted before the server admits clients.
	rootACLKey
)

// PeerWarnings are warnings that are shown even while this server serves clients. The key is the id of the server that a
// warning is about, one of the keys above, or DiskWarningKey.
type PeerWarnings struct {
	mu       sync.Mutex
	byServer map[wire.ServerID]health.Reason
}

// Set replaces the warning about the given server. The zero Reason clears it.
func (n *PeerWarnings) Set(about wire.ServerID, what health.Reason) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byServer == nil {
		n.byServer = make(map[wire.ServerID]health.Reason)
	}
	n.byServer[about] = what
	if what.Text == "" {
		delete(n.byServer, about)
	}
}

// Get returns the warning about the given server, or the zero Reason if there is none.
func (n *PeerWarnings) Get(about wire.ServerID) health.Reason {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.byServer[about]
}

// All returns the warnings, in the order of their keys.
func (n *PeerWarnings) All() (all []health.Reason) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(n.byServer)) {
		all = append(all, n.byServer[id])
	}
	return all
}

// ByEffect separates the warnings that make the ensemble degraded, because it loses acknowledged writes, from the others.
// Another ensemble's misconfiguration is among the others: it must not change this ensemble's health.
func (n *PeerWarnings) ByEffect() (problems []string, others string) {
	n.mu.Lock()
	rest := PeerWarnings{byServer: maps.Clone(n.byServer)}
	n.mu.Unlock()
	for _, key := range []wire.ServerID{TwoLeadersKey, LostWritesKey} {
		if problem, found := rest.byServer[key]; found {
			problems = append(problems, problem.Text)
			delete(rest.byServer, key)
		}
	}
	return problems, rest.String()
}

// Summary returns all warnings in one line, with the code of the first.
func (n *PeerWarnings) Summary() health.Reason { return n.appendTo(health.Reason{}) }

// String returns the text of Summary.
func (n *PeerWarnings) String() string { return n.Summary().Text }

// appendTo returns r with all warnings appended to its text, except those that the text contains already.
func (n *PeerWarnings) appendTo(r health.Reason) health.Reason {
	for _, w := range n.All() {
		r.Code = cmp.Or(r.Code, w.Code)
		switch {
		case r.Text == "":
			r.Text = w.Text
		case !strings.Contains(r.Text, w.Text):
			r.Text += ". " + w.Text
		}
	}
	return r
}

// Status returns why this server is unavailable or read-only, followed by the warnings. During a split brain the code
// is that of the split brain, since a missing quorum is then only a symptom.
func (r *Registry) Status() health.Reason {
	// A server cannot take part in an election while its disk does not write, so whatever it knows of its peers misleads.
	if fault := r.Disk.Fault(); fault == peermsg.DiskLost || fault == peermsg.DiskStalled {
		return r.PeerWarnings.Get(DiskWarningKey)
	}
	if why := r.stuck.Load(); why != nil {
		return *why
	}
	status := r.PeerWarnings.appendTo(r.UnavailableReason())
	status.Code = cmp.Or(r.PeerWarnings.Get(TwoLeadersKey).Code, r.PeerWarnings.Get(SplitBrainWarningKey).Code, status.Code)
	return status
}

// StatusText returns the text of Status.
func (r *Registry) StatusText() string { return r.Status().Text }
