package peermsg

import "troupe/wire"

// Recovery describes the 'troupe ensemble recover' that a server's data descend from: see package restore. A server that
// installs a leader's snapshot takes the leader's Recovery with it. A value is immutable.
type Recovery struct {
	// Origins has the cluster ids that the data had before each recovery, oldest first.
	Origins []string  `json:"origins"`
	Zxid    wire.Zxid `json:"zxid"`           // the last record of the recovered disk
	Rule    string    `json:"rule,omitempty"` // the quorum rule of the new voters; "" for a standalone server
	Copy    bool      `json:"copy,omitempty"` // the former ensemble goes on beside the recovered one

	// FormerRules are the quorum rules by which the disk last counted.
	FormerRules []string `json:"former_rules,omitempty"`
	// FormerID is the server whose acknowledged records the disk has, or wire.Nobody if its log was incomplete.
	FormerID wire.ServerID `json:"former_id"`

	// Log says who has written the recovered disk. Older stored recoveries lack it.
	Log *RecoveredLog `json:"log,omitempty"`

	// Pending says that no leader has chosen or replaced the data yet. The log stores that, as its import flag.
	Pending bool `json:"pending,omitempty"`
}

// RecoveredLog is the history of a log that a recovery has turned into a snapshot.
type RecoveredLog struct {
	EpochHistory  EpochHistory   `json:"history,omitempty"`
	Runs          StandaloneRuns `json:"runs,omitempty"`
	CommittedZxid wire.Zxid      `json:"committed"` // the last record that the server knew to be committed
	// LastRecordHash identifies the last record of a standalone server's log. It is 0 for other logs.
	LastRecordHash uint64 `json:"last_hash,omitempty"`
}

// IsPending reports whether the data wait for their first election. r may be nil.
func (r *Recovery) IsPending() bool { return r != nil && r.Pending }

// WithPending returns a copy of r with the given Pending, or nil if r is nil.
func (r *Recovery) WithPending(pending bool) *Recovery {
	if r == nil {
		return nil
	}
	c := *r
	c.Pending = pending
	return &c
}

// Origin returns the cluster id that the data had before this recovery.
func (r *Recovery) Origin() string {
	if len(r.Origins) == 0 {
		return ""
	}
	return r.Origins[len(r.Origins)-1]
}

// StandaloneIDPrefix begins the origin of data that have no cluster id. Each log makes up its own.
const StandaloneIDPrefix = "standalone-"

// Recovery returns the recovery that the sender's data descend from, or nil. h may be nil.
func (h *Hello) Recovery() *Recovery {
	if h == nil || h.SplitBrainInfo == nil {
		return nil
	}
	return h.SplitBrainInfo.Recovery
}
