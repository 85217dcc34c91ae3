package node

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const self, other = 9, 1

// whole is a disk with an intact log.
var whole = zab.DiskState{LogIntact: true, LastZxid: 1, ClusterID: "e"}

// server is a Machine under test.
type server struct {
	*Machine
	t *testing.T
}

func start(t *testing.T, readsAfter time.Duration) server {
	return server{New(Options{Self: self, ReadOnlyDelay: readsAfter}), t}
}

// does checks that an event's effects are the wanted ones.
func (s server) does(got []Effect, want ...Effect) {
	s.t.Helper()
	if len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
		s.t.Errorf("effects = %#v, want %#v", got, want)
	}
}

// elect runs an election that ends with the given leader.
func (s server) elect(leader wire.ServerID) []Effect {
	s.OnLogFlushed(whole)
	return s.Elected(s.lastElectionID, leader)
}

// TestMachine_IgnoresStaleElectionResults: stale election results are ignored, and clients are suspended at the end of
// a role only if it has served them.
func TestMachine_IgnoresStaleElectionResults(t *testing.T) {
	s := start(t, 0)
	s.does(s.OnLogFlushed(whole), StartElection{ElectionID: 1, Disk: whole})
	s.does(s.OnLogFlushed(whole), StartElection{ElectionID: 2, Disk: whole})
	s.does(s.Elected(1, other))
	s.does(s.Elected(2, self), StartRole{Leader: self})
	s.does(s.OnLogFlushed(whole))
	s.does(s.OnRoleServing(), Serve{FirstOfLeadership: true})
	s.does(s.OnRoleServing(), Serve{})
	s.does(s.RoleEnded(zab.RoleEnded{NeedSnapshot: true}), ResignLeadership{}, Suspend{}, FlushLog{})
	s.does(s.OnLogFlushed(whole), StartElection{ElectionID: 3, Disk: whole, Ineligible: true, HasServed: true})
	s.Elected(3, other)
	s.does(s.RoleEnded(zab.RoleEnded{Halt: true, Reason: "no quorum agrees"}), ReportUnresolvedDigestMismatch{"no quorum agrees"})
	s.does(s.OnLogFlushed(whole))
	s.does(s.Elected(3, self), ResignLeadership{})
}

// TestMachine_BacksOffAfterFailedAttemptsToLeadOrFollow: from the second failed role on there is a pause, which grows
// up to maxElectionBackoff.
func TestMachine_BacksOffAfterFailedAttemptsToLeadOrFollow(t *testing.T) {
	s := start(t, 0)
	s.elect(other)
	s.does(s.RoleEnded(zab.RoleEnded{}), FlushLog{})
	for pause := range 100 {
		s.elect(other)
		s.does(s.RoleEnded(zab.RoleEnded{}), DelayElection{min(minElectionBackoff<<min(pause, 10), maxElectionBackoff)})
	}
	s.elect(other)
	s.OnRoleServing()
	s.does(s.RoleEnded(zab.RoleEnded{}), Suspend{}, FlushLog{})
}

// TestStepDown_ResumesCandidacyIfNobodyTookOver: a leader that steps down becomes eligible again if no other server is
// elected.
func TestStepDown_ResumesCandidacyIfNobodyTookOver(t *testing.T) {
	s := start(t, 0)
	s.elect(self)
	s.does(s.StepDownIfLeader(true))
	s.does(s.StepDownIfLeader(false), StopRole{Handover: true}, SuspendCandidacy{candidacyPause})
	s.RoleEnded(zab.RoleEnded{})
	s.does(s.OnLogFlushed(whole), StartElection{ElectionID: 2, Disk: whole, Ineligible: true})
	s.does(s.ResumeCandidacy(), FlushLog{})
	s.elect(other)
	s.does(s.StepDownIfLeader(false))
	s.does(s.StepDown(false), SuspendCandidacy{candidacyPause})
	s.does(s.ResumeCandidacy())
	s.OnRoleServing()
	s.does(s.RoleEnded(zab.RoleEnded{SuspendCandidacy: true}), Suspend{}, SuspendCandidacy{candidacyPause}, FlushLog{})
}

