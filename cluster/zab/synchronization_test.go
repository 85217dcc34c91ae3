package zab

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// synchronizingWith returns a leader of three voters that has just begun epoch 2 with server 2.
func synchronizingWith(t *testing.T, own, follower Position) *leaderFixture {
	return lead(t, 3, own).heard(2, info(2, follower)).step(AcceptedEpochStored{2}).accepts(2, 2)
}

// A leader that forgot its current epoch in a crash could lose an election to a log that lacks what it has committed.
func TestSynchronization_LeaderCountsItselfOnlyOnceItsCurrentEpochIsDurable(t *testing.T) {
	p := history(5, 3)
	r := synchronizingWith(t, p, p).heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: p.LastZxid, LogIntact: true})
	wantEffect[Commit](t, r.out, false)
	wantEffect[Commit](t, r.step(CurrentEpochStored{2}).out, true)
}

func TestSynchronization_NewLeaderFollowsTheWholeHistory(t *testing.T) {
	const n = catchUpChunkBytes / recordOverhead // more than one message
	own := history(1, 1)
	tail := &Batch{Records: make([]schema.Record, n)}
	for range n {
		own.LastZxid++
		tail.Entries = append(tail.Entries, schema.Entry{Zxid: own.LastZxid, Data: []byte{0}})
	}
	own.UnappliedBatches = []*Batch{tail}
	r := lead(t, 3, own)
	r.l.o.WindowBytes = 1
	r.heard(2, info(2, history(1, 1))).step(AcceptedEpochStored{2}).accepts(2, 2)
	wantSent[*peermsg.NewLeader](t, r.out, 2, false)
	sent := wantSent[*peermsg.Propose](t, r.out, 2, true).Entries
	r.acks(sent[len(sent)-1].Zxid, 2).step(Flush{})
	wantSent[*peermsg.NewLeader](t, r.out, 2, true)
}

func TestSynchronization_SendsNothingBeforeTheLearnerAcceptsTheEpoch(t *testing.T) {
	p := history(5, 0)
	r := synchronizingWith(t, p, p).heard(3, info(3, history(2, 0)))
	wantSent[peermsg.PeerMessage](t, r.step(Flush{}).out, 3, false)
	r.step(CurrentEpochStored{2}).heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: p.LastZxid})
	wantEffect[Serve](t, r.out, true)
	wantSent[peermsg.PeerMessage](t, r.out, 3, false)
	wantSent[*peermsg.UpToDate](t, r.heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3, Zxid: p.LastZxid}).out, 3, false)
}

// The leader's old records may still be overwritten although a quorum has logged them, as in figure 8 of the Raft paper.
func TestSynchronization_CommitsNoOldRecordEarly(t *testing.T) {
	p := history(5, 3)
	r := synchronizingWith(t, p, history(4, 3))
	if m := wantSent[*peermsg.Propose](t, r.out, 2, true); m.Committed != p.CommittedZxid {
		t.Errorf("commit point = %v, want %v", m.Committed, p.CommittedZxid)
	}
	wantSent[*peermsg.Truncate](t, r.out, 2, false)

	wantEffect[Commit](t, r.acks(p.LastZxid, 2).out, false)
}

func TestSynchronization_ObserverWaitsUntilTheLeaderIsEstablished(t *testing.T) {
	p := history(5, 3)
	r := synchronizingWith(t, p, p).heard(4, info(4, p)).accepts(4, 2)
	wantSent[peermsg.PeerMessage](t, r.out, 4, false)
}

