package zab

import "troupe/wire"

// A path that drops large packets, as with a wrong MTU, carries every handshake, but no large record. The link times out, and the
// learner rejoins. If the learners do that at different times, the leader always has a quorum of them, and commits nothing. If
// they do it together, its log is the longest, and it is elected again.
//
// So the leader counts its attempts to synchronize each voter. A voter that returns without progress is like one with a slow link:
// the leader steps down only if a probe shows that the other voters can do without it (see slow_link.go). If the network is bad
// everywhere, the probe fails, and the leader stays.
//
// The first probe that passes proves nothing, because the whole network may just have recovered. For example, the links time out
// at 1 s and at 2 s, and a probe passes at 2.1 s. The attempts that begin at 3 s are the first after that. They fail at 4 s, so the
// leader steps down once a second probe passes.

// SyncAttempts has the voters whose last synchronization has not completed. A server keeps them while only it is elected.
type SyncAttempts map[wire.ServerID]syncSeries

// syncSeries counts the consecutive synchronizations of a voter that have begun at one zxid.
type syncSeries struct {
	from      wire.Zxid
	begun     int  // counted anew when the first probe passes
	hasProbed bool // a probe has passed
}

func (t *tenure) noteSyncBegun(n *learner) {
	if !n.isVoter {
		return
	}
	series := t.syncAttempts[n.id]
	if series.from != n.info.LastZxid {
		series = syncSeries{from: n.info.LastZxid}
	}
	series.begun++
	t.syncAttempts[n.id] = series
}

func (t *tenure) noteProbePassed() {
	for id, series := range t.syncAttempts {
		if !series.hasProbed {
			t.syncAttempts[id] = syncSeries{from: series.from, hasProbed: true}
		}
	}
}

// failsToSync reports whether a learner has returned without progress from an attempt that counts.
func (t *tenure) failsToSync(n *learner) bool {
	series := t.syncAttempts[n.id]
	return series.begun > 1 && series.from == n.info.LastZxid
}

// cannotSyncQuorum reports whether every quorum needs a learner that failsToSync.
func (t *tenure) cannotSyncQuorum() bool {
	return !t.hasQuorum(true, func(n *learner) bool { return !t.failsToSync(n) })
}
