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
	fromMemory source = iota
	fromLog           // a ReadLog is outstanding
	fromState         // a snapshot is being sent; the learner rejoins after installing it
)

// learner is the leader's view of a follower or observer, like Progress in etcd/raft.
type learner struct {
	id        wire.ServerID
	join      peermsg.JoinID
	voter     bool
	lostLog   bool // a voter that may have lost records that it had acknowledged
	logIntact bool // it has durably marked its log as intact
	differs   bool // its tree may be wrong, so it gets a snapshot before it serves
	diverged  bool // it has applied records that the leader's history lacks
	info      *peermsg.FollowerInfo
	history   peermsg.History
	stage     stage
	promise   promise
	stepped   bool      // has accepted the rollover epoch from this leader: see beginRollover
	acked     wire.Zxid // the last zxid that it has acknowledged

	syncPoint    wire.Zxid  // NewLeader is sent once cursor reaches this zxid
	enters       wire.Epoch // the epoch to send in NewLeader
	cursor       wire.Zxid  // the last record that was sent to it
	knowsHistory bool       // has been sent the leader's current tenure history
	excess       bool       // its log has records that the leader's does not have, and has to be truncated
	told         wire.Zxid  // the highest commit zxid sent to it
	toldQuorum   wire.Zxid  // the zxid of the last QuorumCommit sent to it
	source       source
	flight       []flight      // proposals sent and not acknowledged
	bytes        int           // bytes in flight
	answered     time.Duration // when it last acknowledged a proposal, or the first one in flight was sent
	heard        time.Duration
	due          wire.Zxid // lag check: it must acknowledge due within SyncTimeout of since; see late
	since        time.Duration
	// confirmed is the last VerifyLeader round that it has acknowledged.
	confirmed uint64
	digest    *uint64     // its answer to the current probe, or nil
	filled    MemoryUsage // its last reported memory usage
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

// late reports whether a serving learner lacks a record that was committed more than limit ago. Its
// clients would see ever older data.
func (n *learner) late(committed wire.Zxid, now, limit time.Duration) bool {
	if n.stage != serving {
		return false
	}
	if n.acked >= n.due {
		n.due, n.since = committed, now
	}
	return now-n.since > limit
}

// feed sends a learner the records that it lacks, as far as flow control allows, followed by NewLeader or Commit when
// one is due.
func (l *Leader) feed(n *learner, out []Effect) []Effect {
	if n.stage < syncing || n.source == fromState {
		return out
	}
	if why := Outdated(n.id, n.info.ClusterVersion, l.eval); why != "" { // only a non-member can be outdated: a member would have blocked the upgrade
		n.stage = joined
		return append(out, Send{n.id, &peermsg.Leave{JoinID: n.join, Why: why}})
	}
	limit := l.sealed()
	if !n.voter {
		limit = l.committed // an observer gets only what is committed
	}
	for n.cursor < limit && n.bytes < l.o.WindowBytes {
		s, i := l.window.after(n.cursor)
		if s == nil {
			if n.source == fromMemory {
				n.source = fromLog
				out = append(out, ReadLog{n.id, n.join, n.cursor})
			}
			return out
		}
		if n.stage == syncing {
			out = l.sendMany(n, limit, out)
		} else {
			out = l.send(n, s, i, limit, out)
		}
	}
	if n.stage == syncing && n.cursor >= n.syncPoint && l.counts(n) && l.withinWindow(n) {
		n.stage = entering
		out = l.truncate(n, out)
		out = append(out, Send{n.id, &peermsg.NewLeader{JoinID: n.join, Epoch: n.enters, Ensemble: l.pos.Ensemble}})
	}
	out = l.commitAhead(n, out)
	if z := l.decided(n); n.stage == serving && n.told < z && n.cursor >= z {
		n.told = z
		out = append(out, Send{n.id, &peermsg.Commit{JoinID: n.join, Zxid: z}})
	}
	return out
}

// withinWindow reports whether all records that a learner lacks are cached in memory. A learner starts serving only
// then, so that it no longer depends on log records that the next checkpoint may purge.
func (l *Leader) withinWindow(n *learner) bool {
	return l.phase < broadcasting || n.cursor >= l.window.low
}

// send proposes the records of batch s from index i up to zxid limit.
func (l *Leader) send(n *learner, s *sealed, i int, limit wire.Zxid, out []Effect) []Effect {
	end, size := i, 0
	for ; end < len(s.entries) && s.entries[end].Zxid <= limit; end++ {
		size += len(s.entries[end].Data) + recordOverhead
	}
	return l.sendPropose(n, &peermsg.Propose{JoinID: n.join, Committed: l.decided(n), Entries: s.entries[i:end]}, size, out)
}

// catchUpChunkBytes is the target size of a Propose during synchronization. Small batches are merged because the cost
// per message exceeds the cost of their records.
const catchUpChunkBytes = 256 << 10

// sendMany proposes the records of several batches, up to limit.
func (l *Leader) sendMany(n *learner, limit wire.Zxid, out []Effect) []Effect {
	m, size, at := &peermsg.Propose{JoinID: n.join, Committed: l.decided(n)}, 0, n.cursor
	for s, i := l.window.after(at); s != nil && at < limit && size < catchUpChunkBytes; s, i = l.window.after(at) {
		for ; i < len(s.entries) && s.entries[i].Zxid <= limit && size < catchUpChunkBytes; i++ {
			m.Entries = append(m.Entries, s.entries[i])
			size += len(s.entries[i].Data) + recordOverhead
			at = s.entries[i].Zxid
		}
	}
	return l.sendPropose(n, m, size, out)
}

func (l *Leader) sendPropose(n *learner, m *peermsg.Propose, size int, out []Effect) []Effect {
	if len(n.flight) == 0 {
		n.answered = l.now
	}
	out = l.truncate(n, out)
	n.cursor = m.Entries[len(m.Entries)-1].Zxid
	n.told = max(n.told, min(m.Committed, n.cursor))
	n.flight = append(n.flight, flight{n.cursor, size, l.now})
	n.bytes += size
	return append(out, Send{n.id, m})
}

// truncate sends a pending Truncate, then the tenure history. It is called only just before Propose or NewLeader, so
// that a learner that turns out to need a snapshot keeps its log until the snapshot arrives.
func (l *Leader) truncate(n *learner, out []Effect) []Effect {
	if n.excess {
		n.excess = false
		out = append(out, Send{n.id, &peermsg.Truncate{JoinID: n.join, After: n.cursor}})
	}
	return l.sendHistory(n, out)
}

// onLogRead sends a learner the records that were read from the log for it, and continues with
// those in memory.
func (l *Leader) onLogRead(e LogRead, out []Effect) []Effect {
	n := l.learners[e.Peer]
	if n == nil || n.join != e.Join || n.source != fromLog {
		return out
	}
	n.source = fromMemory
	if e.Trimmed {
		if n.stage == serving { // it has to join again
			out = append(out, Send{n.id, &peermsg.Leave{JoinID: n.join, Why: "it is too far behind"}})
			return l.onDisconnected(n.id, out)
		}
		return l.transfer(n, out)
	}
	size, k := 0, 0
	for ; k < len(e.Entries) && (n.voter || e.Entries[k].Zxid <= l.committed); k++ {
		size += len(e.Entries[k].Data) + recordOverhead
	}
	if k > 0 {
		out = l.sendPropose(n, &peermsg.Propose{JoinID: n.join, Committed: l.decided(n), Entries: e.Entries[:k]}, size, out)
	}
	return l.feed(n, out)
}
