package zab

import "time"

// lockstep is group commit for a few synchronous writers, which are too few for commitDelay's averages. Left alone, two such
// writers take turns, and each write costs every server an fsync and its messages. Once they share a batch, they get their
// replies together, and write again almost together, so the first has to wait only briefly for the second.
//
// A round lasts from sending a batch until no batch is in flight. Its writers are those of the batch, and those whose records
// are pending at its end. The next batch waits until it has that many records. With a commit latency of 1 ms:
//
//	0.0  A's write is sent
//	0.4  B's write arrives
//	1.0  A's write commits: the round had two writers, so B's write waits
//	1.6  A writes again, and both writes are sent
//	2.6  both commit
//	3.2  A writes again, and waits
//	3.3  B writes again, and both writes are sent
//
// That only adds latency for writers that are independent of the replies, or that pause for different times. So each wait is
// judged, and after a few useless ones lockstep is suspended, for ever longer.
type lockstep struct {
	sentRecords int // records that were sent in this round
	sentAt      time.Duration
	latency     time.Duration // of the last round
	writers     [2]int        // of the last two rounds
	isCatchUp   bool          // records were pending at the end of the last round

	wait           waitState
	waitBegan      time.Duration
	waited         time.Duration
	timerRequested bool

	score            int // a trial begins at 0
	suspendedRecords int // how many more records are proposed before the next trial
	doublings        int // of the next suspension
}

// waitState is the state of a batch's wait for its writers.
type waitState uint8

const (
	notWaited waitState = iota
	waiting
	waitedBriefly // all writers came in time
	waitedInVain
)

const (
	// The score estimates the gain in halves of a commit latency. A useful wait adds 1, and a round without a wait takes 1
	// away. A useless wait takes away its duration, but at least minWaitPenalty.
	minWaitPenalty, missedWritersPenalty = 3, 2
	// A trial survives the two rounds that count its writers, and up to three that have missed some.
	minLockstepScore, provenLockstepScore, maxLockstepScore = -8, 8, 24
	// A suspension lasts for 128 to 2,048 records.
	minSuspendedRecords, maxSuspensionDoublings = 128, 4
	// A new leader begins with the longest one, so that no wait is added to the writes that a failover has delayed.
	defaultFirstLockstepTrial = minSuspendedRecords << maxSuspensionDoublings
)

// isActive reports whether a write should wait for the batch in flight, so that the round's writers can be counted.
func (s *lockstep) isActive() bool { return s.suspendedRecords == 0 }

// onProposed notes that a record has got its zxid.
func (s *lockstep) onProposed() { s.suspendedRecords = max(s.suspendedRecords-1, 0) }

// onSent notes that a batch of n records was sent.
func (s *lockstep) onSent(n int, now time.Duration) {
	if s.isActive() {
		s.sentRecords += n
		s.sentAt = now
	}
}

// onIdle notes that no batch is in flight, and that n records are pending.
func (s *lockstep) onIdle(n int, now time.Duration) {
	if s.sentRecords == 0 {
		return
	}
	s.writers = [2]int{s.writers[1], s.sentRecords + n}
	s.latency = now - s.sentAt
	s.isCatchUp = n > 0
	s.sentRecords = 0
	s.timerRequested = false
	s.judgeRound()
	s.wait = notWaited
}

// judgeRound scores the wait of the batch that has just committed. If further records have come meanwhile, the wait has
// collected only some of the writers, or writers that do not wait for replies.
func (s *lockstep) judgeRound() {
	switch {
	case s.wait == notWaited:
		s.score--
	case s.wait == waitedBriefly && !s.isCatchUp:
		s.score = min(s.score+1, maxLockstepScore)
	case s.wait == waitedBriefly && s.score < 0: // the trial has missed the writers that were between reply and write
		s.writers[0] = s.writers[1]
		s.score -= missedWritersPenalty
	default:
		s.score -= max(int(2*s.waited/max(s.latency, 1)), minWaitPenalty)
	}
	if s.score >= provenLockstepScore {
		s.doublings = 0
	}
	if s.score >= minLockstepScore {
		return
	}
	doublings := min(s.doublings+1, maxSuspensionDoublings)
	if s.wait == notWaited { // this trial has cost nothing
		doublings = max(s.doublings-1, 0)
	}
	*s = lockstep{suspendedRecords: minSuspendedRecords << s.doublings, doublings: doublings}
}

// remainingDelay returns how much longer a pending batch of n records should wait. It is called only after onIdle.
func (s *lockstep) remainingDelay(n int, now time.Duration) time.Duration {
	expected := min(s.writers[0], s.writers[1]) // an occasional writer is not expected again
	if n == 0 || expected < 2 || s.wait > waiting {
		return 0
	}
	if s.wait == notWaited {
		s.wait = waiting
		s.waitBegan = now
	}
	s.waited = now - s.waitBegan
	if limit := min(2*s.latency, maxCommitDelay); n < expected && s.waited < limit {
		return limit - s.waited
	}
	s.wait = waitedInVain
	// The more writers share the batch, the longer a wait pays: half a latency for two, and three quarters for four. Catching
	// up takes a client's whole turnaround, but only once.
	isBrief := s.isCatchUp || s.waited <= s.latency-s.latency/time.Duration(expected)
	if n >= expected && isBrief {
		s.wait = waitedBriefly
	}
	return 0
}
