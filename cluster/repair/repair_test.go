package repair

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestDecide_AllowsRepairOnlyIfAQuorumHasTheData(t *testing.T) {
	z := wire.MakeZxid
	peer := func(id wire.ServerID, change ...func(*PeerHealth)) PeerHealth {
		p := PeerHealth{peermsg.Health{Server: id, ClusterID: "a", Serving: true, LastZxidPerEpoch: []wire.Zxid{z(3, 5), z(2, 9)}},
			quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}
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
	idle := func(p *PeerHealth) { p.Serving, p.LogIntact = false, true }
	damaged := func(recoverable wire.Zxid) func(*PeerHealth) {
		return func(p *PeerHealth) {
			p.Serving, p.Damaged, p.LastZxidPerEpoch, p.RecoverableZxid = false, true, nil, &recoverable
		}
	}
	tenure := func(id uint64) peermsg.EpochHistory { return peermsg.EpochHistory{{First: 2, Number: id}} }
	ledBy := func(id uint64) func(*PeerHealth) { return func(p *PeerHealth) { p.History = tenure(id) } }
	local := func(change ...func(*LocalData)) LocalData {
		l := LocalData{Self: 1, Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, ClusterID: "a",
			CommittedZxid: z(2, 9), LastZxid: z(2, 9), RecoverableZxid: z(2, 6), History: tenure(7)}
		for _, f := range change {
			f(&l)
		}
		return l
	}
	unknown := func(l *LocalData) { *l = LocalData{Self: 1, Config: l.Config} }
	lossless := func(l *LocalData) { l.Lossless, l.RecoverableZxid = true, l.LastZxid }
	both := []PeerHealth{peer(2), peer(3)}
	rolledBack := []PeerHealth{peer(2, ends(z(3, 5), z(2, 4))), peer(3, ends(z(3, 5), z(1, 20)))}
	foreign := []PeerHealth{peer(2, other), peer(3, other)}
	idLost := func(l *LocalData) { l.IdentityLost = true }
	needsOperator := func(l *LocalData) { l.NeedsOperator = true }
	recovers := func(last wire.Zxid) func(*LocalData) { return func(l *LocalData) { l.RecoverableZxid = last } }
	discarded := func(p *PeerHealth) {
		p.LastZxidPerEpoch = []wire.Zxid{z(3, 5)}
		p.History = tenure(7).AppendAfter(z(2, 4), peermsg.LeaderTenure{First: 3, Number: 8})
	}
	anonymous := func(p *PeerHealth) { p.ClusterID = "" }
	type outcome struct {
		action    Action
		obstacle  Obstacle
		redundant bool
	}
	copies, copiesAndKeeps, rebuilds := outcome{CopyFromPeers, None, true}, outcome{CopyFromPeers, None, false}, outcome{Rebuild, None, false}
	waits := func(o Obstacle) outcome { return outcome{Wait, o, false} }
	for name, c := range map[string]struct {
		local   LocalData
		peers   []PeerHealth
		request Request
		want    outcome
	}{
		"both peers serve":                {local(), both, Automatic, copies},
		"nobody answers":                  {local(), nil, Automatic, waits(NoQuorum)},
		"nobody answers an operator":      {local(), nil, Manual, waits(NoQuorum)},
		"one peer at two addresses":       {local(), []PeerHealth{peer(2), peer(2)}, Automatic, waits(NoQuorum)},
		"its own answer":                  {local(), []PeerHealth{peer(1), peer(2)}, Automatic, waits(NoQuorum)},
		"an observer":                     {local(), []PeerHealth{peer(2), peer(4)}, Automatic, waits(NoQuorum)},
		"a peer that is not synchronized": {local(), []PeerHealth{peer(2), peer(3, idle)}, AcceptDataLoss, waits(PeersNotReady)},
		"a serving peer with damage":      {local(), []PeerHealth{peer(2), peer(3, func(p *PeerHealth) { p.Damaged = true })}, Manual, waits(PeersNotReady)},
		"a later, larger configuration":   {local(), []PeerHealth{peer(2), peer(3, grown)}, Automatic, waits(NoQuorum)},
		"another cluster":                 {local(), []PeerHealth{peer(2, other), peer(3, other)}, Manual, waits(OtherCluster)},
		"an unknown cluster":              {local(unknown), both, Automatic, waits(UnknownCluster)},
		"an unknown cluster, confirmed":   {local(unknown), both, Manual, copiesAndKeeps},
		"an empty log fits any cluster":   {local(unknown, func(l *LocalData) { l.Empty = true }), both, Automatic, copies},
		"peers that were rolled back":     {local(), rolledBack, Manual, waits(PeersLackWrites)},
		"rolled back, and loss accepted":  {local(), rolledBack, AcceptDataLoss, rebuilds},
		"equal zxids of another leader":   {local(), []PeerHealth{peer(2, ledBy(8)), peer(3, ledBy(8))}, Automatic, waits(PeersLackWrites)},
		"equal zxids of the same leader":  {local(), []PeerHealth{peer(2, ledBy(7)), peer(3, ledBy(7))}, Automatic, copies},
		"a last record that peers lack":   {local(func(l *LocalData) { l.LastZxid++ }), both, Automatic, copiesAndKeeps},
		"peers with trimmed logs":         {local(), []PeerHealth{peer(2, ends(z(7, 1))), peer(3, ends(z(7, 1)))}, Automatic, copies},
		"every write can be read":         {local(lossless), nil, Automatic, outcome{Rebuild, None, true}},
		"readable, but the id is lost":    {local(lossless, func(l *LocalData) { l.IdentityLost = true }), both, Manual, copies},
		"another one can recover more":    {local(), []PeerHealth{peer(2, damaged(z(2, 8))), peer(3, idle, ends(z(2, 7)))}, AcceptDataLoss, waits(NoQuorum)},
		"this one can recover the most":   {local(), []PeerHealth{peer(2, damaged(z(2, 5))), peer(3, damaged(0))}, AcceptDataLoss, rebuilds},
		"an intact one has as much":       {local(), []PeerHealth{peer(2, damaged(z(3, 5))), peer(3, idle)}, AcceptDataLoss, rebuilds},
		"one without an id recovers more": {local(), []PeerHealth{peer(2, damaged(z(2, 8)), anonymous)}, AcceptDataLoss, waits(NoQuorum)},
		"unknown, and one recovers more":  {local(unknown), []PeerHealth{peer(2, damaged(z(2, 8)))}, AcceptDataLoss, waits(NoQuorum)},
		"only a peer knows the voters":    {LocalData{IdentityLost: true}, []PeerHealth{peer(2, damaged(z(2, 8)))}, AcceptDataLoss, waits(NoQuorum)},
		"a rebuild needs an operator":     {local(lossless, needsOperator), nil, Automatic, waits(NoQuorum)},
		"an operator asks for it":         {local(lossless, needsOperator), nil, Manual, rebuilds},
		"discarded by a later leader":     {local(), []PeerHealth{peer(2, discarded), peer(3, discarded)}, Automatic, waits(PeersLackWrites)},
		"rolled back, nothing to save":    {local(recovers(z(2, 4))), rolledBack, AcceptDataLoss, copiesAndKeeps},
		"rolled back, and the id is lost": {local(idLost), rolledBack, AcceptDataLoss, copiesAndKeeps},
		"another cluster, empty log":      {local(func(l *LocalData) { l.Empty = true }), foreign, Automatic, copies},
		"another cluster, loss accepted":  {local(), foreign, AcceptDataLoss, rebuilds},
		"another cluster, unreadable":     {local(recovers(0)), foreign, AcceptDataLoss, copiesAndKeeps},
		"another cluster, id lost":        {local(idLost), foreign, AcceptDataLoss, copiesAndKeeps},
		"alone, unreadable":               {local(recovers(0)), nil, AcceptDataLoss, rebuilds},
		"alone, id lost":                  {local(idLost), nil, AcceptDataLoss, rebuilds},
		"alone, unreadable and id lost":   {local(recovers(0), idLost), nil, AcceptDataLoss, copiesAndKeeps},
		"an intact one has the most":      {local(), []PeerHealth{peer(2, damaged(z(2, 8))), peer(3, idle)}, AcceptDataLoss, rebuilds},
	} {
		d := Decide(c.local, c.peers, c.request)
		if got := (outcome{d.Action, d.Obstacle, d.Redundant}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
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
		"first repair":         {hours(), Allowed},
		"third in a day":       {hours(30, 2, 1), Allowed},
		"fourth in a day":      {hours(23, 2, 1), TooManyRepairs},
		"standalone":           {Policy{Enabled: true}, NoPeers},
		"standalone, readable": {Policy{Enabled: true, CanRebuild: true}, Allowed},
		"standalone, trusted":  {Policy{Enabled: true, CanRebuild: true, TrustEmptyServers: true}, Allowed},
		"disabled":             {Policy{HasPeers: true}, Disabled},
		"empty logs trusted":   {Policy{Enabled: true, HasPeers: true, TrustEmptyServers: true}, TrustEmptyServersSet},
	} {
		if got := c.policy.RefusalReason(); got != c.want {
			t.Errorf("%s: refusal = %d, want %d", name, got, c.want)
		}
	}
}

func TestDecide_TellsTheOperatorWhereTheLeastIsLost(t *testing.T) {
	five := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}
	peers := []PeerHealth{
		{peermsg.Health{Server: 2, Damaged: true, RecoverableZxid: new(wire.Zxid(6))}, five},
		{peermsg.Health{Server: 3, LogIntact: true, LastZxidPerEpoch: []wire.Zxid{8}}, five},
		{peermsg.Health{Server: 4, LogLost: true}, five},
	}
	for _, c := range []struct {
		recoverable wire.Zxid
		next, best  wire.ServerID
	}{{5, 2, 3}, {6, 1, 3}, {8, 1, 3}, {9, 1, 1}} {
		d := Decide(LocalData{Self: 1, Config: five, LastZxid: 10, RecoverableZxid: c.recoverable}, peers, Manual)
		want := Survey{{1, Damaged, c.recoverable}, {2, Damaged, 6}, {3, Intact, 8}, {4, Empty, 0}, {5, Unreachable, 0}}
		if !slices.Equal(d.Survey, want) || d.Next != c.next || d.Survey.Best().Server != c.best {
			t.Errorf("got %+v with the best data on %d, want %v and %+v", d, d.Survey.Best().Server, want, c)
		}
	}
	if d := Decide(LocalData{Self: 1}, nil, Manual); d.Next != 1 || d.Survey.Best().Server != 1 {
		t.Errorf("a standalone server: got %+v, want it to name itself", d)
	}
}