// TestShutdown_StopsLeaderOrFollowerBeforeClosingLinks: the role ends before the server closes its links, which it does
// only once.
func TestShutdown_StopsLeaderOrFollowerBeforeClosingLinks(t *testing.T) {
	s := start(t, 0)
	s.elect(other)
	s.does(s.Shutdown(), StopRole{Handover: true})
	s.does(s.Fence(Fence{}))
	s.does(s.RoleEnded(zab.RoleEnded{}), CloseLinksAndStop{})
	s.does(s.Shutdown())
	s.does(s.elect(self))
}

func TestFence_StopsLeadingOrFollowingPermanently(t *testing.T) {
	s, f := start(t, 0), Fence{Peer: &peermsg.SplitBrainInfo{Server: other}}
	s.elect(other)
	s.does(s.Fence(f), ResignLeadership{}, StopRole{})
	s.does(s.OnRoleServing())
	s.does(s.RoleEnded(zab.RoleEnded{}), ReportFenced{Fence: f})
	s.does(s.Fence(f))
	s.does(s.OnLogFlushed(whole))
}

func TestFence_EndsReadOnlyMode(t *testing.T) {
	s := start(t, time.Second)
	s.OnLogFlushed(whole)
	s.EnterReadOnly(time.Second)
	s.does(s.Fence(Fence{}), ResignLeadership{}, EndReadOnlyMode{}, ReportFenced{})
}

// TestEmptyServer_ResetsEpochsIfAPeerHasOlderData: a server with an empty log resets its epochs when it learns that a
// peer has older data, either at once or at its next election.
func TestEmptyServer_ResetsEpochsIfAPeerHasOlderData(t *testing.T) {
	begun := zab.DiskState{AcceptedEpoch: 1, CurrentEpoch: 1, ClusterID: "new", LogIntact: true}
	s := start(t, 0)
	s.OnLogFlushed(begun)
	if older, effects := s.PeerHasData("new"); older || effects != nil {
		t.Errorf("data of the server's own ensemble counted as older: %v", effects)
	}
	_, effects := s.PeerHasData("old")
	s.does(effects, ResetEpochs{}, ReloadDiskState{zab.DiskState{AcceptedEpoch: 1}})
	s.Elected(1, self)
	s.OnRoleServing()
	s.RoleEnded(zab.RoleEnded{})
	s.does(s.OnLogFlushed(begun), ResetEpochs{}, StartElection{ElectionID: 2, Disk: zab.DiskState{AcceptedEpoch: 1}})
}

// TestJoinRequests_AreQueuedUntilALeaderIsElected: join requests are queued until there is a leader, unless their
// senders withdraw them or disconnect.
func TestJoinRequests_AreQueuedUntilALeaderIsElected(t *testing.T) {
	s := start(t, 0)
	hears := func(from wire.ServerID, m peermsg.PeerMessage, pass, answer bool) {
		t.Helper()
		if p, a := s.Received(from, m); p != pass || (a != nil) != answer {
			t.Errorf("%T from server %d: passed on = %t, answer = %+v; want passed on = %t, answered = %t", m, from, p, a, pass, answer)
		}
	}
	first, second := peermsg.JoinAttemptID(1<<8), peermsg.JoinAttemptID(2<<8)
	for id := range wire.ServerID(6) {
		hears(id, &peermsg.FollowerInfo{JoinAttemptID: peermsg.NewJoinAttemptID(id, self, first)}, false, false)
	}
	hears(1, &peermsg.FollowerInfo{JoinAttemptID: peermsg.NewJoinAttemptID(1, self, second)}, false, false) // a second join attempt
	hears(1, &peermsg.Leave{JoinAttemptID: peermsg.NewJoinAttemptID(1, self, first)}, false, false)         // this Leave ends only the first attempt
	hears(2, &peermsg.Leave{JoinAttemptID: peermsg.NewJoinAttemptID(2, self, first)}, false, false)
	// This Leave refers to this server's own attempt to join server 5, so 5 stays queued.
	hears(5, &peermsg.Leave{JoinAttemptID: peermsg.NewJoinAttemptID(self, 5, second)}, false, false)
	s.PeerDisconnected(3)
	held := s.elect(self)[0].(StartRole).Joiners
	if len(held) != 4 || held[0].From != 0 || held[1].From != 4 || held[2].From != 5 || held[3].From != 1 || held[3].Info.JoinAttemptID < second {
		t.Errorf("queued join requests = %+v, want the latest ones of servers 0, 4, 5 and 1", held)
	}
	hears(2, &peermsg.FollowerInfo{JoinAttemptID: 30}, true, false)
	hears(2, &peermsg.Ack{}, true, false)
	s.RoleEnded(zab.RoleEnded{})
	hears(2, &peermsg.Ack{}, false, false)
	hears(2, &peermsg.FollowerInfo{JoinAttemptID: 40}, false, false)
	if told := s.Fence(Fence{})[1].(ReportFenced).JoinRejections; len(told) != 1 || told[0].To != 2 {
		t.Errorf("answers = %+v, want one to server 2", told)
	}
	hears(2, &peermsg.FollowerInfo{JoinAttemptID: 50}, false, true)
}

