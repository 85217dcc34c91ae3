package node

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// The tests in this file guard the decisions that fence a server, discard its data, or let it lead.

func TestCompareLineage_FencesNoBystander(t *testing.T) {
	type change = func(*peermsg.SplitBrainInfo)
	foreign := func(l *peermsg.SplitBrainInfo) { l.ClusterID = "new" }
	empty := func(l *peermsg.SplitBrainInfo) { l.Znodes = 0 }
	serving := func(l *peermsg.SplitBrainInfo) { l.Serving = true }
	idle := func(l *peermsg.SplitBrainInfo) { l.Serving = false }
	seeded := func(l *peermsg.SplitBrainInfo) { l.Seeds = []string{"b"} }
	fenced := func(l *peermsg.SplitBrainInfo) { l.Serving, l.Fenced = false, true }
	unlisting := func(l *peermsg.SplitBrainInfo) { l.Members = []string{"b", "c", "d"} }
	soleVoter := func(l *peermsg.SplitBrainInfo) { l.IsSoleVoter = true }
	wroteOn := func(l *peermsg.SplitBrainInfo) {
		l.EpochHistory = l.EpochHistory.AppendAfter(l.LastZxid, peermsg.LeaderTenure{First: 2, Number: 22})
		l.AppliedZxid, l.LastZxid = z(2, 9), z(2, 9)
	}
	unused := with(snapshotLineage(), foreign, empty)
	unusedGroup := with(unused, serving, seeded, func(l *peermsg.SplitBrainInfo) { l.IsSoleVoter = false })
	inUse := with(snapshotLineage(), foreign, serving, seeded)
	stale := with(snapshotLineage(), serving, wroteOn)
	// Each server yields to grownLineage, until one fact changes on either side.
	for name, c := range map[string]struct {
		server       peermsg.SplitBrainInfo
		own, ofGroup []change
	}{
		"an unused server was restored":       {unused, []change{func(l *peermsg.SplitBrainInfo) { l.Restored = true }}, nil},
		"the group has no cluster id":         {unused, nil, []change{func(l *peermsg.SplitBrainInfo) { l.ClusterID = "" }}},
		"the group is fenced":                 {unused, nil, []change{fenced}},
		"the group is unused and idle":        {unused, nil, []change{empty, idle}},
		"neither knows the other":             {unused, nil, []change{unlisting}},
		"two unused ensembles":                {unusedGroup, nil, []change{empty}},
		"an unused ensemble meets an idle":    {unusedGroup, nil, []change{idle}},
		"a used server meets an unused group": {inUse, nil, []change{empty}},
		"a used server meets an idle group":   {inUse, nil, []change{idle}},
		"a used server is not listed":         {inUse, nil, []change{unlisting}},
		"two sole voters":                     {inUse, nil, []change{soleVoter}},
		"a stale server is already fenced":    {stale, []change{fenced}, nil},
		"a stale server is not listed":        {stale, nil, []change{unlisting}},
		"the group has not reconfigured":      {stale, nil, []change{func(l *peermsg.SplitBrainInfo) { l.ConfigVersion = 0 }}},
	} {
		if got := CompareLineage(c.server, grownLineage()); got != MustYield {
			t.Errorf("%s: the verdict before the change is %d, want MustYield", name, got)
		}
		if CompareLineage(with(c.server, c.own...), with(grownLineage(), c.ofGroup...)) == MustYield {
			t.Errorf("%s: the server fences itself", name)
		}
	}
	for name, c := range map[string]struct{ server, group peermsg.SplitBrainInfo }{
		"a group that does not list it, at its seed": {with(unused, seeded), with(grownLineage(), unlisting)},
		"an unused group that outnumbers it":         {unused, with(grownLineage(), empty)},
	} {
		if got := CompareLineage(c.server, c.group); got != MustYield {
			t.Errorf("an unused server meets %s: verdict = %d, want MustYield", name, got)
		}
	}
}

func TestCompareLineage_ReportsTwoEnsemblesOnlyIfOneAcceptsWrites(t *testing.T) {
	idle := func(l *peermsg.SplitBrainInfo) { l.Serving = false }
	fenced := func(l *peermsg.SplitBrainInfo) { l.Serving, l.Fenced = false, true }
	provisional := func(l *peermsg.SplitBrainInfo) { l.ClusterID = "" }
	unlisting := func(l *peermsg.SplitBrainInfo) { l.Members = []string{"c", "d", "e"} }
	a := grownLineage()
	b := with(a, func(l *peermsg.SplitBrainInfo) { l.ClusterID, l.Address = "other", "c" })
	for name, c := range map[string]struct {
		a, b peermsg.SplitBrainInfo
		want LineageVerdict
	}{
		"both serve":                          {a, b, SplitBrain},
		"one is fenced":                       {with(a, idle), with(b, fenced), SplitBrain},
		"both are fenced":                     {with(a, fenced), with(b, fenced), Compatible},
		"one serves, and they list each":      {a, with(b, idle), Compatible},
		"one serves, and is not listed":       {a, with(b, idle, unlisting), SplitBrain},
		"neither serves":                      {with(a, idle), with(b, idle, unlisting), Compatible},
		"one has no final cluster id":         {a, with(b, provisional, unlisting), Compatible},
		"one is a static ensemble of one":     {a, with(b, provisional, func(l *peermsg.SplitBrainInfo) { l.Members = []string{"c"} }), SplitBrain},
		"a static ensemble of one is unbegun": {a, with(b, provisional, idle, func(l *peermsg.SplitBrainInfo) { l.Members = []string{"c"} }), Compatible},
	} {
		if x, y := CompareLineage(c.a, c.b), CompareLineage(c.b, c.a); x != c.want || y != c.want {
			t.Errorf("%s: verdicts = %d and %d, want %d", name, x, y, c.want)
		}
	}
}

