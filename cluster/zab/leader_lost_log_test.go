package zab

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestLeader_DoesNotCountLearnerWithLostLog: voters that may have lost their logs count only at bootstrap.
func TestLeader_DoesNotCountLearnerWithLostLog(t *testing.T) {
	empty, full := Position{LostLog: true}, history(5, 0)
	if r := lead(t, 3, empty).follow(2, empty); !r.l.Serving() {
		t.Error("two of three empty servers did not bootstrap")
	}
	if r := lead(t, 3, empty).heard(2, info(2, full)); firstEffect[RoleEnded](r.out) == nil {
		t.Error("an empty server leads one with data")
	}
	if r := lead(t, 3, full).heard(2, info(2, empty)); r.l.phase != awaitingQuorum {
		t.Error("a server that may have lost records counts for the quorum")
	}
	r := lead(t, 3, full).heard(3, info(3, full)).follow(2, full)
	r.follow(3, empty).confirm(2).heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3, Zxid: r.l.pipeline.proposed})
	if r.l.learners[3].stage != stageServing {
		t.Error("a server that has lost its log does not serve although a quorum has confirmed the leader")
	}
	if r := lead(t, 3, Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true}).heard(2, info(2, empty)); r.l.phase != awaitingQuorum {
		t.Error("an empty server formed a quorum with one that has an intact log")
	}
	begun := Position{AcceptedEpoch: 1, CurrentEpoch: 1} // entered an epoch, but no quorum was established
	if r := lead(t, 3, begun).follow(2, empty); !r.l.Serving() {
		t.Error("the bootstrap did not resume after its first leader failed")
	}
}

// TestLeader_WipedLearnerServesOnceLeadershipIsConfirmed: a partitioned leader may not know that it has been replaced.
// Nor does a server that followed the new leader and has since lost its disk. So that server must neither serve nor
// count until a quorum has verified the leader.
func TestLeader_WipedLearnerServesOnceLeadershipIsConfirmed(t *testing.T) {
	empty, full := Position{LostLog: true}, history(5, 0)
	for name, joined := range map[string]func() *leaderFixture{
		"with data": func() *leaderFixture {
			return lead(t, 3, full).heard(3, info(3, full)).follow(2, full).follow(3, empty)
		},
		"in a first term": func() *leaderFixture {
			r := lead(t, 3, empty).follow(2, empty).follow(3, empty).step(CurrentEpochStored{1}).
				heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, LogIntact: true})
			r.step(submit(1)).step(Flush{}).step(Logged{wire.MakeZxid(1, 1)}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: wire.MakeZxid(1, 1)})
			return r.follow(3, empty)
		},
	} {
		r := joined()
		if _, serves := told[*peermsg.UpToDate](r.out, 3); serves {
			t.Errorf("%s: the wiped server is serving, although it may have followed a later leader", name)
		}
		if n := r.l.Stats().PendingSyncs; n != 0 {
			t.Errorf("%s: %d syncs are pending, and no client asked for one", name, n)
		}
		r.step(submit(1)).step(Flush{}).step(Logged{r.l.LastProposed()})
		r.heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: r.l.LastProposed()})
		if r.l.LastCommitted() == r.l.LastProposed() {
			t.Errorf("%s: a record was committed with the wiped server's Ack", name)
		}
		r.step(PeerDisconnected{2})
		if firstEffect[RoleEnded](r.out) == nil {
			t.Errorf("%s: the leader kept its role with only the wiped server", name)
		}
		r = joined()
		r.confirm(2).heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3, Zxid: r.l.pipeline.proposed})
		if _, serves := told[*peermsg.UpToDate](r.out, 3); !serves {
			t.Errorf("%s: the wiped server is not serving: %v", name, r.out)
		}
		r.step(PeerDisconnected{2})
		if firstEffect[RoleEnded](r.out) != nil {
			t.Errorf("%s: the server does not count although a quorum has confirmed the leader: %v", name, r.out)
		}
	}
}

// TestLeader_SynchronizesWipedVoterDuringEpochRollover: a wiped voter's acceptance of the rollover epoch counts only
// once that voter counts towards quorums.
func TestLeader_SynchronizesWipedVoterDuringEpochRollover(t *testing.T) {
	full := history(5, 0)
	r := lead(t, 3, full).heard(3, info(3, full)).follow(2, full)
	r.l.o.RolloverCounter = 1
	r.step(submit(1)).step(AcceptedEpochStored{3}).follow(3, Position{LostLog: true})
	if r.l.Epoch() != 2 {
		t.Errorf("epoch = %d, want 2: a wiped server was counted for the rollover", r.l.Epoch())
	}
	r.heard(2, &peermsg.VerifyLeaderAck{JoinAttemptID: 2, Round: r.l.readIndex.round})
	if r.l.Epoch() != 3 || firstEffect[RoleEnded](r.out) != nil {
		t.Errorf("got epoch %d and %v, want the leader to continue in epoch 3", r.l.Epoch(), r.out)
	}
}

