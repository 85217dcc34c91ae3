package node

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const ownProcess, otherProcess = 100, 200

// startedMember is a member of three voters that has just started, and flushed its log.
type startedMember struct {
	*Machine
	state LocalState
}

func startMember(selfManaged bool) startedMember {
	f := facts(1, 2, self)
	f.StoredClusterID, f.LogIntact, f.CurrentEpoch, f.AppliedZxid, f.LastZxid = "e", true, 1, z(1, 50), z(1, 50)
	f.History = grownLineage().EpochHistory
	if selfManaged {
		f.CommittedAddresses = map[wire.ServerID]string{self: "committed", 1: "a", 2: "b"}
	}
	m := startedMember{New(Options{Self: self, ProcessID: ownProcess, ProbeInterval: time.Second, SelfManaged: selfManaged}), f}
	m.Start(f)
	return m
}

func (m startedMember) votes() bool {
	return has[StartElection](m.OnLogFlushed(zab.DiskState{LastZxid: z(1, 50), LogIntact: true}))
}

func (m startedMember) answer(address string, peer peermsg.SplitBrainInfo) []Effect {
	return m.OnProbeResult(m.state, address, &peer)
}

func has[E Effect](effects []Effect) bool {
	return slices.ContainsFunc(effects, func(e Effect) bool { _, is := e.(E); return is })
}

// twinLineage describes another process with this server's id.
func twinLineage() peermsg.SplitBrainInfo {
	return with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.Server, l.ProcessID = self, otherProcess })
}

func linkedToTwin(l *peermsg.SplitBrainInfo) {
	l.LinkedProcesses = map[wire.ServerID]peermsg.LinkedProcess{self: {ProcessID: otherProcess, Address: "twin"}}
}

func TestFirstVote_WaitsForTheRunningVoters(t *testing.T) {
	for name, endWait := range map[string]func(startedMember) []Effect{
		"one is linked, and the other is down": func(m startedMember) []Effect {
			m.PeerConnected(1, 1, false)
			return m.OnProbeResult(m.state, "b", nil)
		},
		"the leader is linked": func(m startedMember) []Effect { return m.PeerConnected(1, 1, true) },
		"the time is up":       func(m startedMember) []Effect { return m.Tick(m.state) },
	} {
		m := startMember(false)
		if m.votes() {
			t.Fatal("the server votes before it has heard from any member")
		}
		if effects := endWait(m); !has[FlushLog](effects) || !m.votes() {
			t.Errorf("%s: effects = %v, want the server to enter the election", name, effects)
		}
	}
}

func TestDuplicate_YieldsToTheProcessAtItsCommittedAddress(t *testing.T) {
	m := startMember(true)
	m.votes()
	if effects := m.answer("committed", twinLineage()); !has[ReportFenced](effects) || !has[DropLinks](effects) || m.votes() {
		t.Errorf("effects = %v, want the copy to be fenced and unlinked", effects)
	}
}

func TestDuplicate_CopyWithoutAFinalClusterIDYieldsOnlyToItsOwnEnsemble(t *testing.T) {
	for name, c := range map[string]struct {
		storedID, twinsID     string
		restored, listsOthers bool
		yields                bool
	}{
		"before the first write":           {storedID: "e", twinsID: "e", listsOthers: true, yields: true},
		"before the first leader":          {twinsID: "e", yields: true},
		"the first leader has failed":      {storedID: "abandoned", twinsID: "e", yields: true},
		"after a restore":                  {restored: true, twinsID: "zookeeper-e", yields: true},
		"the original has no write either": {restored: true, yields: true},
		"another ensemble has the address": {twinsID: "other", listsOthers: true},
		"a restore replaces the twin":      {restored: true, twinsID: "e"},
	} {
		m := startMember(true)
		m.state.AppliedZxid = 0
		m.state.LastZxid = 0
		m.state.StoredClusterID = c.storedID
		m.state.Imported = c.restored
		twin := twinLineage()
		twin.ClusterID = c.twinsID
		twin.CommittedAddresses = m.state.CommittedAddresses
		if c.listsOthers {
			twin.CommittedAddresses = map[wire.ServerID]string{self: "committed", 1: "x", 2: "y"}
		}
		if got := has[ReportFenced](m.answer("committed", twin)); got != c.yields {
			t.Errorf("%s: fenced = %t, want %t", name, got, c.yields)
		}
	}
}

