package zab

import (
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
