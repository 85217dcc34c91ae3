package node

import (
	"reflect"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const self, other = 9, 1

// whole is a disk with an intact log.
var whole = zab.Disk{LogIntact: true, Last: 1, Ensemble: "e"}

// server is a Machine under test.
type server struct {
	*Machine
	t *testing.T
}

func start(t *testing.T, readsAfter time.Duration) server {
	return server{New(Options{Self: self, ReadsAfter: readsAfter}), t}
}

// does checks the effects of an event.
func (s server) does(got []Effect, want ...Effect) {
	s.t.Helper()
	if len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
		s.t.Errorf("it does %#v, want %#v", got, want)
	}
}

// elect runs an election that ends with the given leader.
func (s server) elect(leader wire.ServerID) []Effect {
	s.Flushed(whole)
	return s.Elected(s.elections, leader)
}

// TestMachine_OnlyTheLastElectionCounts: stale election results are ignored, and clients are suspended at the end of a
// role only if it has served them.
func TestMachine_OnlyTheLastElectionCounts(t *testing.T) {
	s := start(t, 0)
	s.does(s.Flushed(whole), StartElection{Number: 1, Disk: whole})
	s.does(s.Flushed(whole), StartElection{Number: 2, Disk: whole})
	s.does(s.Elected(1, other))
	s.does(s.Elected(2, self), StartRole{Leader: self})
	s.does(s.Flushed(whole))
	s.does(s.Serving(), Serve{First: true, Fresh: true})
	s.does(s.Serving(), Serve{})
	s.does(s.RoleEnded(zab.RoleEnded{NeedSnapshot: true}), ResignLeadership{}, Suspend{}, AwaitLog{})
	s.does(s.Flushed(whole), StartElection{Number: 3, Disk: whole, Ineligible: true, Served: true})
	s.Elected(3, other)
	s.does(s.RoleEnded(zab.RoleEnded{Halt: true, Why: "no quorum agrees"}), NeedsOperator{"no quorum agrees"})
	s.does(s.Flushed(whole))
	s.does(s.Elected(3, self), ResignLeadership{})
}

// TestMachine_BacksOffAfterFailedRoles: from the second failed role on there is a pause, which grows up to maxPause.
func TestMachine_BacksOffAfterFailedRoles(t *testing.T) {
	s := start(t, 0)
	s.elect(other)
	s.does(s.RoleEnded(zab.RoleEnded{}), AwaitLog{})
	for pause := range 100 {
		s.elect(other)
		s.does(s.RoleEnded(zab.RoleEnded{}), Pause{min(minPause<<min(pause, 10), maxPause)})
	}
	s.elect(other)
	s.Serving()
	s.does(s.RoleEnded(zab.RoleEnded{}), Suspend{}, AwaitLog{})
}

// TestYield_StandsAgainIfNobodyTookOver: a leader that steps down becomes eligible again if no other server is elected.
func TestYield_StandsAgainIfNobodyTookOver(t *testing.T) {
	s := start(t, 0)
	s.elect(self)
	s.does(s.Yield(true))
	s.does(s.Yield(false), StopRole{}, SuspendCandidacy{yieldTime})
	s.RoleEnded(zab.RoleEnded{})
	s.does(s.Flushed(whole), StartElection{Number: 2, Disk: whole, Ineligible: true})
	s.does(s.ResumeCandidacy(), AwaitLog{})
	s.elect(other)
	s.does(s.Yield(false))
	s.does(s.StepDown(false), SuspendCandidacy{yieldTime})
	s.does(s.ResumeCandidacy())
	s.Serving()
	s.does(s.RoleEnded(zab.RoleEnded{Yield: true}), Suspend{}, SuspendCandidacy{yieldTime}, AwaitLog{})
}

// TestShutdown_StopsTheRoleFirst: the role ends before the server closes its links, which it does only once.
func TestShutdown_StopsTheRoleFirst(t *testing.T) {
	s := start(t, 0)
	s.elect(other)
	s.does(s.Shutdown(), StopRole{})
	s.does(s.Fence(Fence{Why: "too late"}))
	s.does(s.RoleEnded(zab.RoleEnded{}), Leave{})
	s.does(s.Shutdown())
	s.does(s.elect(self))
}

func TestFence_EndsTheRoleAndStartsNoOther(t *testing.T) {
	s, f := start(t, 0), Fence{Why: "others have data"}
	s.elect(other)
	s.does(s.Fence(f), ResignLeadership{}, StopRole{})
	s.does(s.Serving())
	s.does(s.RoleEnded(zab.RoleEnded{}), Halt{Fence: f})
	s.does(s.Fence(f))
	s.does(s.Flushed(whole))
}

func TestFence_EndsReads(t *testing.T) {
	s := start(t, time.Second)
	s.Flushed(whole)
	s.Read(time.Second)
	s.does(s.Fence(Fence{}), ResignLeadership{}, EndReads{}, Halt{})
}

