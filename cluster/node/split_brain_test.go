package node

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

var z = wire.MakeZxid

// grownLineage describes server 2 of an ensemble that grew from server 1 alone, at zxid (1, 30).
func grownLineage() peermsg.SplitBrainInfo {
	return peermsg.SplitBrainInfo{Server: 2, Address: "b", ClusterID: "e", AppliedZxid: z(1, 50), LastZxid: z(1, 50),
		EpochHistory: peermsg.EpochHistory{}.AppendAfter(0, peermsg.LeaderTenure{First: 1, Number: 11}),
		Znodes:       5, ConfigVersion: z(1, 30), Voters: 3, Members: []string{"a", "b", "c"}, ConnectedMembers: []string{"b", "c"}, Serving: true,
		CommittedAddresses: map[wire.ServerID]string{1: "a", 2: "b", 3: "c"}}
}

// snapshotLineage describes server 1 after a restore from a volume snapshot taken at zxid (1, 20).
func snapshotLineage() peermsg.SplitBrainInfo {
	l := grownLineage()
	l.Server, l.Address, l.AppliedZxid, l.LastZxid, l.ConfigVersion, l.Voters = 1, "a", z(1, 20), z(1, 20), 0, 1
	l.Members, l.ConnectedMembers, l.Serving, l.IsSoleVoter = []string{"a"}, []string{"a"}, false, true
	return l
}

func with(l peermsg.SplitBrainInfo, changes ...func(*peermsg.SplitBrainInfo)) peermsg.SplitBrainInfo {
	for _, change := range changes {
		change(&l)
	}
	return l
}

func TestCompareLineage_OnlyUnusedServersAndStaleSoleVotersYield(t *testing.T) {
	serve := func(l *peermsg.SplitBrainInfo) {
		l.EpochHistory, l.Serving, l.Leading = l.EpochHistory.AppendAfter(l.LastZxid, peermsg.LeaderTenure{First: 2, Number: 22}), true, true
	}
	write := func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(2, 9), z(2, 9) }
	reconfigure := func(l *peermsg.SplitBrainInfo) { l.ConfigVersion, l.Voters, l.IsSoleVoter = z(2, 3), 5, false }
	idle := func(l *peermsg.SplitBrainInfo) { l.Serving = false }
	fence := func(l *peermsg.SplitBrainInfo) { l.Serving, l.Fenced = false, true }
	foreign := func(l *peermsg.SplitBrainInfo) { l.ClusterID = "new" }
	empty := func(l *peermsg.SplitBrainInfo) { l.Znodes = 0 }
	elsewhere := func(l *peermsg.SplitBrainInfo) {
		l.ClusterID, l.Address, l.Members, l.ConnectedMembers, l.Voters = "other", "x", []string{"x", "y"}, []string{"x", "y"}, 7
	}
	listing := func(address string) func(*peermsg.SplitBrainInfo) {
		return func(l *peermsg.SplitBrainInfo) { l.Members = append(slices.Clone(l.Members), address) }
	}
	emptiedByClients := func(l *peermsg.SplitBrainInfo) { l.Znodes, l.HasClientWrites = 0, true }
	restored := func(l *peermsg.SplitBrainInfo) { l.Restored = true }
	clonedAndMoved := func(l *peermsg.SplitBrainInfo) {
		l.Address, l.Members, l.ConnectedMembers, l.ConfigVersion = "x", []string{"x", "y", "b"}, []string{"x", "y"}, z(2, 3)
	}
	seeds := func(address string) func(*peermsg.SplitBrainInfo) {
		return func(l *peermsg.SplitBrainInfo) { l.Seeds = []string{address} }
	}
	standalone := func(first, last uint64) peermsg.SplitBrainInfo {
		return peermsg.SplitBrainInfo{StandaloneLog: peermsg.LogFingerprint{Zxid: 3, FirstRecordHash: first, LastRecordHash: last}}
	}
	e, s := grownLineage(), snapshotLineage()
	for name, c := range map[string]struct {
		a, b         peermsg.SplitBrainInfo
		wantA, wantB LineageVerdict
	}{
		"two members":                      {e, e, Compatible, Compatible},
		"an old snapshot":                  {s, e, ConfigSuperseded, Compatible},
		"that leads":                       {with(s, serve), e, ConfigSuperseded, Compatible},
		"and has taken writes":             {with(s, serve, write), e, MustYield, SplitBrain},
		"and has grown larger":             {with(s, serve, write, reconfigure), e, SplitBrain, SplitBrain},
		"while the ensemble has no quorum": {with(s, serve, write), with(e, idle), SplitBrain, SplitBrain},
		"or is fenced":                     {with(s, serve, write), with(e, fence), SplitBrain, SplitBrain},
		"a sole voter meets old copies of the members that have left": {
			with(s, serve, write, func(l *peermsg.SplitBrainInfo) { l.ConfigVersion = z(2, 3) }), e, SplitBrain, SplitBrain},
		"an unused server yields to the last copy":     {with(s, foreign, empty), with(e, idle), MustYield, SplitBrain},
		"a server is in use although no znode is left": {with(s, serve, foreign, emptiedByClients), e, SplitBrain, SplitBrain},
		"an unused ensemble lists another":             {with(e, elsewhere, empty, listing("b")), e, MustYield, SplitBrain},
		"an unused ensemble is listed by another":      {with(e, empty), with(e, elsewhere, listing("b")), SplitBrain, SplitBrain},
		"a larger ensemble lists a member's address":   {e, with(e, elsewhere, listing("b")), SplitBrain, SplitBrain},
		"an ensemble lists a sole voter's address":     {with(s, serve, write, foreign), e, SplitBrain, SplitBrain},
		"whose seeds lead to it":                       {with(s, serve, write, foreign, seeds("b")), e, MustYield, SplitBrain},
		"but which was restored":                       {with(s, serve, write, foreign, seeds("b"), restored), e, SplitBrain, SplitBrain},
		"a clone of an idle sole voter": {with(s, serve, write),
			with(s, func(l *peermsg.SplitBrainInfo) { l.Serving = true }), SplitBrain, SplitBrain},
		"clones of an idle ensemble have recorded their addresses": {e, with(e, serve, write, clonedAndMoved), Compatible, Compatible},
		"clones meet their original during its election": {
			with(e, idle, func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(1, 60), z(1, 60) }),
			with(e, serve, write, clonedAndMoved), SplitBrain, Compatible},
		"a duplicate": {with(e, fence, func(l *peermsg.SplitBrainInfo) { l.Duplicate = true }), e, DuplicateProcess, DuplicateProcess},
		"a leader whose disk lags": {with(e, func(l *peermsg.SplitBrainInfo) {
			l.Leading, l.AppliedZxid, l.LastZxid, l.ConfigVersion = true, z(1, 29), z(1, 29), 0
		}), e, Compatible, Compatible},
		"copies of standalone data":      {standalone(1, 2), standalone(1, 2), Compatible, Compatible},
		"other standalone data":          {standalone(1, 2), standalone(3, 0), StandaloneDataMismatch, StandaloneDataMismatch},
		"copies that went on separately": {standalone(1, 2), standalone(1, 3), StandaloneDataMismatch, StandaloneDataMismatch},
	} {
		if a, b := CompareLineage(c.a, c.b), CompareLineage(c.b, c.a); a != c.wantA || b != c.wantB {
			t.Errorf("%s: verdicts = %d and %d, want %d and %d", name, a, b, c.wantA, c.wantB)
		}
	}
}