func TestDuplicate_MovedMemberDoesNotYieldToAnOldCopy(t *testing.T) {
	m := startMember(true)
	old := with(twinLineage(), func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(1, 40), z(1, 40) })
	if effects := m.answer("committed", old); has[ReportFenced](effects) {
		t.Errorf("effects = %v, want no fence: the other process lacks committed records", effects)
	}
}

func TestDuplicate_WithholdsItsVoteWhileAMemberIsLinkedToAnotherProcess(t *testing.T) {
	m := startMember(false)
	m.Tick(m.state)
	m.votes()
	if effects := m.answer("b", with(grownLineage(), linkedToTwin)); !has[ResignLeadership](effects) || m.votes() {
		t.Fatalf("effects = %v, want the server to leave the election", effects)
	}
	if !slices.Contains(m.Tick(m.state), Effect(Probe{"twin"})) {
		t.Error("the other process is not probed")
	}
	// The other process was this server's predecessor, which is dead.
	m.OnProbeResult(m.state, "twin", nil)
	if effects := m.PeerConnected(2, 2, true); !has[FlushLog](effects) || !m.votes() {
		t.Errorf("effects = %v, want the server to enter the election", effects)
	}
}

func TestDuplicate_IsFencedOnceTheOtherProcessAnswers(t *testing.T) {
	m := startMember(false)
	m.answer("b", with(grownLineage(), linkedToTwin))
	if effects := m.answer("twin", twinLineage()); !has[ReportFenced](effects) {
		t.Errorf("effects = %v, want a fence", effects)
	}
}

func TestDuplicate_OtherEnsemblesAndClonesCannotSilenceAMember(t *testing.T) {
	for name, change := range map[string]func(*peermsg.SplitBrainInfo){
		"another ensemble":                 func(l *peermsg.SplitBrainInfo) { l.ClusterID = "other" },
		"clones of older disks":            func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(1, 40), z(1, 40) },
		"another member than the one here": func(l *peermsg.SplitBrainInfo) { l.Server = 1 },
	} {
		m := startMember(false)
		m.Tick(m.state)
		m.answer("b", with(grownLineage(), linkedToTwin, change))
		if effects := m.answer("twin", with(twinLineage(), change)); has[ReportFenced](effects) || !m.votes() {
			t.Errorf("%s: effects = %v, want the server to vote", name, effects)
		}
	}
}

func TestDuplicate_OldCopyDoesNotTakeThePlaceOfARestartingMember(t *testing.T) {
	m := startMember(true)
	m.serving = true
	m.PeerConnected(2, otherProcess, false)
	m.OnLinkLineage(m.state, 2, grownLineage())
	m.PeerShutDown(2)
	verdict := func(address string, last wire.Zxid) LineageVerdict {
		peer := with(grownLineage(), func(l *peermsg.SplitBrainInfo) {
			l.Address, l.AppliedZxid, l.LastZxid, l.ConfigVersion, l.Serving = address, last, last, 0, false
			if last == 0 {
				l.ClusterID = ""
			}
		})
		return CompareLineage(m.Status().Lineage(m.state), peer)
	}
	if got := verdict("elsewhere", z(1, 40)); got != DuplicateProcess {
		t.Errorf("an old copy at another address: verdict = %d, want DuplicateProcess", got)
	}
	if got := verdict("elsewhere", 0); got != DuplicateProcess {
		t.Errorf("a copy from before the first write: verdict = %d, want DuplicateProcess", got)
	}
	if moved, rolledBack := verdict("elsewhere", z(1, 50)), verdict("b", z(1, 40)); moved != Compatible || rolledBack != Compatible {
		t.Errorf("verdicts = %d for the moved member and %d for the member at its address, want Compatible", moved, rolledBack)
	}
	for range RestartGrace/time.Second + 1 {
		m.Tick(m.state)
	}
	if got := verdict("elsewhere", z(1, 40)); got != Compatible {
		t.Errorf("once the member has not returned: verdict = %d, want Compatible", got)
	}
}

