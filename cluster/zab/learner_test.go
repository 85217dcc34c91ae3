package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestLeader_CatchesUpLearnerInLargeMessages: a lagging learner receives the missing records in few messages, and each
// record once.
func TestLeader_CatchesUpLearnerInLargeMessages(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p)
	for range 30 {
		r.step(submit(2)).step(Flush{})
		r.step(Logged{r.l.LastProposed()}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.LastProposed()})
	}
	r.heard(3, info(3, p))
	r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: r.l.discovery.epochToAccept(), NewlyAccepted: true, LogPosition: p.LogPosition()})
	var sent []*peermsg.Propose
	for _, f := range r.out {
		if m, ok := f.(Send); ok && m.To == 3 {
			if m, ok := m.Message.(*peermsg.Propose); ok {
				sent = append(sent, m)
			}
		}
	}
	if len(sent) != 1 || len(sent[0].Entries) != 60 {
		t.Fatalf("got %d proposals, want one with 60 records: %v", len(sent), r.out)
	}
	for i, e := range sent[0].Entries {
		if e.Zxid != wire.MakeZxid(2, uint32(i+1)) {
			t.Errorf("record %d has zxid %v, want consecutive zxids of epoch 2", i, e.Zxid)
		}
	}
}

func TestLeader_SendsSnapshotToLearnerFarBehind(t *testing.T) {
	p := history(9, 9)
	r := lead(t, 3, p).heard(2, info(2, history(3, 2))).step(AcceptedEpochStored{2})
	r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true})
	read := firstEffect[ReadLog](r.out)
	if _, cut := told[*peermsg.Truncate](r.out, 2); cut || read == nil || read.After != wire.MakeZxid(1, 3) {
		t.Fatalf("effects = %v, want a log read after 0x100000003, and no Truncate", r.out)
	}
	r.step(LogRead{Peer: 2, JoinID: 2, Trimmed: true})
	if firstEffect[SendSnapshot](r.out) == nil {
		t.Fatalf("effects = %v, want SendSnapshot", r.out)
	}
}

// TestLeader_TruncatesLearnerWithExtraRecords: a learner must truncate the records that the leader lacks before it
// receives new ones.
func TestLeader_TruncatesLearnerWithExtraRecords(t *testing.T) {
	p := Position{AcceptedEpoch: 3, CurrentEpoch: 3, LastZxid: wire.MakeZxid(3, 1), CommittedZxid: wire.MakeZxid(1, 4),
		EpochEnds:        []wire.Zxid{wire.MakeZxid(3, 1), wire.MakeZxid(1, 5)},
		UnappliedBatches: []*Batch{records(wire.MakeZxid(1, 5), 1), records(wire.MakeZxid(3, 1), 1)}}
	other := Position{AcceptedEpoch: 2, CurrentEpoch: 2, LastZxid: wire.MakeZxid(2, 7), CommittedZxid: wire.MakeZxid(1, 4),
		EpochEnds: []wire.Zxid{wire.MakeZxid(2, 7), wire.MakeZxid(1, 5)}}
	r := lead(t, 3, p).heard(2, info(2, other)).step(AcceptedEpochStored{4})
	r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 4, NewlyAccepted: true, LogPosition: other.LogPosition()})
	cut, ok := told[*peermsg.Truncate](r.out, 2)
	if !ok || cut.After != wire.MakeZxid(1, 5) {
		t.Fatalf("effects = %v, want a Truncate after 0x100000005", r.out)
	}
	if m, ok := told[*peermsg.Propose](r.out, 2); !ok || m.Entries[0].Zxid != wire.MakeZxid(3, 1) {
		t.Fatalf("effects = %v, want a Propose from 0x300000001", r.out)
	}
}

// TestLeader_LearnerWithDigestMismatchVotesButGetsSnapshot: a learner with a wrong tree counts for the quorum by its
// log, and gets a snapshot before it serves.
func TestLeader_LearnerWithDigestMismatchVotesButGetsSnapshot(t *testing.T) {
	p := history(5, 4)
	p.NeedSnapshot = true
	r := lead(t, 3, history(5, 4)).follow(2, p)
	if !r.l.Serving() || firstEffect[SendSnapshot](r.out) == nil {
		t.Fatalf("effects = %v, want a serving leader that sends a snapshot", r.out)
	}
	if _, ok := told[*peermsg.UpToDate](r.out, 2); ok {
		t.Fatal("a learner with a wrong tree was sent UpToDate")
	}
}