func facts(voters ...wire.ServerID) LocalState {
	return LocalState{Config: quorum.Config{Voters: voters}, Addresses: map[wire.ServerID]string{self: "self", 1: "a", 2: "b"}}
}

func TestSoleVoter_ProbesForAnEnsembleBeforeLeading(t *testing.T) {
	s, f := server{New(Options{Self: self, ProbeInterval: time.Second, Reconfig: true}), t}, facts(self)
	f.LogIntact = true
	s.does(s.Start(f), FlushLog{}, NextTick{time.Second})
	s.does(s.OnLogFlushed(whole), StartElection{ElectionID: 1, Disk: whole, Ineligible: true})
	s.Tick(f)
	s.does(s.Tick(f), NextTick{time.Second})
	s.does(s.Tick(f), FlushLog{}, NextTick{time.Second})
	s.does(s.OnLogFlushed(whole), StartElection{ElectionID: 2, Disk: whole})
}

func TestProbe_TargetsOnlyDisconnectedMembersWithOneProbeInFlight(t *testing.T) {
	s, f := server{New(Options{Self: self, ProbeInterval: time.Second}), t}, facts(1, 2, self)
	s.PeerConnected(1, 0, false)
	s.does(s.Start(f), FlushLog{}, Probe{"b"}, NextTick{time.Second})
	s.does(s.Tick(f), NextTick{time.Second})
	s.OnProbeResult(f, "b", nil)
	s.does(s.Tick(f), Probe{"b"}, NextTick{time.Second})
}

func TestProbe_DiscoversAtEveryTickWhileAMemberIsMissing(t *testing.T) {
	s, f := server{New(Options{Self: self, ProbeInterval: time.Second, SelfManaged: true}), t}, facts(1, self)
	s.PeerConnected(1, 0, false)
	s.does(s.Start(f), FlushLog{}, Discover{}, NextTick{time.Second})
	s.OnSeedsResolved(f, nil)
	s.does(s.Tick(f), NextTick{time.Second})
	s.PeerDisconnected(1)
	s.does(s.Tick(f), Probe{"a"}, Discover{}, NextTick{time.Second})
	s.does(s.Tick(f), NextTick{time.Second}) // no new probe or lookup starts while the previous ones are in flight
}

func TestProbe_RepeatsAtEveryTickOnlyForSeedsWithoutAMember(t *testing.T) {
	s, f := server{New(Options{Self: self, ProcessID: 7, ProbeInterval: time.Second, SelfManaged: true}), t}, facts(1, self)
	s.PeerConnected(1, 0, false)
	s.Start(f)
	s.does(s.OnSeedsResolved(f, []string{"a", "alias", "own alias", "vacant"}), Probe{"alias"}, Probe{"own alias"}, Probe{"vacant"})
	s.OnProbeResult(f, "alias", &peermsg.SplitBrainInfo{Server: 1, Address: "a"})
	s.does(s.OnProbeResult(f, "own alias", &peermsg.SplitBrainInfo{ProcessID: 7}))
	s.OnProbeResult(f, "vacant", nil)
	s.does(s.Tick(f), Probe{"vacant"}, NextTick{time.Second})
}