// TestReadOnlyMode_NeedsCompleteCommittedData: read-only mode starts once the disk has been read, if no data were lost
// and all of them are committed.
func TestReadOnlyMode_NeedsCompleteCommittedData(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(s server)
		want bool
	}{
		"the disk has not been read": {func(server) {}, false},
		"the disk has been read":     {func(s server) { s.OnLogFlushed(whole) }, true},
		"the data is lost":           {func(s server) { s.OnLogFlushed(zab.DiskState{}) }, false},
		"the data is wrong":          {func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{NeedSnapshot: true}); s.OnLogFlushed(whole) }, false},
		"a term has begun":           {func(s server) { s.elect(other) }, false},
		"a term is over":             {func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{}) }, false},
		"the disk was read again":    {func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{}); s.OnLogFlushed(whole) }, true},
		"nobody serves":              {func(s server) { s.OnLogFlushed(whole); s.Fence(Fence{}) }, false},
		"it serves reads already":    {func(s server) { s.OnLogFlushed(whole); s.EnterReadOnly(time.Hour) }, false},
	} {
		s := start(t, time.Second)
		c.do(s)
		if s.EnterReadOnly(time.Second-1) || s.EnterReadOnly(time.Second) != c.want {
			t.Errorf("%s: reads are served: %t", name, !c.want)
		}
		never := start(t, 0)
		c.do(never)
		if never.EnterReadOnly(time.Hour) {
			t.Errorf("%s: reads are served although they are not allowed", name)
		}
	}
}

// TestReadOnlyMode_EndsBeforeLeaderOrFollowerServes: read-only mode outlasts a role that fails before serving, unless
// the tree may be wrong. It ends before a leader or follower serves.
func TestReadOnlyMode_EndsBeforeLeaderOrFollowerServes(t *testing.T) {
	reading := func() server {
		s := start(t, time.Second)
		s.OnLogFlushed(whole)
		s.EnterReadOnly(time.Second)
		s.elect(other)
		return s
	}
	s := reading()
	s.does(s.RoleEnded(zab.RoleEnded{}), FlushLog{})
	s.does(reading().RoleEnded(zab.RoleEnded{NeedSnapshot: true}), EndReadOnlyMode{}, FlushLog{})
	s.does(reading().RoleEnded(zab.RoleEnded{Halt: true}), EndReadOnlyMode{}, ReportUnresolvedDigestMismatch{})
	s = reading()
	s.does(s.OnRoleServing(), StopReadOnlyRole{})
	s.does(s.OnReadOnlyRoleStopped(), Serve{FirstOfLeadership: true})
	s = reading()
	s.OnRoleServing()
	s.does(s.RoleEnded(zab.RoleEnded{}), EndReadOnlyMode{}, FlushLog{})
	s.does(s.OnReadOnlyRoleStopped())
}

// The log is flushed before an election, so a server whose disk hangs starts none.
func TestMachine_WithdrawsItsVoteIfTheLogIsNotFlushed(t *testing.T) {
	for _, hangs := range []bool{true, false} {
		s := server{New(Options{Self: self, ProbeInterval: time.Second}), t}
		s.elect(other)
		s.RoleEnded(zab.RoleEnded{})
		if !hangs {
			s.OnLogFlushed(whole)
		}
		var effects []Effect
		for range 5 {
			effects = append(effects, s.Tick(LocalState{})...)
		}
		withdrawn := slices.ContainsFunc(effects, func(e Effect) bool { _, is := e.(ResignLeadership); return is })
		if withdrawn != hangs {
			t.Errorf("disk hangs %t: effects = %#v", hangs, effects)
		}
	}
}

