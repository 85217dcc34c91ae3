package zab

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// stage is a learner's progress from joining to serving.
type stage int

const (
	joined   stage = iota
	promised       // has sent AckEpoch
	syncing        // is receiving records up to syncPoint
	entering       // has been sent NewLeader
	synced         // has sent AckNewLeader
	serving        // has been sent UpToDate
)

// promise classifies a learner's AckEpoch. Only fresh ones count towards the discovery quorum.
type promise int

const (
	unpromised promise = iota
	repeated           // had already accepted this epoch, possibly from another leader
	fresh              // accepted this epoch for the first time
	ahead              // has a more recent history than the leader
)

// source is where the leader gets the records that a learner lacks.
type source int

const (
	fromMemory   source = iota
	fromLog             // a ReadLog is outstanding
	fromSnapshot        // a snapshot is being sent; the learner rejoins after installing it
)

// learner is the leader's view of a follower or observer, like Progress in etcd/raft.
type learner struct {
	id           wire.ServerID
	join         peermsg.JoinID
	voter        bool
	lostLog      bool // a voter that may have lost records that it had acknowledged
	logIntact    bool // it has durably marked its log as intact
	differs      bool // its tree may be wrong, so it gets a snapshot before it serves
	diverged     bool // it has applied records that the leader's history lacks
	info         *peermsg.FollowerInfo
	history      peermsg.History
	stage        stage
	promise      promise
	acceptedNext bool      // has accepted the rollover epoch from this leader: see rollover.start
	acked        wire.Zxid // the last zxid that it has acknowledged

	syncPoint    wire.Zxid  // NewLeader is sent once cursor reaches this zxid
	enters       wire.Epoch // the epoch to send in NewLeader
	cursor       wire.Zxid  // the last record that was sent to it
	knowsHistory bool       // has been sent the leader's current tenure history
	excess       bool       // its log has records that the leader's does not have, and has to be truncated
	told         wire.Zxid  // the highest commit zxid sent to it
	toldQuorum   wire.Zxid  // the zxid of the last QuorumCommit sent to it
	awaited      wire.Zxid  // the last record that one of its clients is waiting for
	source       source
	flight       []flight      // proposals sent and not acknowledged
	bytes        int           // bytes in flight
	answered     time.Duration // when it last acknowledged a proposal, or the first one in flight was sent
	heard        time.Duration
	due          wire.Zxid // lag check: must be acknowledged within SyncTimeout of since; see late
	since        time.Duration
	// confirmed is the last VerifyLeader round that it has acknowledged.
	confirmed uint64
	digest    *uint64     // its answer to the current digest request, or nil
	filled    MemoryUsage // its last reported memory usage
	pause     pauseState
}

// flight is a Propose message that has not been acknowledged.
type flight struct {
	last  wire.Zxid
	bytes int
	sent  time.Duration
}

// acknowledge records a cumulative acknowledgement up to z, and removes the proposals that it covers from flight.
func (n *learner) acknowledge(z wire.Zxid, now time.Duration) {
	n.acked = max(n.acked, z)
	for len(n.flight) > 0 && n.flight[0].last <= z {
		n.bytes -= n.flight[0].bytes
		n.flight = n.flight[1:]
		n.answered = now
	}
	if len(n.flight) == 0 {
		n.flight = nil
	}
}

// silent reports whether the learner has proposals in flight and has acknowledged none for longer than limit.
func (n *learner) silent(now, limit time.Duration) bool {
	return len(n.flight) > 0 && now-n.answered > limit
}

// late reports whether a serving learner still lacks a record that was committed more than limit ago. Such a learner
// would serve increasingly stale reads.
func (n *learner) late(committed wire.Zxid, now, limit time.Duration) bool {
	if n.stage != serving {
		return false
	}
	if n.acked >= n.due {
		n.due, n.since = committed, now
	}
	return now-n.since > limit
}
