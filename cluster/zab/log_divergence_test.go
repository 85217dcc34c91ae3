package zab

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestLeader_DetectsDivergenceBeyondTheTrimmedLog: a disk was copied in the middle of epoch 1, and the ensemble has run
// from that copy until epoch 1 was trimmed from its logs. A server with later records of that epoch is still
// distinguished from one that merely lags.
func TestLeader_DetectsDivergenceBeyondTheTrimmedLog(t *testing.T) {
	begun := peermsg.EpochHistory{{First: 1, Number: 10}}
	copied := history(5, 5)
	copied.History = begun
	second := lead(t, 3, copied).follow(2, history(5, 5))
	last := wire.MakeZxid(2, 1000)
	for applied, forked := range map[uint32]bool{3: false, 5: false, 6: true} {
		p := history(5, 5)
		p.AcceptedEpoch, p.CurrentEpoch, p.LastZxid, p.CommittedZxid, p.EpochEnds, p.History = 2, 2, last, last, []wire.Zxid{last}, second.l.pipeline.history
		r := lead(t, 3, p).follow(2, p)
		own := history(applied, applied)
		m := info(3, own)
		r.heard(3, m).heard(3, &peermsg.TenureHistory{JoinAttemptID: m.JoinAttemptID, EpochHistory: begun})
		r.heard(3, &peermsg.AckEpoch{JoinAttemptID: m.JoinAttemptID, Epoch: r.l.Epoch(), LogPosition: own.LogPosition()})
		if _, told := told[*peermsg.LogDiverged](r.out, 3); told != forked {
			t.Errorf("with %d records: got %v, want LogDiverged = %t", applied, r.out, forked)
		}
	}
}

// A learner has received a part of epoch 0 from a leader that has then failed. The next leader has an import at the same
// zxids, which is other data unless the learner's history names it.
func TestLeader_ResumesAFirstCopyOnlyOfItsOwnData(t *testing.T) {
	last := wire.MakeZxid(0, 8)
	imported := peermsg.EpochHistory{{First: 0, Number: 1}}
	grown := peermsg.EpochHistory{}.AppendAfter(last, peermsg.LeaderTenure{First: 1, Number: 10})
	for name, c := range map[string]struct {
		leader, learner peermsg.EpochHistory
		hasJoined       bool
		clusterID       string
		needSnapshot    bool
		want            wire.Zxid
	}{
		"a copy of the same import":               {leader: imported, learner: imported, want: last},
		"a copy of the same standalone log":       {leader: grown, learner: grown, want: last},
		"a standalone log under an import":        {leader: imported, learner: grown},
		"an import under a standalone log":        {leader: grown, learner: imported},
		"a copy from a release without histories": {leader: imported, want: last},
		"a member whose history is trimmed":       {leader: imported, learner: grown, hasJoined: true, want: last},
		"a member with a corrupt tail":            {leader: imported, learner: grown, clusterID: "e", want: last},
		"a restore under a trimmed history":       {learner: imported, needSnapshot: true, want: last},
	} {
		p := pipeline{history: c.leader, epochEnds: []wire.Zxid{last}}
		m := info(3, Position{LastZxid: last, EpochEnds: []wire.Zxid{last}, LogIntact: c.hasJoined, NeedSnapshot: c.needSnapshot})
		m.ClusterID = c.clusterID
		if got := p.lastCommon(&learner{info: m, history: c.learner}); got != c.want {
			t.Errorf("%s: the learner keeps its log up to %v, want %v", name, got, c.want)
		}
	}
}

// A copy of an import begins with a snapshot, so the learner has applied it. If it were told to truncate its log, it would
// report a digest mismatch, and then acknowledge the leader's history with the other tree.
func TestLeader_ReplacesAnAppliedFirstCopyOfOtherDataByASnapshot(t *testing.T) {
	last := wire.MakeZxid(0, 8)
	copied := wire.MakeZxid(0, 5)
	for name, c := range map[string]struct {
		learner      peermsg.EpochHistory
		wantSnapshot bool
	}{
		"an import":               {learner: peermsg.EpochHistory{{First: 0, Number: 1}}, wantSnapshot: true},
		"the same standalone log": {learner: peermsg.EpochHistory{{First: 1, Number: 10}}},
	} {
		t.Run(name, func(t *testing.T) {
			grown := Position{LastZxid: last, EpochEnds: []wire.Zxid{last}, LogIntact: true, UnappliedBatches: []*Batch{records(1, 8)}}
			r := lead(t, 3, grown).follow(2, grown)
			m := info(3, Position{LastZxid: copied, CommittedZxid: copied, EpochEnds: []wire.Zxid{copied}, LostLog: true})
			r.heard(3, m).heard(3, &peermsg.TenureHistory{JoinAttemptID: m.JoinAttemptID, EpochHistory: c.learner}).accepts(3, 1)
			wantSent[*peermsg.Truncate](t, r.out, 3, false)
			wantSent[*peermsg.Propose](t, r.out, 3, !c.wantSnapshot)
			wantEffect[SendSnapshot](t, r.out, c.wantSnapshot)
		})
	}
}