// TestEmptyServer_ResetsEpochsForOlderData: a server without records forgets its epochs when it hears of older data, at once or when it runs an election next.
func TestEmptyServer_ResetsEpochsForOlderData(t *testing.T) {
	begun := zab.Disk{Accepted: 1, Current: 1, Ensemble: "new", LogIntact: true}
	s := start(t, 0)
	s.Flushed(begun)
	if older, effects := s.PeerHasData("new"); older || effects != nil {
		t.Errorf("its own ensemble is older: %v", effects)
	}
	_, effects := s.PeerHasData("old")
	s.does(effects, ResetEpochs{}, Reload{zab.Disk{Accepted: 1}})
	s.Elected(1, self)
	s.Serving()
	s.RoleEnded(zab.RoleEnded{})
	s.does(s.Flushed(begun), ResetEpochs{}, StartElection{Number: 2, Disk: zab.Disk{Accepted: 1}})
}

// TestJoiners_AreHeldUntilThereIsALeader: join requests are queued until there is a leader, unless their senders
// withdraw them or disconnect.
func TestJoiners_AreHeldUntilThereIsALeader(t *testing.T) {
	s := start(t, 0)
	hears := func(from wire.ServerID, m peermsg.PeerMessage, pass, answer bool) {
		t.Helper()
		if p, a := s.Received(from, m); p != pass || (a != nil) != answer {
			t.Errorf("%T of %d: passed on %t, answer %+v", m, from, p, a)
		}
	}
	first, second := peermsg.JoinID(1<<8), peermsg.JoinID(2<<8)
	for id := range wire.ServerID(6) {
		hears(id, &peermsg.FollowerInfo{JoinID: peermsg.NewJoinID(id, self, first)}, false, false)
	}
	hears(1, &peermsg.FollowerInfo{JoinID: peermsg.NewJoinID(1, self, second)}, false, false) // a second join attempt
	hears(1, &peermsg.Leave{JoinID: peermsg.NewJoinID(1, self, first)}, false, false)         // this Leave ends only the first attempt
	hears(2, &peermsg.Leave{JoinID: peermsg.NewJoinID(2, self, first)}, false, false)
	hears(5, &peermsg.Leave{JoinID: peermsg.NewJoinID(self, 5, second)}, false, false) // an answer to this server
	s.PeerDisconnected(3)
	held := s.elect(self)[0].(StartRole).Joiners
	if len(held) != 4 || held[0].From != 0 || held[1].From != 4 || held[2].From != 5 || held[3].From != 1 || held[3].Info.JoinID < second {
		t.Errorf("queued join requests = %+v, want the latest ones of servers 0, 4, 5 and 1", held)
	}
	hears(2, &peermsg.FollowerInfo{JoinID: 30}, true, false)
	hears(2, &peermsg.Ack{}, true, false)
	s.RoleEnded(zab.RoleEnded{})
	hears(2, &peermsg.Ack{}, false, false)
	hears(2, &peermsg.FollowerInfo{JoinID: 40}, false, false)
	if told := s.Fence(Fence{})[1].(Halt).Answers; len(told) != 1 || told[0].To != 2 {
		t.Errorf("answers = %+v, want one to server 2", told)
	}
	hears(2, &peermsg.FollowerInfo{JoinID: 50}, false, true)
}

// TestReads_NeedCompleteCommittedData: read-only mode starts once the disk has been read, if no data were lost and all
// of them are committed.
func TestReads_NeedCompleteCommittedData(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(s server)
		want bool
	}{
		"the disk has not been read": {func(server) {}, false},
		"the disk has been read":     {func(s server) { s.Flushed(whole) }, true},
		"the data is lost":           {func(s server) { s.Flushed(zab.Disk{}) }, false},
		"the data is wrong":          {func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{NeedSnapshot: true}); s.Flushed(whole) }, false},
		"a term has begun":           {func(s server) { s.elect(other) }, false},
		"a term is over":             {func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{}) }, false},
		"the disk was read again":    {func(s server) { s.elect(other); s.RoleEnded(zab.RoleEnded{}); s.Flushed(whole) }, true},
		"nobody serves":              {func(s server) { s.Flushed(whole); s.Fence(Fence{}) }, false},
		"it serves reads already":    {func(s server) { s.Flushed(whole); s.Read(time.Hour) }, false},
	} {
		s := start(t, time.Second)
		if c.do(s); s.Read(time.Second-1) || s.Read(time.Second) != c.want {
			t.Errorf("%s: reads are served: %t", name, !c.want)
		}
		never := start(t, 0)
		if c.do(never); never.Read(time.Hour) {
			t.Errorf("%s: reads are served although they are not allowed", name)
		}
	}
}

// TestReads_EndBeforeARoleServes: read-only mode outlasts a role that fails before serving, unless the tree may be
// wrong. It ends before a leader or follower serves.
func TestReads_EndBeforeARoleServes(t *testing.T) {
	reading := func() server {
		s := start(t, time.Second)
		s.Flushed(whole)
		s.Read(time.Second)
		s.elect(other)
		return s
	}
	s := reading()
	s.does(s.RoleEnded(zab.RoleEnded{}), AwaitLog{})
	s.does(reading().RoleEnded(zab.RoleEnded{NeedSnapshot: true}), EndReads{}, AwaitLog{})
	s.does(reading().RoleEnded(zab.RoleEnded{Halt: true}), EndReads{}, NeedsOperator{})
	s = reading()
	s.does(s.Serving(), StopReader{})
	s.does(s.ReaderStopped(), Serve{First: true, Fresh: true})
	s = reading()
	s.Serving()
	s.does(s.RoleEnded(zab.RoleEnded{}), EndReads{}, AwaitLog{})
	s.does(s.ReaderStopped())
}