func TestMachine_TrustedServerWithOnlyASnapshotLetsItsSourceLeadFirst(t *testing.T) {
	s := start(t, 0)
	installed := zab.DiskState{LastZxid: 7, TrustEmptyServers: true}
	s.does(s.OnLogFlushed(installed), SuspendCandidacy{candidacyPause}, StartElection{ElectionID: 1, Disk: installed, Ineligible: true})
	s.ResumeCandidacy()
	s.does(s.OnLogFlushed(installed), StartElection{ElectionID: 2, Disk: installed})
}

func TestMachine_TrustedServerWithOtherDataStandsAtOnce(t *testing.T) {
	for _, disk := range []zab.DiskState{{}, {LastZxid: 7, ClusterID: "e"}, {LastZxid: 7, LogIntact: true}, {LastZxid: 7, Imported: true}} {
		disk.TrustEmptyServers = true
		s := start(t, 0)
		s.does(s.OnLogFlushed(disk), StartElection{ElectionID: 1, Disk: disk})
	}
}

// serveOnce serves under a leader, which then fails.
func (s server) serveOnce() {
	s.elect(other)
	s.OnRoleServing()
	s.RoleEnded(zab.RoleEnded{})
}

func TestMachine_IsEligibleAgainOnceItHasServed(t *testing.T) {
	for name, cause := range map[string]func(server){
		"a wrong tree":            func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{NeedSnapshot: true}) },
		"a step-down":             func(s server) { s.StepDown(false) },
		"a start as a sole voter": func(s server) { s.Start(LocalState{Config: facts(self).Config, LogIntact: true}) },
	} {
		s := server{New(Options{Self: self, ProbeInterval: time.Second, Reconfig: true}), t}
		cause(s)
		before := s.OnLogFlushed(whole)[0].(StartElection)
		s.serveOnce()
		if after := s.OnLogFlushed(whole)[0].(StartElection); !before.Ineligible || after.Ineligible {
			t.Errorf("%s: ineligible = %t, and %t after serving", name, before.Ineligible, after.Ineligible)
		}
		s.does(s.ResumeCandidacy())
	}
}

func TestShutdown_EndsStepDownsElectionsAndTicks(t *testing.T) {
	s := start(t, 0)
	s.does(s.Start(facts(self)), FlushLog{})
	s.elect(self)
	s.does(s.StepDown(false), StopRole{Handover: true}, SuspendCandidacy{candidacyPause})
	s.Shutdown()
	s.does(s.StepDown(false))
	s.RoleEnded(zab.RoleEnded{})
	s.does(s.OnLogFlushed(whole))
	s.does(s.Tick(facts(self)))
}

func TestMachine_WithdrawsItsVoteOnceAndOnlyAfterTheFlushTimeout(t *testing.T) {
	s := server{New(Options{Self: self, ProbeInterval: flushTimeout / 2}), t}
	next := NextTick{flushTimeout / 2}
	s.serveOnce()
	s.does(s.Tick(LocalState{}), next)
	s.does(s.Tick(LocalState{}), ResignLeadership{}, next)
	s.does(s.Tick(LocalState{}), next)
}

func TestNextJoinID_IncreasesEvenIfTheClockIsSetBack(t *testing.T) {
	s := start(t, 0)
	first := s.NextJoinID(other, 2e18)
	if second := s.NextJoinID(other, 1e18); second <= first || !second.IsForLearnerAndLeader(self, other) {
		t.Errorf("ids = %x, %x; want increasing ones for these two servers", first, second)
	}
}

func TestReadOnlyMode_ReturnsInEachOutageOnceItsLastRoleHasStopped(t *testing.T) {
	s := start(t, time.Second)
	enters := func(want bool) {
		t.Helper()
		s.OnLogFlushed(whole)
		if got := s.EnterReadOnly(time.Second); got != want {
			t.Fatalf("EnterReadOnly = %t, want %t", got, want)
		}
	}
	enters(true)
	s.serveOnce()
	enters(false)
	s.OnReadOnlyRoleStopped()
	enters(true)
	s.elect(other)
	s.OnRoleServing()
	s.OnReadOnlyRoleStopped()
	s.does(s.RoleEnded(zab.RoleEnded{}), Suspend{}, FlushLog{})
	enters(true)
}