// TestLeader_SurvivesWipedVoterDisconnectingDuringEpochRollover: a disconnected voter's acceptance does not count.
func TestLeader_SurvivesWipedVoterDisconnectingDuringEpochRollover(t *testing.T) {
	full, empty := history(5, 0), Position{LostLog: true}
	r := lead(t, 3, full).heard(3, info(3, full)).follow(2, full)
	r.l.o.RolloverCounter = 1
	r.step(submit(1)).heard(3, info(3, empty)).heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: 3, NewlyAccepted: true})
	r.step(PeerDisconnected{3}).step(AcceptedEpochStored{3})
	if r.l.Epoch() != 2 {
		t.Errorf("epoch = %d, want 2: a wiped server was counted for the rollover", r.l.Epoch())
	}
}

// TestLeader_WipedLearnerEntersEpochOnceLeadershipIsConfirmed: a server with an empty log must not enter the epoch
// before a quorum has verified the leader, because from then on it counts as having lost nothing (HasEpochButEmptyLog).
func TestLeader_WipedLearnerEntersEpochOnceLeadershipIsConfirmed(t *testing.T) {
	intact, empty := Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true}, Position{LostLog: true}
	for name, joined := range map[string]func() *leaderFixture{
		"while it leads": func() *leaderFixture {
			return lead(t, 3, intact).heard(3, info(3, intact)).follow(2, intact).heard(3, info(3, empty))
		},
		"while the term begins": func() *leaderFixture { return lead(t, 3, intact).heard(3, info(3, empty)).follow(2, intact) },
	} {
		r := joined()
		r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: r.l.Epoch(), NewlyAccepted: true, LogPosition: empty.LogPosition()})
		if _, enters := told[*peermsg.NewLeader](r.out, 3); enters {
			t.Errorf("%s: the wiped server got NewLeader, although it may have followed a later leader", name)
		}
		if _, enters := told[*peermsg.NewLeader](r.confirm(2).out, 3); !enters {
			t.Errorf("%s: the wiped server got no NewLeader: %v", name, r.out)
		}
	}
}

// TestLeader_BootstrapWaitsForQuorumOfIntactLogs: nothing is proposed until a quorum has marked its logs as intact.
// Otherwise, after a crash, too few of the servers with an acknowledged write might count towards a quorum.
func TestLeader_BootstrapWaitsForQuorumOfIntactLogs(t *testing.T) {
	empty := Position{}
	r := lead(t, 3, empty).heard(3, info(3, empty)).follow(2, empty)
	enter := firstEffect[SetCurrentEpoch](r.out)
	if enter == nil || !enter.LogIntact || firstEffect[Serve](r.out) == nil {
		t.Fatalf("the leader did not mark its log as intact and serve: %v", r.out)
	}
	proposed := func() bool {
		r.step(Flush{})
		_, ok := told[*peermsg.Propose](r.out, 2)
		return ok
	}
	r.step(submit(1))
	if proposed() {
		t.Fatal("proposed although no log is intact")
	}
	r.step(CurrentEpochStored{1})
	if proposed() {
		t.Fatal("proposed although only the leader's log is intact")
	}
	r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, LogIntact: true})
	if !proposed() || r.l.LastProposed() != wire.MakeZxid(1, 1) {
		t.Fatal("nothing proposed although a quorum has intact logs")
	}
}

// TestLeader_BootstrapsWithTwoOfThree: two servers commit records and answer syncs before the third has started.
func TestLeader_BootstrapsWithTwoOfThree(t *testing.T) {
	r := lead(t, 3, Position{LostLog: true}).follow(2, Position{LostLog: true}).step(CurrentEpochStored{1})
	r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, LogIntact: true})
	r.step(submit(1)).step(Flush{}).step(Logged{wire.MakeZxid(1, 1)}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: wire.MakeZxid(1, 1)})
	if r.l.LastCommitted() != wire.MakeZxid(1, 1) {
		t.Errorf("committed up to %v, want 0x100000001", r.l.LastCommitted())
	}
	r.step(Sync{Token: "sync"}).heard(2, &peermsg.VerifyLeaderAck{JoinAttemptID: 2, Round: r.l.readIndex.round})
	if firstEffect[SyncPoint](r.out) == nil {
		t.Errorf("the sync was not answered: %v", r.out)
	}
}

// The followers establish the leader before its disk has stored the epoch, so two writes are open. Only the second marks the
// log as intact.
func TestLeader_BootstrapDoesNotTakeItsStoredEpochForAnIntactLog(t *testing.T) {
	p := Position{LostLog: true}
	r := lead(t, 3, p).heard(2, info(2, p)).heard(3, info(3, p)).step(AcceptedEpochStored{1}).accepts(2, 1).accepts(3, 1)
	r.heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2}).heard(3, &peermsg.AckNewLeader{JoinAttemptID: 3})
	wantEffect[Serve](t, r.out, true)
	r.step(submit(1)).heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, LogIntact: true})
	wantEffect[Append](t, r.step(CurrentEpochStored{1}).step(Flush{}).out, false)
	wantEffect[Append](t, r.step(CurrentEpochStored{1}).step(Flush{}).out, true)
}
