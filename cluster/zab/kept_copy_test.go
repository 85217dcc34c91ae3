package zab

import (
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// stepTo gives a new follower some messages of its leader.
func stepTo(own Position, messages ...peermsg.PeerMessage) (f *Follower, out []Effect) {
	own.Config = quorum.Config{Voters: serverIDs("123")}
	f = NewFollower(FollowerOptions{Self: 1, Leader: 2}, own, nil)
	for _, m := range messages {
		out = f.Step(Received{From: 2, Message: m}, out)
	}
	return f, out
}

func TestFollower_SaysWhyItKeepsACopy(t *testing.T) {
	z := wire.MakeZxid
	first := peermsg.EpochHistory{}.AppendAfter(z(1, 9), peermsg.LeaderTenure{First: 2, Number: 1})
	after := func(elections wire.Epoch) peermsg.EpochHistory {
		h := first.AppendAfter(z(2, 5), peermsg.LeaderTenure{First: 3, Number: 3})
		for e := wire.Epoch(4); e < 3+elections; e++ {
			h = h.AppendAfter(z(e-1, 1), peermsg.LeaderTenure{First: e, Number: uint64(e)})
		}
		return h
	}
	member := func(last wire.Zxid) Position {
		return Position{ClusterID: "e", LogIntact: true, History: first, CommittedZxid: last, LastZxid: last, EpochEnds: []wire.Zxid{last}}
	}
	wrongTree := member(z(2, 5))
	wrongTree.NeedSnapshot = true
	imported := func(last wire.Zxid) Position {
		return Position{Imported: true, NeedSnapshot: true, LastZxid: last, CommittedZxid: last}
	}
	recovered := imported(z(1, 10))
	recovered.Recovered = true
	halfSynchronized := imported(z(2, 3))
	halfSynchronized.History = first
	for name, c := range map[string]struct {
		own       Position
		elections wire.Epoch
		want      peermsg.CopyContent
	}{
		"a loss":                     {member(z(2, 8)), 1, peermsg.CopyContent{Cause: peermsg.CopyDiverged, Zxid: z(2, 8), FirstLostZxid: z(2, 6)}},
		"a loss before a crash loop": {member(z(2, 8)), 250, peermsg.CopyContent{Cause: peermsg.CopyDiverged, Zxid: z(2, 8), FirstLostZxid: z(2, 6)}},
		"a lag before a crash loop":  {own: member(z(2, 5)), elections: 250},
		"a longer crash loop":        {member(z(2, 5)), 300, peermsg.CopyContent{Cause: peermsg.CopyUnproven, Zxid: z(2, 5)}},
		"a wrong tree":               {wrongTree, 1, peermsg.CopyContent{Cause: peermsg.CopyDigestMismatch, Zxid: z(2, 5)}},
		"standalone data": {Position{LogIntact: true, CountsByFile: true, LastZxid: 5, CommittedZxid: 4}, 1,
			peermsg.CopyContent{Cause: peermsg.CopyStandalone, Zxid: 5}},
		"a longer import": {imported(z(1, 10)), 2, peermsg.CopyContent{Cause: peermsg.CopyLongerImport, Zxid: z(1, 10), EnsembleImportZxid: z(1, 9)}},
		"an import with zxids of the ensemble": {imported(z(2, 3)), 2,
			peermsg.CopyContent{Cause: peermsg.CopyLongerImport, Zxid: z(2, 3), EnsembleImportZxid: z(1, 9)}},
		"the same import":                   {own: imported(z(1, 9)), elections: 2},
		"a recovered disk":                  {own: recovered, elections: 2},
		"an import with a leader's records": {own: halfSynchronized, elections: 2},
	} {
		f, _ := stepTo(c.own, &peermsg.TenureHistory{EpochHistory: after(c.elections)}, &peermsg.SnapshotBegin{})
		wantEqual(t, name+": a copy is kept", f.ReplacedData().Cause != "", c.want.Cause != "")
		if c.want.Cause != "" {
			wantEqual(t, name, f.ReplacedData(), c.want)
		}
	}
}

// The leader takes an import that ends at 0x200000003 for a part of its own epoch 2.
func TestFollower_AsksForASnapshotOnceIfItsImportIsLonger(t *testing.T) {
	history := &peermsg.TenureHistory{EpochHistory: peermsg.EpochHistory{}.AppendAfter(wire.MakeZxid(1, 9), peermsg.LeaderTenure{First: 2, Number: 1})}
	own := Position{Imported: true, LastZxid: wire.MakeZxid(2, 3), CommittedZxid: wire.MakeZxid(2, 3)}
	f, out := stepTo(own, history)
	if ended := firstEffect[RoleEnded](out); ended == nil || !ended.NeedSnapshot {
		t.Errorf("effects = %+v, want the role to end and ask for a snapshot", out)
	}
	wantEffect[RoleEnded](t, f.Step(Received{From: 2, Message: history}, nil), false)

	_, out = stepTo(own, &peermsg.TenureHistory{}) // it does not say where the ensemble has begun
	wantEffect[RoleEnded](t, out, false)
	own.NeedSnapshot = true
	_, out = stepTo(own, history)
	wantEffect[RoleEnded](t, out, false)
	own.NeedSnapshot = false
	own.UnverifiedImport = true
	_, out = stepTo(own, history)
	wantEffect[RoleEnded](t, out, false)
}

// The report of a loss finds its copy by the zxid.
func TestFollower_GivesACopyTheZxidOfTheLeadersReport(t *testing.T) {
	own := Position{ClusterID: "e", LogIntact: true, CommittedZxid: 8, LastZxid: 8}
	f, out := stepTo(own, &peermsg.LogDiverged{LearnerZxid: 7}, &peermsg.SnapshotBegin{})
	wantEqual(t, "the copy", f.ReplacedData(), peermsg.CopyContent{Cause: peermsg.CopyDiverged, Zxid: firstEffect[LogDiverged](out).LearnerZxid})
}