func TestObserver_GetsOnlyCommittedRecords(t *testing.T) {
	committed := wire.MakeZxid(2, 1)
	for name, next := range map[string]func(*leaderFixture){
		"serving":        func(r *leaderFixture) { r.step(Flush{}) },
		"from the cache": func(r *leaderFixture) { r.heard(5, info(5, history(5, 5))).accepts(5, 2) },
		"from the log": func(r *leaderFixture) {
			r.heard(5, info(5, history(4, 4))).accepts(5, 2)
			r.step(LogRead{Peer: 5, JoinID: 5, Entries: append(records(wire.MakeZxid(1, 5), 1).Entries, records(committed, 2).Entries...)})
		},
	} {
		r := servingThree(t).step(submit(2)).step(Flush{}).step(Logged{committed + 1}).acks(committed, 2)
		next(r)
		var last wire.Zxid
		for _, f := range r.out {
			s, _ := f.(Send)
			if m, ok := s.Message.(*peermsg.Propose); ok && !r.l.isVoter(s.To) {
				last = m.Entries[len(m.Entries)-1].Zxid
			}
		}
		if last != committed {
			t.Errorf("%s: the observer got records up to %v, want %v", name, last, committed)
		}
	}
}

func TestSynchronization_IgnoresStaleLogReads(t *testing.T) {
	r := synchronizingWith(t, history(5, 5), history(4, 4))
	wantEffect[ReadLog](t, r.step(Flush{}).out, false)
	read := func(id wire.ServerID, join peermsg.JoinAttemptID, used bool) {
		t.Helper()
		r.step(LogRead{Peer: id, JoinID: join, Entries: records(wire.MakeZxid(1, 5), 1).Entries})
		wantSent[*peermsg.Propose](t, r.out, id, used)
	}
	read(3, 3, false)
	read(2, 1, false)
	read(2, 2, true)
	read(2, 2, false)
}

func TestSynchronization_ReplacesAnUnverifiedImportBeforeChangingItsLog(t *testing.T) {
	for name, c := range map[string]struct {
		records                          uint32
		established, snapshot, newLeader bool
	}{
		"behind":                         {records: 3, snapshot: true},
		"equal":                          {records: 5, newLeader: true},
		"ahead":                          {records: 7},
		"ahead of an established leader": {records: 7, established: true, snapshot: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := history(5, 0)
			r := synchronizingWith(t, p, p).step(CurrentEpochStored{2})
			if c.established {
				r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, Zxid: p.LastZxid})
			}
			m := info(3, importedHistory(c.records))
			m.NeedSnapshot = true
			r.heard(3, m).accepts(3, 2)
			wantEffect[SendSnapshot](t, r.out, c.snapshot)
			wantSent[*peermsg.NewLeader](t, r.out, 3, c.newLeader)
			wantSent[*peermsg.Truncate](t, r.step(Flush{}).out, 3, false)
		})
	}
}

func TestSynchronization_TruncatesAnOldEpochAfterNewProposals(t *testing.T) {
	r := servingThree(t).step(submit(2)).step(Flush{})
	r.heard(3, info(3, history(7, 3))).accepts(3, 2)
	if m := wantSent[*peermsg.Truncate](t, r.out, 3, true); m.After != wire.MakeZxid(1, 5) {
		t.Errorf("truncated after %v, want 0x100000005", m.After)
	}
	wantSent[*peermsg.TenureHistory](t, r.out, 3, true)
}

func TestSynchronization_DetectsCommitsBeyondTheEndOfAnOldEpoch(t *testing.T) {
	r := servingThree(t).step(submit(2)).step(Flush{})
	r.l.pipeline.history = nil // as written by a release without tenure histories
	r.heard(3, info(3, history(7, 7))).accepts(3, 2)
	wantSent[*peermsg.LogDiverged](t, r.out, 3, true)
}

// Forwarded writes are accepted only from a serving learner, or they could overtake those of its next attempt.
func TestLeader_IsServingNamesOneJoinAttempt(t *testing.T) {
	p := history(5, 5)
	l := lead(t, 3, p).follow(2, p).heard(3, info(3, p)).l
	got := [4]bool{l.IsServing(2, 2), l.IsServing(2, 1), l.IsServing(3, 3), l.IsServing(4, 4)}
	if want := [4]bool{true}; got != want {
		t.Errorf("IsServing of the current, an old, a joining and an unknown attempt = %v, want %v", got, want)
	}
}