func TestDuplicate_LaggingMemberMayMove(t *testing.T) {
	m := startMember(true)
	m.serving = true
	lagging := with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(1, 40), z(1, 35) })
	m.PeerConnected(2, otherProcess, false)
	m.OnLinkLineage(m.state, 2, lagging)
	for range 5 {
		m.Tick(m.state)
	}
	m.PeerShutDown(2)
	m.PeerDisconnected(2)
	moved := with(lagging, func(l *peermsg.SplitBrainInfo) { l.Address, l.AppliedZxid, l.Serving = "elsewhere", l.LastZxid, false })
	if got := CompareLineage(m.Status().Lineage(m.state), moved); got != Compatible {
		t.Errorf("verdict = %d, want Compatible: the member has all that it had", got)
	}
}

func TestIsOfOwnEnsemble_MissingIDsAndAddressesProveNothing(t *testing.T) {
	static := peermsg.SplitBrainInfo{Server: 1, CommittedAddresses: map[wire.ServerID]string{1: "", 2: ""}}
	if isOfOwnEnsemble(LocalState{}, static, static) {
		t.Error("two empty static servers count as one ensemble")
	}
	empty := peermsg.SplitBrainInfo{Server: 1, CommittedAddresses: map[wire.ServerID]string{1: "a", 2: "b"}}
	established := empty
	established.ClusterID = "e"
	if isOfOwnEnsemble(startMember(true).state, established, empty) {
		t.Error("a member with a cluster id believes a server without one")
	}
}

// Such servers must be reported as a split brain instead.
func TestIsOldCopy_ExcludesOtherEnsemblesAndServersThatAcceptWrites(t *testing.T) {
	member := peermsg.SplitBrainInfo{ClusterID: "e", RestartingMembers: map[wire.ServerID]wire.Zxid{2: z(1, 50)}}
	for _, peer := range []peermsg.SplitBrainInfo{
		{Server: 2, Address: "elsewhere", ClusterID: "other"},
		{Server: 2, Address: "elsewhere", ClusterID: "e", Serving: true},
	} {
		if isOldCopy(member, peer) {
			t.Errorf("%+v counts as an old copy", peer)
		}
	}
}

func TestFirstVote_WaitsOnlyForWhatCouldRevealACopy(t *testing.T) {
	for name, c := range map[string]struct {
		selfManaged bool
		events      func(startedMember)
		votes       bool
	}{
		"the other voter has not answered": {false, func(m startedMember) { m.OnProbeResult(m.state, "a", nil) }, false},
		"it has answered, but not linked":  {false, func(m startedMember) { m.answer("b", grownLineage()) }, false},
		"another member has its address": {false, func(m startedMember) {
			m.answer("b", with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.Server = 1 }))
		}, true},
		"its own address has not answered": {true, func(m startedMember) { m.PeerConnected(2, 2, true) }, false},
		"an old copy has answered there": {true, func(m startedMember) {
			m.PeerConnected(2, 2, true)
			m.answer("committed", with(twinLineage(), lags))
		}, true},
		"this process has answered there": {true, func(m startedMember) {
			m.PeerConnected(2, 2, true)
			m.answer("committed", with(twinLineage(), func(l *peermsg.SplitBrainInfo) { l.ProcessID = ownProcess }))
		}, true},
	} {
		m := startMember(c.selfManaged)
		m.PeerConnected(1, 1, false)
		if c.events(m); m.votes() != c.votes {
			t.Errorf("%s: want votes = %t", name, c.votes)
		}
	}
}

func lags(l *peermsg.SplitBrainInfo) {
	l.AppliedZxid = z(1, 40)
	l.LastZxid = z(1, 40)
}

func TestFirstVote_DoesNotWaitWithoutAVoteToShare(t *testing.T) {
	for _, f := range []LocalState{{}, {StoredClusterID: "e", Imported: true}} {
		f.Config = facts(1, 2, self).Config
		m := startedMember{New(Options{Self: self, ProcessID: ownProcess, ProbeInterval: time.Second}), f}
		if m.Start(f); !m.votes() {
			t.Errorf("%+v: the server withholds its vote", f)
		}
	}
}