// TestLeader_SendsSnapshotToDivergedLearner: a learner has applied records that the other servers lack, because they
// were restored from a backup or from old disks. It gets a snapshot at once, since appending later epochs to its log
// would leave its tree different from theirs.
func TestLeader_SendsSnapshotToDivergedLearner(t *testing.T) {
	begun := peermsg.EpochHistory{{First: 1, Number: 10}}
	for name, c := range map[string]struct {
		applied uint32
		history peermsg.EpochHistory
		forked  bool
	}{
		"the same":          {5, begun, false},
		"unknown terms":     {5, nil, false},
		"more records":      {9, nil, true},
		"another epoch 1":   {5, peermsg.EpochHistory{{First: 1, Number: 11}}, true},
		"fewer, of another": {3, peermsg.EpochHistory{{First: 1, Number: 11}}, true},
	} {
		p := history(5, 5)
		p.History = begun
		r := lead(t, 3, p).follow(2, history(5, 5)).step(submit(1)).step(Flush{})
		own := history(c.applied, c.applied)
		m := info(3, own)
		r.heard(3, m).heard(3, &peermsg.TenureHistory{JoinAttemptID: m.JoinAttemptID, EpochHistory: c.history})
		r.heard(3, &peermsg.AckEpoch{JoinAttemptID: m.JoinAttemptID, Epoch: r.l.Epoch(), LogPosition: own.LogPosition()})
		f, told := told[*peermsg.LogDiverged](r.out, 3)
		if told != c.forked || (firstEffect[SendSnapshot](r.out) != nil) != c.forked ||
			told && (f.LearnerZxid != own.CommittedZxid || f.LeaderZxid != r.l.pipeline.proposed) {
			t.Errorf("%s: got %v, want LogDiverged and a snapshot: %t", name, r.out, c.forked)
		}
	}
}

// TestLeader_StepsDownIfDivergedLearnerIsNeeded: a diverged server cannot count towards establishing a leader. If there
// is no quorum without it, the leader yields.
func TestLeader_StepsDownIfDivergedLearnerIsNeeded(t *testing.T) {
	for _, third := range []bool{false, true} {
		restored, former := history(5, 5), history(9, 9)
		restored.AcceptedEpoch, restored.CurrentEpoch = 2, 2
		m := info(2, former)
		m.ClusterID = "old"
		r := lead(t, 3, restored).heard(2, m).step(AcceptedEpochStored{3})
		if third {
			r.heard(3, info(3, restored))
		}
		r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 3, NewlyAccepted: true, LogPosition: former.LogPosition()})
		if over := firstEffect[RoleEnded](r.out); (over == nil) != third || over != nil && !over.SuspendCandidacy {
			t.Fatalf("third server present = %v: effects = %v, want a step-down only without it", third, r.out)
		}
		if !third {
			continue
		}
		r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: 3, NewlyAccepted: true, LogPosition: restored.LogPosition()})
		if enter := firstEffect[SetCurrentEpoch](r.out); enter == nil || enter.ClusterID != "e" {
			t.Errorf("SetCurrentEpoch = %+v, want the restored ensemble's cluster id", enter)
		}
	}
}

// TestLeader_EmptyLeaderRefusesDivergedLearner: an empty leader never replaces another server's data, even if that
// server joins before the leader is established.
func TestLeader_EmptyLeaderRefusesDivergedLearner(t *testing.T) {
	empty, full := Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true}, history(5, 5)
	for _, voter := range []bool{true, false} {
		r := lead(t, 3, empty).heard(2, info(2, empty)).step(AcceptedEpochStored{2})
		m := info(3, full)
		if !voter {
			m = info(4, full)
		}
		id := wire.ServerID(m.JoinAttemptID)
		r.heard(id, m)
		if voter {
			if firstEffect[RoleEnded](r.out) == nil {
				t.Errorf("the empty leader did not step down: %v", r.out)
			}
			continue
		}
		r.heard(id, &peermsg.AckEpoch{JoinAttemptID: m.JoinAttemptID, Epoch: 2, NewlyAccepted: true, LogPosition: full.LogPosition()})
		r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true, LogPosition: empty.LogPosition()})
		r.step(CurrentEpochStored{2}).heard(2, &peermsg.AckNewLeader{JoinAttemptID: 2, LogIntact: true})
		if _, leaves := told[*peermsg.Leave](r.out, id); !leaves || !r.l.Serving() || firstEffect[SendSnapshot](r.out) != nil {
			t.Errorf("effects = %v, want an observer with data to be rejected", r.out)
		}
	}
}