func TestLeader_IgnoresEventsAfterItsRoleHasEnded(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p).step(PeerDisconnected{2})
	wantEffect[RoleEnded](t, r.out, true)
	wantSent[peermsg.PeerMessage](t, r.heard(3, info(3, p)).out, 3, false)
}

func TestLeader_ComparesOnlyDigestsAtTheSameZxid(t *testing.T) {
	r := servingThree(t).step(OwnDigest{Zxid: 5, Value: 1})
	wantSent[*peermsg.DigestRequest](t, r.out, 2, true)
	r.heard(2, &peermsg.Digest{JoinAttemptID: 2, Zxid: 4, Value: 2}).heard(3, &peermsg.Digest{JoinAttemptID: 3, Zxid: 4, Value: 2})
	wantEffect[RoleEnded](t, r.out, false)
}

func TestSynchronization_SendsTheHistoryWithASnapshot(t *testing.T) {
	r := servingThree(t).heard(3, info(3, history(2, 2))).accepts(3, 2)
	wantEffect[SendSnapshot](t, r.step(LogRead{Peer: 3, JoinID: 3, Trimmed: true}).out, true)
	wantSent[*peermsg.TenureHistory](t, r.out, 3, true)
}

func TestSynchronization_WipedVoterNeedsConfirmationIfTheBootstrapTurnsOutToBeNone(t *testing.T) {
	r := synchronizingWith(t, Position{AcceptedEpoch: 1}, Position{LostLog: true}).heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2})
	uncommitted := history(5, 0)
	r.heard(3, info(3, uncommitted)).accepts(3, 2).step(CurrentEpochStored{2}).heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3})
	wantEffect[Serve](t, r.out, true)
	wantSent[*peermsg.UpToDate](t, r.out, 2, false)
	wantSent[*peermsg.UpToDate](t, r.answers(3).out, 2, true)
}

// An imported log has no commit point, so only the tenure history can show that it is a prefix of a trimmed log.
func TestLastCommon_TrustsOnlyAnImportThatTheLeaderContinues(t *testing.T) {
	imported := wire.MakeZxid(1, 5)
	begun := peermsg.EpochHistory{{First: 1, Number: 10}}
	p := &pipeline{epochEnds: []wire.Zxid{wire.MakeZxid(2, 1000)}, history: begun.AppendAfter(imported, peermsg.LeaderTenure{First: 2, Number: 20})}
	for name, c := range map[string]struct {
		change func(*learner)
		want   wire.Zxid
	}{
		"the same files":   {func(*learner) {}, imported},
		"older files":      {func(n *learner) { n.info.LastZxid-- }, imported - 1},
		"a discarded tail": {func(n *learner) { n.info.LastZxid++ }, 0},
		"another tenure":   {func(n *learner) { n.history = peermsg.EpochHistory{{First: 1, Number: 11}} }, 0},
		"an intact log":    {func(n *learner) { n.info.LogIntact = true }, 0},
		"a verified log":   {func(n *learner) { n.info.NeedSnapshot = false }, 0},
		"a commit point":   {func(n *learner) { n.info.CommittedZxid = imported - 2 }, imported - 2},
	} {
		n := &learner{info: info(2, importedHistory(5)), history: begun}
		n.info.NeedSnapshot = true
		c.change(n)
		if got := p.lastCommon(n); got != c.want {
			t.Errorf("%s: lastCommon = %v, want %v", name, got, c.want)
		}
	}
}

func TestSynchronization_RepeatsALogReadThatReturnsNothing(t *testing.T) {
	r := synchronizingWith(t, history(5, 5), history(2, 2))
	wantEqual(t, "effects", r.step(LogRead{Peer: 2, JoinID: 2}).out, []Effect{ReadLog{2, 2, wire.MakeZxid(1, 2)}})
}

func TestLeader_IgnoresADigestThatItHasNotAskedFor(t *testing.T) {
	wantEqual(t, "effects", servingThree(t).heard(2, &peermsg.Digest{JoinAttemptID: 2}).out, nil)
}