func TestDuplicate_ProbesItsCommittedAddressAndThenItsOriginal(t *testing.T) {
	m := startMember(true)
	s := server{m.Machine, t}
	s.does(m.Tick(m.state), NextTick{time.Second})
	m.OnProbeResult(m.state, "committed", nil)
	s.does(m.Tick(m.state), Probe{"committed"}, NextTick{time.Second})
	effects := m.answer("committed", twinLineage())
	if got := effects[len(effects)-1].(ReportFenced).Peer.Address; got != "committed" {
		t.Errorf("the report names %q, want the address that has answered", got)
	}
	s.does(m.Tick(m.state), Probe{"committed"}, NextTick{time.Second})
	s.does(m.Tick(m.state), NextTick{time.Second})
}

func TestDuplicate_BelievesALaggingMemberButNoOtherHistory(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*peermsg.SplitBrainInfo)
		votes  bool
	}{
		"a lagging member":                     {lags, false},
		"a diverged member":                    {forked, true},
		"a new ensemble at the same addresses": {func(l *peermsg.SplitBrainInfo) { l.ClusterID = "" }, true},
	} {
		m := startMember(true)
		m.Tick(m.state)
		m.answer("b", with(grownLineage(), notServing, linkedToTwin, c.change))
		if m.votes() != c.votes {
			t.Errorf("%s reports another process: want votes = %t", name, c.votes)
		}
	}
}

func TestDuplicate_TwoNewStaticServersAreNotTakenForOneEnsemble(t *testing.T) {
	m := startedMember{New(Options{Self: self, ProcessID: ownProcess}), facts(1, 2, self)}
	m.answer("b", with(peermsg.SplitBrainInfo{Server: 2}, linkedToTwin))
	if !m.votes() {
		t.Error("a server that shares neither a cluster id nor a committed address has silenced this one")
	}
}

func TestDuplicate_ALeaderDoesNotWithdraw(t *testing.T) {
	m := startMember(false)
	s := server{m.Machine, t}
	m.Tick(m.state)
	s.elect(self)
	s.does(m.answer("b", with(grownLineage(), linkedToTwin)))
	m.OnRoleServing()
	s.does(m.answer("b", with(grownLineage(), linkedToTwin)))
	s.does(m.answer("twin", twinLineage()))
}

func TestDuplicate_OnlyAServingSelfManagedEnsembleRefusesAnOldCopy(t *testing.T) {
	old := with(grownLineage(), lags, notServing, func(l *peermsg.SplitBrainInfo) { l.Address = "elsewhere" })
	for name, c := range map[string]struct {
		selfManaged, serves bool
		peer                peermsg.SplitBrainInfo
		want                LineageVerdict
	}{
		"an old copy":       {true, true, old, DuplicateProcess},
		"a static ensemble": {false, true, old, Compatible},
		"no quorum":         {true, false, old, Compatible},
		"the copy serves":   {true, true, with(old, func(l *peermsg.SplitBrainInfo) { l.Serving = true }), Compatible},
		"another ensemble":  {true, true, with(old, func(l *peermsg.SplitBrainInfo) { l.ClusterID = "other" }), SplitBrain},
	} {
		m := startMember(c.selfManaged)
		if c.serves {
			m.OnRoleServing()
		}
		m.OnLinkLineage(m.state, 2, grownLineage())
		m.PeerShutDown(2)
		m.PeerShutDown(1) // its release sends no lineage
		if got := CompareLineage(m.Status().Lineage(m.state), c.peer); got != c.want {
			t.Errorf("%s: verdict = %d, want %d", name, got, c.want)
		}
	}
}

func TestMachine_WarnsOfAFencedCopyWhileItProbes(t *testing.T) {
	s := server{New(Options{Self: 1}), t}
	f := LocalState{Config: votersUpTo(3), StoredClusterID: "e", LastZxid: 1}
	fenced := peermsg.SplitBrainInfo{Server: 2, ClusterID: "e", Duplicate: true}
	s.does(s.OnProbeByFencedCopy(f, peermsg.SplitBrainInfo{Server: 2, ClusterID: "another"}))
	s.does(s.OnProbeByFencedCopy(f, peermsg.SplitBrainInfo{Server: 4, ClusterID: "e"}))
	s.does(s.OnProbeByFencedCopy(f, fenced), ReportFencedCopy{&fenced})
	s.does(s.OnProbeByFencedCopy(f, fenced))
	s.does(s.expireFencedCopy())
	s.uptime += time.Minute
	s.does(s.expireFencedCopy(), ReportFencedCopy{})
	s.does(s.expireFencedCopy())
}