// TestLeader_DropsLearnerThatFallsBehind: the leader drops a learner that still acknowledges, but lags more and more.
func TestLeader_DropsLearnerThatFallsBehind(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p).follow(3, p)
	for i := range uint32(40) {
		now := time.Duration(i) * 100 * time.Millisecond
		r.step(submit(2)).step(Flush{Now: now})
		r.step(Logged{r.l.pipeline.proposed})
		r.step(Received{From: 2, Message: &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.pipeline.proposed}, Now: now})
		r.step(Received{From: 3, Message: &peermsg.Ack{JoinAttemptID: 3, Zxid: wire.MakeZxid(2, i)}, Now: now})
		r.step(Tick{Now: now})
		if _, leaves := told[*peermsg.Leave](r.out, 2); leaves {
			t.Fatalf("server 2 is up to date, but was dropped after %v", now)
		}
		if _, leaves := told[*peermsg.Leave](r.out, 3); leaves {
			if now < time.Second {
				t.Fatalf("the learner was dropped after %v, want at least 1s", now)
			}
			return
		}
	}
	t.Error("the learner is still serving with half of the records")
}

// TestLeader_KeepsLaggingLearnerNeededForQuorum: the leader keeps a lagging learner if there is no quorum without it.
func TestLeader_KeepsLaggingLearnerNeededForQuorum(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(3, info(3, p)).follow(2, p).follow(3, p)
	for range 9 {
		r.step(submit(1)).step(Flush{}).step(Logged{r.l.pipeline.proposed}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.pipeline.proposed})
	}
	r.step(Tick{}).step(PeerDisconnected{Peer: 2})
	for i := range uint32(9) {
		now := time.Duration(i) * 500 * time.Millisecond
		r.step(Received{From: 3, Message: &peermsg.Ack{JoinAttemptID: 3, Zxid: wire.MakeZxid(2, i)}, Now: now}).step(Tick{Now: now})
		if firstEffect[RoleEnded](r.out) != nil {
			t.Fatalf("the role ended after %v: %v", now, r.out)
		}
	}
}

// TestLeader_LearnerServesOnceItsMissingRecordsAreAllCached: a learner enters the epoch once all records that it lacks
// are in memory. The next checkpoint may remove older ones from the log.
func TestLeader_LearnerServesOnceItsMissingRecordsAreAllCached(t *testing.T) {
	p, old := history(5, 5), history(3, 2)
	r := lead(t, 3, p).follow(2, p).heard(3, info(3, old))
	r.l.o.WindowBytes, r.l.o.CacheBytes = 1, 1
	r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: 2, NewlyAccepted: true, LogPosition: old.LogPosition()})
	for range 9 {
		r.step(submit(1)).step(Flush{}).step(Logged{r.l.pipeline.proposed}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: r.l.pipeline.proposed})
	}
	r.step(LogRead{Peer: 3, JoinID: 3, Entries: records(wire.MakeZxid(1, 4), 2).Entries})
	if _, ok := told[*peermsg.NewLeader](r.out, 3); ok {
		t.Fatal("NewLeader was sent with nine records missing")
	}
	r.heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: p.LastZxid}).step(Flush{})
	r.step(LogRead{Peer: 3, JoinID: 3, Entries: records(wire.MakeZxid(2, 1), 9).Entries})
	if _, ok := told[*peermsg.NewLeader](r.out, 3); !ok {
		t.Fatalf("no NewLeader was sent although the learner has all records: %v", r.out)
	}
}

// TestLeader_DoesNotCountLearnerReceivingASnapshotAsServing: a learner that is receiving a snapshot keeps the leader
// from stepping down, but does not count as serving.
func TestLeader_DoesNotCountLearnerReceivingASnapshotAsServing(t *testing.T) {
	p, old := history(9, 9), history(3, 2)
	r := lead(t, 3, p).follow(2, p).heard(3, info(3, old))
	r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: 2, NewlyAccepted: true, LogPosition: old.LogPosition()})
	r.step(LogRead{Peer: 3, JoinID: 3, Trimmed: true})
	if firstEffect[SendSnapshot](r.out) == nil || !r.l.QuorumIsServing() {
		t.Fatalf("server 3 got no snapshot, or server 2 was not counted: %v", r.out)
	}
	r.step(PeerDisconnected{Peer: 2})
	if firstEffect[RoleEnded](r.out) != nil || r.l.QuorumIsServing() {
		t.Fatalf("the leader counted server 3 as serving, or stepped down: %v", r.out)
	}
}
