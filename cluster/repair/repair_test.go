package repair

import (
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestDecide_AllowsRepairOnlyIfAQuorumHasTheData(t *testing.T) {
	z := wire.MakeZxid
	peer := func(id wire.ServerID, change ...func(*Peer)) Peer {
		p := Peer{peermsg.Health{Server: id, ClusterID: "a", Serving: true, EpochEnds: []wire.Zxid{z(3, 5), z(2, 9)}}, quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}
		for _, f := range change {
			f(&p)
		}
		return p
	}
	other := func(p *Peer) { p.ClusterID = "b" }
	ends := func(all ...wire.Zxid) func(*Peer) { return func(p *Peer) { p.EpochEnds = all } }
	grown := func(p *Peer) { p.Config.Voters, p.EpochEnds = []wire.ServerID{1, 2, 3, 4, 5}, []wire.Zxid{z(3, 6)} }
	local := LocalData{Self: 1, ClusterID: "a", CommittedZxid: z(2, 9)}
	for name, c := range map[string]struct {
		local LocalData
		peers []Peer
		want  Verdict
	}{
		"both peers serve":                {local, []Peer{peer(2), peer(3)}, SafeToRepair},
		"nobody answers":                  {local, nil, NoQuorum},
		"one peer at two addresses":       {local, []Peer{peer(2), peer(2)}, NoQuorum},
		"its own answer":                  {local, []Peer{peer(1), peer(2)}, NoQuorum},
		"an observer":                     {local, []Peer{peer(2), peer(4)}, NoQuorum},
		"a peer that is not synchronized": {local, []Peer{peer(2), peer(3, func(p *Peer) { p.Serving = false })}, NoQuorum},
		"a peer that is damaged, too":     {local, []Peer{peer(2), peer(3, func(p *Peer) { p.Damaged = true })}, NoQuorum},
		"a later, larger configuration":   {local, []Peer{peer(2), peer(3, grown)}, NoQuorum},
		"another cluster":                 {local, []Peer{peer(2, other), peer(3, other)}, OtherCluster},
		"an unknown cluster":              {LocalData{Self: 1}, []Peer{peer(2), peer(3)}, UnknownCluster},
		"an empty log fits any cluster":   {LocalData{Self: 1, Empty: true}, []Peer{peer(2), peer(3)}, SafeToRepair},
		"peers that were rolled back":     {local, []Peer{peer(2, ends(z(3, 5), z(2, 4))), peer(3, ends(z(3, 5), z(1, 20)))}, PeersLackWrites},
		"peers with trimmed logs":         {local, []Peer{peer(2, ends(z(7, 1))), peer(3, ends(z(7, 1)))}, SafeToRepair},
	} {
		if got, _ := Decide(c.local, c.peers); got != c.want {
			t.Errorf("%s: verdict = %d, want %d", name, got, c.want)
		}
	}
}

func TestPolicy_RefusesUnsafeAndRepeatedRepairs(t *testing.T) {
	hours := func(all ...time.Duration) Policy {
		for i := range all {
			all[i] *= time.Hour
		}
		return Policy{Enabled: true, HasPeers: true, PastRepairAges: all}
	}
	for name, c := range map[string]struct {
		policy Policy
		want   Refusal
	}{
		"first repair":       {hours(), NotRefused},
		"third in a day":     {hours(30, 2, 1), NotRefused},
		"fourth in a day":    {hours(23, 2, 1), TooManyRepairs},
		"standalone":         {Policy{Enabled: true}, NoPeers},
		"disabled":           {Policy{HasPeers: true}, Disabled},
		"empty logs trusted": {Policy{Enabled: true, HasPeers: true, TrustEmpty: true}, EmptyLogTrusted},
	} {
		if got := c.policy.Refusal(); got != c.want {
			t.Errorf("%s: refusal = %d, want %d", name, got, c.want)
		}
	}
}
