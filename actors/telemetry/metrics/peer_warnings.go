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

// SplitBrainWarningKey is the key in PeerWarnings for the warning about a split brain. It sorts before all server ids, so a
// summary of the warnings has this warning's code.
const SplitBrainWarningKey wire.ServerID = math.MinInt64

// PeerWarnings are warnings that are shown even while this server serves clients. The key is the id of the server that a
// warning is about, SplitBrainWarningKey, or DiskWarningKey.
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
	status := r.PeerWarnings.appendTo(r.UnavailableReason())
	status.Code = cmp.Or(r.PeerWarnings.Get(SplitBrainWarningKey).Code, status.Code)
	return status
}

// StatusText returns the text of Status.
func (r *Registry) StatusText() string { return r.Status().Text }