func TestStoredLog_OnlyAWholeStandaloneHistoryMayBeDiscarded(t *testing.T) {
	if !(StoredLog{LogIntact: true}).IsCompleteStandaloneLog() {
		t.Error("the log of a new standalone server is not complete")
	}
	for name, change := range map[string]func(*StoredLog){
		"a member's":     func(l *StoredLog) { l.ClusterID = "e" },
		"a reconfigured": func(l *StoredLog) { l.QuorumRules = slices.Grow(l.QuorumRules, 1)[:1] },
		"a voter's":      func(l *StoredLog) { l.AcceptedEpoch = 1 },
		"a trimmed":      func(l *StoredLog) { l.TrimmedZxid = 1 },
		"a damaged":      func(l *StoredLog) { l.LogIntact = false },
		"an imported":    func(l *StoredLog) { l.Imported = true },
	} {
		l := StoredLog{LogIntact: true}
		if change(&l); l.IsCompleteStandaloneLog() {
			t.Errorf("%s log counts as the whole history of a standalone server", name)
		}
	}
}

func TestElection_AServerThatMustJoinCannotBootstrap(t *testing.T) {
	for name, c := range map[string]struct {
		options                Options
		disk                   zab.DiskState
		ineligible, wasEmptied bool
	}{
		"a new server":              {},
		"one that only joins":       {options: Options{JoinOnly: true}, ineligible: true},
		"one that a repair emptied": {options: Options{WasEmptied: true}, ineligible: true, wasEmptied: true},
		"once it has records":       {options: Options{WasEmptied: true}, disk: zab.DiskState{LastZxid: 1}},
		"once it has joined":        {options: Options{WasEmptied: true}, disk: zab.DiskState{LogIntact: true}},
	} {
		got := New(c.options).OnLogFlushed(c.disk)[0].(StartElection)
		if got.Ineligible != c.ineligible || got.WasEmptied != c.wasEmptied {
			t.Errorf("%s: %+v, want ineligible = %t and emptied = %t", name, got, c.ineligible, c.wasEmptied)
		}
	}
}

func TestElection_AWrongTreeIsRememberedUntilTheServerServes(t *testing.T) {
	s := start(t, 0)
	s.elect(other)
	s.RoleEnded(zab.RoleEnded{NeedSnapshot: true})
	s.elect(other)
	s.RoleEnded(zab.RoleEnded{})
	if !s.NeedSnapshot() {
		t.Error("a failed attempt to follow has made the wrong tree eligible")
	}
}

func TestElection_OnlyStandaloneDataAreReplacedUnverified(t *testing.T) {
	standalone := zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 5}
	for name, c := range map[string]struct {
		disk   zab.DiskState
		leader wire.ServerID
		want   bool
	}{
		"standalone data":    {standalone, other, true},
		"the leader's":       {standalone, self, false},
		"a member's":         {zab.DiskState{LogIntact: true, LastZxid: z(1, 5)}, other, false},
		"imported data":      {zab.DiskState{LogIntact: true, LastZxid: 5, Imported: true}, other, false},
		"an empty log":       {zab.DiskState{LogIntact: true}, other, false},
		"an interrupted one": {zab.DiskState{LastZxid: 5}, other, false},
	} {
		s := start(t, 0)
		s.OnLogFlushed(c.disk)
		s.Elected(s.lastElectionID, c.leader)
		if s.NeedSnapshot() != c.want {
			t.Errorf("%s: needs a snapshot = %t, want %t", name, s.NeedSnapshot(), c.want)
		}
	}
}

