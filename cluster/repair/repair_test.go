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
	peer := func(id wire.ServerID, change ...func(*PeerHealth)) PeerHealth {
		p := PeerHealth{peermsg.Health{Server: id, ClusterID: "a", Serving: true, LastZxidPerEpoch: []wire.Zxid{z(3, 5), z(2, 9)}}, quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}
		for _, f := range change {
			f(&p)
		}
		return p
	}
	other := func(p *PeerHealth) { p.ClusterID = "b" }
	ends := func(all ...wire.Zxid) func(*PeerHealth) { return func(p *PeerHealth) { p.LastZxidPerEpoch = all } }
	grown := func(p *PeerHealth) {
		p.Config.Voters, p.LastZxidPerEpoch = []wire.ServerID{1, 2, 3, 4, 5}, []wire.Zxid{z(3, 6)}
	}
	local := LocalData{Self: 1, ClusterID: "a", CommittedZxid: z(2, 9)}
	for name, c := range map[string]struct {
		local LocalData
		peers []PeerHealth
		want  Verdict
	}{
		"both peers serve":                {local, []PeerHealth{peer(2), peer(3)}, SafeToRepair},
		"nobody answers":                  {local, nil, NoQuorum},
		"one peer at two addresses":       {local, []PeerHealth{peer(2), peer(2)}, NoQuorum},
		"its own answer":                  {local, []PeerHealth{peer(1), peer(2)}, NoQuorum},
		"an observer":                     {local, []PeerHealth{peer(2), peer(4)}, NoQuorum},
		"a peer that is not synchronized": {local, []PeerHealth{peer(2), peer(3, func(p *PeerHealth) { p.Serving = false })}, NoQuorum},
		"a peer that is damaged, too":     {local, []PeerHealth{peer(2), peer(3, func(p *PeerHealth) { p.Damaged = true })}, NoQuorum},
		"a later, larger configuration":   {local, []PeerHealth{peer(2), peer(3, grown)}, NoQuorum},
		"another cluster":                 {local, []PeerHealth{peer(2, other), peer(3, other)}, OtherCluster},
		"an unknown cluster":              {LocalData{Self: 1}, []PeerHealth{peer(2), peer(3)}, UnknownCluster},
		"an empty log fits any cluster":   {LocalData{Self: 1, Empty: true}, []PeerHealth{peer(2), peer(3)}, SafeToRepair},
		"peers that were rolled back":     {local, []PeerHealth{peer(2, ends(z(3, 5), z(2, 4))), peer(3, ends(z(3, 5), z(1, 20)))}, PeersLackWrites},
		"peers with trimmed logs":         {local, []PeerHealth{peer(2, ends(z(7, 1))), peer(3, ends(z(7, 1)))}, SafeToRepair},
	} {
		if got, _ := DecideRepair(c.local, c.peers); got != c.want {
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
		"first repair":       {hours(), Allowed},
		"third in a day":     {hours(30, 2, 1), Allowed},
		"fourth in a day":    {hours(23, 2, 1), TooManyRepairs},
		"standalone":         {Policy{Enabled: true}, NoPeers},
		"disabled":           {Policy{HasPeers: true}, Disabled},
		"empty logs trusted": {Policy{Enabled: true, HasPeers: true, TrustEmptyServers: true}, TrustEmptyServersSet},
	} {
		if got := c.policy.RefusalReason(); got != c.want {
			t.Errorf("%s: refusal = %d, want %d", name, got, c.want)
		}
	}
}
