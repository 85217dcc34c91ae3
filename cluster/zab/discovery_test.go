package zab

import (
	"math"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestLeader_WithoutClusterIDAdoptsThatOfAVoter: a leader adopts the ensemble's cluster id from a voter if it has just
// installed a snapshot and has no id itself.
func TestLeader_WithoutClusterIDAdoptsThatOfAVoter(t *testing.T) {
	p := history(5, 5)
	m := info(2, p)
	m.ClusterID = "old"
	r := lead(t, 3, p)
	r.heard(2, m).step(AcceptedEpochStored{2}).heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true, LogPosition: p.LogPosition()})
	if n, ok := told[*peermsg.NewLeader](r.out, 2); !ok || n.ClusterID != "old" {
		t.Errorf("NewLeader = %+v, want the existing cluster id", n)
	}
}

// TestLeader_RefusesForeignStandaloneData: a formerly standalone server may join only if the ensemble was bootstrapped
// from a copy of its data.
func TestLeader_RefusesForeignStandaloneData(t *testing.T) {
	for last, want := range map[wire.Zxid]bool{3: true, 4: false, wire.MakeZxid(1, 2): true} {
		p := history(5, 5)
		p.ClusterID, p.EpochEnds = "e", append(p.EpochEnds, 3)
		m := info(2, Position{LogIntact: true, LastZxid: last, CommittedZxid: last, EpochEnds: []wire.Zxid{last}})
		r := lead(t, 3, p).heard(2, m)
		if _, refused := told[*peermsg.Leave](r.out, 2); refused == want || (r.l.learners[2] != nil) != want {
			t.Errorf("standalone data up to %v: joined = %v, want the opposite", last, !refused)
		}
	}
}

// A leader that counted itself before its fsync could forget the epoch in a crash, and help another leader to the same one.
func TestLeader_BeginsItsEpochOnlyAfterItsOwnAcceptanceIsDurable(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).heard(2, info(2, p))
	r.heard(2, &peermsg.AckEpoch{JoinAttemptID: 2, Epoch: 2, NewlyAccepted: true, LogPosition: p.LogPosition()})
	if len(r.out) != 0 {
		t.Fatalf("effects = %v, want none: only server 2 has durably accepted the epoch", r.out)
	}
	if r.step(AcceptedEpochStored{2}); firstEffect[SetCurrentEpoch](r.out) == nil {
		t.Errorf("effects = %v, want the leader to begin the epoch", r.out)
	}
}

func TestLeader_RollsOverOnlyAfterItsOwnAcceptanceIsDurable(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p)
	r.l.pipeline.proposed = wire.MakeZxid(2, math.MaxUint32-4)
	if r.step(submit(9)); firstEffect[SetAcceptedEpoch](r.out) == nil {
		t.Fatalf("effects = %v, want a rollover", r.out)
	}
	if r.heard(2, &peermsg.AckEpochRollover{JoinAttemptID: 2, Epoch: 3, OK: true}); r.l.Epoch() != 2 {
		t.Fatal("the leader is in the next epoch, which only server 2 has durably accepted")
	}
	if r.step(AcceptedEpochStored{3}); r.l.Epoch() != 3 {
		t.Errorf("epoch = %d, want 3", r.l.Epoch())
	}
}

func TestLeader_RefusesAsForeignOnlyStandaloneDataBesideAnEstablishedEnsemble(t *testing.T) {
	established := history(5, 5)
	established.ClusterID = "e"
	standalone := Position{LogIntact: true, LastZxid: 4, CommittedZxid: 4}
	for name, c := range map[string]struct {
		leader, learner Position
		refused         bool
	}{
		"standalone data":                  {established, standalone, true},
		"a standalone server without data": {established, Position{LogIntact: true}, false},
		"imported data":                    {established, Position{LastZxid: 4, Imported: true}, false},
		"data of this ensemble":            {established, Position{LogIntact: true, LastZxid: 4, ClusterID: "e"}, false},
		"an ensemble without an id":        {history(5, 5), standalone, false},
	} {
		m := info(2, c.learner)
		m.ClusterID = c.learner.ClusterID
		_, refused := told[*peermsg.Leave](lead(t, 3, c.leader).heard(2, m).out, 2)
		wantEqual(t, name, refused, c.refused)
	}
	empty := lead(t, 3, Position{LogIntact: true, ClusterID: "e"})
	wantEffect[RoleEnded](t, empty.heard(2, info(2, standalone)).out, true)
}

func TestLeader_NewStandaloneServerMarksItsLogIntactOnceAndThenWrites(t *testing.T) {
	r := lead(t, 1, Position{LostLog: true})
	wantEqual(t, "effects", r.out, []Effect{SetCurrentEpoch{LogIntact: true}})
	wantEqual(t, "effects", r.step(CurrentEpochStored{}).out, []Effect{Serve{}})
	wantEffect[Append](t, r.step(submit(1)).step(Flush{}).out, true)
}

func TestLeader_WipedLeaderYieldsToImportedRecordsThatItLacks(t *testing.T) {
	p := history(2, 2)
	p.LogIntact = false
	p.LostLog = true
	wantEffect[RoleEnded](t, lead(t, 2, p).heard(2, info(2, importedHistory(5))).out, true)
}

func TestLeader_OfAnEmptyEnsembleAdoptsTheClusterIDOfAVoter(t *testing.T) {
	m := info(2, Position{LogIntact: true})
	m.ClusterID = "old"
	r := lead(t, 3, Position{}).heard(2, m).step(AcceptedEpochStored{1}).accepts(2, 1)
	wantEqual(t, "cluster id", wantSent[*peermsg.NewLeader](t, r.out, 2, true).ClusterID, "old")
}

func TestLeader_IgnoresAnAcceptanceBeforeItHasProposedAnEpoch(t *testing.T) {
	p := history(5, 5)
	wantEqual(t, "effects", lead(t, 5, p).heard(2, info(2, p)).accepts(2, 0).out, nil)
}