// An old snapshot of a former sole voter could elect itself, and serve beside the ensemble that has grown from it.
func TestElection_ASupersededServerDoesNotLead(t *testing.T) {
	f := facts(self)
	f.StoredClusterID, f.LogIntact, f.CurrentEpoch, f.AppliedZxid, f.LastZxid = "e", true, 1, z(1, 20), z(1, 20)
	f.History = grownLineage().EpochHistory
	disk := func(last wire.Zxid) zab.DiskState {
		return zab.DiskState{LogIntact: true, ClusterID: "e", LastZxid: last, History: f.History}
	}
	started := func() server {
		s := start(t, 0)
		s.OnLogFlushed(disk(f.LastZxid))
		return s
	}

	s := started()
	s.does(s.OnPeerLineage(f, grownLineage(), true), ResignLeadership{}, FlushLog{})
	s.does(s.Elected(1, self))
	for last, ineligible := range []bool{true, false} {
		got := s.OnLogFlushed(disk(z(1, uint32(29+last))))[0].(StartElection)
		if got.Ineligible != ineligible {
			t.Errorf("with a log up to %v, and the new membership at %v: ineligible = %t", got.Disk.LastZxid, z(1, 30), got.Ineligible)
		}
	}

	s = started()
	s.Elected(1, self)
	s.does(s.OnPeerLineage(f, grownLineage(), true), ResignLeadership{}, StopRole{})
	s.does(s.OnRoleServing())

	s = started()
	s.Elected(1, other)
	s.does(s.OnPeerLineage(f, grownLineage(), true))
	s.does(s.OnRoleServing(), Serve{FirstOfLeadership: true})
}

func TestDuplicate_AnotherProcessIsNoProofByItself(t *testing.T) {
	idle := func(l *peermsg.SplitBrainInfo) { l.Serving = false }
	for name, events := range map[string]func(startedMember) []Effect{
		"the member that reports it does not serve": func(m startedMember) []Effect {
			m.answer("b", with(grownLineage(), linkedToTwin, idle))
			return m.answer("twin", twinLineage())
		},
		"a third process answers": func(m startedMember) []Effect {
			m.answer("b", with(grownLineage(), linkedToTwin))
			return m.answer("twin", with(twinLineage(), func(l *peermsg.SplitBrainInfo) { l.ProcessID++ }))
		},
		"it has fenced itself": func(m startedMember) []Effect {
			return m.answer("committed", with(twinLineage(), func(l *peermsg.SplitBrainInfo) { l.Fenced = true }))
		},
		"it is at another address": func(m startedMember) []Effect { return m.answer("twin", twinLineage()) },
		"this server serves": func(m startedMember) []Effect {
			m.answer("b", with(grownLineage(), linkedToTwin))
			m.OnRoleServing()
			return m.answer("twin", twinLineage())
		},
		"this server has served": func(m startedMember) []Effect {
			m.OnRoleServing()
			m.RoleEnded(zab.RoleEnded{})
			return m.answer("committed", twinLineage())
		},
	} {
		m := startMember(true)
		if events(m); m.Status().Lineage(m.state).Fenced {
			t.Errorf("%s, but this server has fenced itself", name)
		}
	}
}

func TestDuplicate_ALinkToThisProcessDoesNotCostItsVote(t *testing.T) {
	for name, linked := range map[string]map[wire.ServerID]peermsg.LinkedProcess{"no link": nil, "this process": {self: {ProcessID: ownProcess}}} {
		m := startMember(false)
		m.Tick(m.state)
		m.answer("b", with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.LinkedProcesses = linked }))
		if !m.votes() {
			t.Errorf("a member reports %s, and the server withholds its vote", name)
		}
	}
}

func TestStart_OnlyAUsedSoleVoterOfADynamicEnsembleWaitsForProbes(t *testing.T) {
	for name, c := range map[string]struct {
		reconfig, intact bool
		version          wire.Zxid
		voters           []wire.ServerID
		want             bool
	}{
		"with reconfig":        {true, true, 0, []wire.ServerID{self}, true},
		"after a reconfig":     {false, true, 5, []wire.ServerID{self}, true},
		"a static ensemble":    {false, true, 0, []wire.ServerID{self}, false},
		"a new disk":           {true, false, 0, []wire.ServerID{self}, false},
		"one of several votes": {true, true, 0, []wire.ServerID{1, 2, self}, false},
	} {
		f := facts(c.voters...)
		f.LogIntact, f.ConfigVersion = c.intact, c.version
		m := New(Options{Self: self, Reconfig: c.reconfig, ProbeInterval: time.Second})
		m.Start(f)
		if got := m.OnLogFlushed(whole)[0].(StartElection).Ineligible; got != c.want {
			t.Errorf("%s: waits = %t, want %t", name, got, c.want)
		}
	}
}

func TestProbe_AnUntrustedPeerCannotMakeTheServerDial(t *testing.T) {
	for _, trusted := range []bool{true, false} {
		m := startMember(false)
		m.OnRoleServing()
		m.OnPeerLineage(m.state, with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.ClusterID, l.Members = "other", []string{"x", "y"} }), trusted)
		if dials := slices.Contains(m.Tick(m.state), Effect(Probe{"x"})); dials != trusted {
			t.Errorf("trusted = %t: the server dials the peer's members = %t", trusted, dials)
		}
	}
}
