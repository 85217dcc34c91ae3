package election

import (
	"testing"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

var nothing = peermsg.LogPosition{LostLog: true}

// empty returns the elector of server 2 of three, waiting for the unreachable server 3. Servers 1 and 2 have no data
// and vote alike.
func empty(t *testing.T, l StartElection) (e *Elector, await uint64) {
	t.Helper()
	e, l.Config = New(2, three), three
	e.Step(PeerConnected{Peer: 1}, nil)
	e.Step(l, nil)
	out := e.Step(Received{1, looking(2, l.LogPosition)}, nil)
	f, waits := find[AwaitAbsentVoters](out)
	if got := elected(out); got != wire.Nobody || !waits {
		t.Fatalf("elected %d, want to wait for server 3: %v", got, out)
	}
	return e, f.TimerID
}

// TestBootstrap_WaitsForAbsentVoter: two empty servers wait for the third for exactly one AwaitAbsentVoters period.
func TestBootstrap_WaitsForAbsentVoter(t *testing.T) {
	e, await := empty(t, StartElection{LogPosition: nothing})
	if got := elected(e.Step(TimerExpired{await - 1}, nil)); got != wire.Nobody {
		t.Fatalf("a stale timer elected server %d, want none", got)
	}
	if got := elected(e.Step(TimerExpired{await}, nil)); got != 2 {
		t.Fatalf("elected server %d, want 2", got)
	}
	if got := elected(e.Step(StartElection{Config: three, LogPosition: nothing}, nil)); got != 2 {
		t.Errorf("elected %d after a role that never served, want 2", got)
	}
}

// TestBootstrap_ProceedsOnceAllVotersAnswer: the third server's notification ends the wait.
func TestBootstrap_ProceedsOnceAllVotersAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		says          *peermsg.Notification
		vote, elected wire.ServerID
	}{
		"it has nothing, either": {looking(3, nothing), 3, 3},
		"it has all data":        {looking(3, has(1, 5)), 3, wire.Nobody},
		"it still reads them":    {&peermsg.Notification{State: peermsg.Observing, Voter: true, Leader: wire.Nobody}, 2, wire.Nobody},
	} {
		e, _ := empty(t, StartElection{LogPosition: nothing})
		e.Step(PeerConnected{Peer: 3}, nil)
		e.Step(Received{3, c.says}, nil)
		if got := elected(e.Step(Received{1, looking(c.vote, nothing)}, nil)); got != c.elected {
			t.Errorf("%s: elected %d, want %d", name, got, c.elected)
		}
	}
}

// TestBootstrap_WaitsForVoterWithData: empty servers wait indefinitely for a voter that is known to have data, even
// with trustEmptyServers, and even after that voter has become unreachable again.
func TestBootstrap_WaitsForVoterWithData(t *testing.T) {
	for name, learn := range map[string]func(*Elector){
		"from its Hello, or as its client": func(e *Elector) {
			e.Step(PeerProbeResult{Peer: 3, Listening: true, HasData: true}, nil)
			e.Step(PeerProbeResult{Peer: 3}, nil)
		},
		"from itself": func(e *Elector) {
			e.Step(PeerConnected{Peer: 3}, nil)
			e.Step(Received{3, looking(3, has(1, 5))}, nil)
			e.Step(PeerDisconnected{3}, nil)
		},
	} {
		for _, mine := range []peermsg.LogPosition{nothing, {}} {
			e, await := empty(t, StartElection{LogPosition: mine})
			learn(e)
			if got := elected(e.Step(TimerExpired{await}, nil)); got != wire.Nobody {
				t.Errorf("%s, %+v: elected server %d, want none", name, mine, got)
			}
		}
	}
}

// TestBootstrap_WaitsLongerForVoterWhoseQuorumPortIsOpen: a voter whose quorum port accepts connections may still be
// loading its data, which can take longer than initLimit.
func TestBootstrap_WaitsLongerForVoterWhoseQuorumPortIsOpen(t *testing.T) {
	e, await := empty(t, StartElection{LogPosition: nothing})
	e.Step(PeerProbeResult{Peer: 3, Listening: true}, nil)
	for n := 1; ; n++ {
		out := e.Step(TimerExpired{await}, nil)
		if elected(out) == 2 {
			if n != origin.MaxPeriods {
				t.Errorf("elected after %d periods, want origin.MaxPeriods", n)
			}
			return
		}
		f, waits := find[AwaitAbsentVoters](out)
		if !waits {
			t.Fatalf("neither elected nor waiting: %v", out)
		}
		await = f.TimerID
	}
}

// TestBootstrap_WaitsAgainForRestartedVoter: a server that restarts after loading its data for a long time gets one
// more period. Neither a server that refuses links nor one in a crash loop blocks the bootstrap forever.
func TestBootstrap_WaitsAgainForRestartedVoter(t *testing.T) {
	for name, c := range map[string]struct {
		reads   int // how often the absent voter's port opens for one period and closes again
		refuses bool
		want    int // the number of waiting periods after which server 2 must be elected
	}{
		"refuses links":   {0, true, 1},
		"reads once":      {1, false, 3},
		"reads for long":  {4, false, 6},
		"reads for ever":  {origin.MaxPeriods, false, origin.MaxPeriods},
		"reads, refuses":  {1, true, origin.MaxPeriods},
		"does not answer": {0, false, 1},
	} {
		e, await := empty(t, StartElection{LogPosition: nothing})
		for n := 1; ; n++ {
			e.Step(PeerProbeResult{Peer: 3}, nil)
			if n <= c.reads || c.refuses {
				e.Step(PeerProbeResult{Peer: 3, Listening: true}, nil)
			}
			if n > c.reads && elected(e.Step(PeerProbeResult{Peer: 3}, nil)) != wire.Nobody {
				t.Fatalf("%s: elected as soon as the voter's port closed, want another period", name)
			}
			out := e.Step(TimerExpired{await}, nil)
			if elected(out) == 2 {
				if n != c.want {
					t.Errorf("%s: elected after %d periods, want %d", name, n, c.want)
				}
				break
			}
			f, _ := find[AwaitAbsentVoters](out)
			await = f.TimerID
		}
	}
}

// TestBootstrap_DoesNotWaitAgainAfterServing: an ensemble that has bootstrapped empty elects its next leader without
// waiting for absent voters again.
func TestBootstrap_DoesNotWaitAgainAfterServing(t *testing.T) {
	served := peermsg.LogPosition{CurrentEpoch: 1, LogIntact: true}
	e := New(2, three)
	e.Step(PeerConnected{Peer: 1}, nil)
	e.Step(StartElection{Config: three, LogPosition: served, HasServed: true}, nil)
	if got := elected(e.Step(Received{1, looking(2, served)}, nil)); got != 2 {
		t.Errorf("elected server %d, want 2", got)
	}
	empty(t, StartElection{LogPosition: served}) // after a restart of all servers, they wait again
}

// TestBootstrap_AbortsIfAPeerHasOlderData: a server that knows of data older than its ensemble does not bootstrap, even
// if it has served, or is already followed by a server that does not know of that data.
func TestBootstrap_AbortsIfAPeerHasOlderData(t *testing.T) {
	follows := looking(2, nothing)
	follows.State = peermsg.Following
	for _, served := range []bool{false, true} {
		e, _ := empty(t, StartElection{LogPosition: peermsg.LogPosition{CurrentEpoch: 1, LogIntact: true}})
		for _, ev := range []Event{PeerProbeResult{Peer: 3, Listening: true, HasData: true, HasOlderData: true}, PositionChanged{nothing}} {
			if got := elected(e.Step(ev, nil)); got != wire.Nobody {
				t.Errorf("after %+v: elected server %d, want none", ev, got)
			}
		}
		if got := elected(e.Step(StartElection{Config: three, LogPosition: nothing, HasServed: served}, nil)); got != wire.Nobody {
			t.Errorf("served = %v: elected server %d, want none", served, got)
		}
		if got := elected(e.Step(Received{1, follows}, nil)); got != wire.Nobody {
			t.Errorf("served = %v, followed by server 1: elected %d, want nobody", served, got)
		}
	}
}

// TestBootstrap_WithholdsVoteFromEmptyCandidate: a server that knows of data never votes for an empty candidate, which
// may not know of the data and would win with that vote.
func TestBootstrap_WithholdsVoteFromEmptyCandidate(t *testing.T) {
	for _, self := range []wire.ServerID{1, 2} {
		e := New(self, three)
		e.Step(PeerConnected{Peer: 3 - self}, nil)
		e.Step(StartElection{Config: three, LogPosition: nothing}, nil)
		e.Step(Received{3 - self, looking(2, nothing)}, nil)
		e.Step(PeerProbeResult{Peer: 3, Listening: true, HasData: true, HasOlderData: true}, nil)
		if vote := e.State().Leader; vote != wire.Nobody {
			t.Errorf("server %d votes for %d, want no vote", self, vote)
		}
	}
}

// TestBootstrap_WaitsIfObserverHasData: an observer may hold the last copy of the data, so the voters must not
// bootstrap an empty tree.
func TestBootstrap_WaitsIfObserverHasData(t *testing.T) {
	c := quorum.Config{Voters: []wire.ServerID{1}, Observers: []wire.ServerID{2}}
	for want, its := range map[wire.ServerID]peermsg.LogPosition{1: nothing, wire.Nobody: has(1, 5)} {
		e := New(1, c)
		e.Step(PeerConnected{Peer: 2}, nil)
		e.Step(Received{2, &peermsg.Notification{State: peermsg.Looking, Leader: wire.Nobody, LogPosition: its}}, nil)
		if got := elected(e.Step(StartElection{Config: c, LogPosition: nothing}, nil)); got != want {
			t.Errorf("with an observer at %+v: elected %d, want %d", its, got, want)
		}
	}
}

func TestBootstrap_EmptiedServerVotesOnlyForData(t *testing.T) {
	for name, c := range map[string]struct {
		candidate peermsg.LogPosition
		want      wire.ServerID
	}{"an empty candidate": {nothing, wire.Nobody}, "a candidate with data": {has(1, 5), 3}} {
		e := New(2, three)
		e.Step(StartElection{Config: three, LogPosition: nothing, WasEmptied: true}, nil)
		e.Step(PeerConnected{Peer: 3}, nil)
		e.Step(Received{3, looking(3, c.candidate)}, nil)
		if got := e.State().Leader; got != c.want {
			t.Errorf("%s: the emptied server votes for %d, want %d", name, got, c.want)
		}
	}
}

// The peer's notification may show no data, because it is not repeated for each write.
func TestBootstrap_NeverHappensBesideAnEnsembleWithOtherVoters(t *testing.T) {
	for hasOtherVoters, want := range map[bool]wire.ServerID{false: 2, true: wire.Nobody} {
		e, _ := empty(t, StartElection{LogPosition: nothing})
		e.Step(PeerConnected{Peer: 3, HasOtherVoters: hasOtherVoters}, nil)
		out := e.Step(Received{3, &peermsg.Notification{State: peermsg.Following, Leader: 7}}, nil)
		if timer, started := find[StartFinalizeTimer](out); started {
			out = e.Step(TimerExpired(timer), nil)
		}
		if got := elected(out); got != want {
			t.Errorf("HasOtherVoters = %t: elected %d, want %d", hasOtherVoters, got, want)
		}
	}
}

func TestElector_SoleVoterWaitsForTheVotersOfItsEditedFile(t *testing.T) {
	c, err := three.WithStoredRules([]string{"server.1=participant\n"})
	if err != nil {
		t.Fatal(err)
	}
	e := New(1, c)
	if got := elected(e.Step(StartElection{Config: c, LogPosition: peermsg.LogPosition{LastZxid: 5, LogIntact: true}}, nil)); got != wire.Nobody {
		t.Fatalf("elected %d alone, want none", got)
	}
	e.Step(PeerConnected{Peer: 2}, nil)
	if got := elected(e.Step(Received{2, looking(1, nothing)}, nil)); got != 1 {
		t.Errorf("elected %d with an empty server's vote, want 1", got)
	}
}

// Servers 1 and 2 agree, and server 3 is absent.
func TestBootstrap_IsBlockedOnlyByDataThatPredateTheCandidate(t *testing.T) {
	data := PeerProbeResult{Peer: 3, HasData: true}
	older := PeerProbeResult{Peer: 3, HasData: true, HasOlderData: true}
	otherVoters := []Event{PeerConnected{Peer: 3, HasOtherVoters: true}, PeerDisconnected{3}}
	inEpoch := peermsg.LogPosition{CurrentEpoch: 1}
	for name, c := range map[string]struct {
		position peermsg.LogPosition
		earlier  []Event
		leader   wire.ServerID
		periods  int
	}{
		"the candidate has entered an epoch":     {inEpoch, []Event{data}, 2, 0},
		"its empty log is intact":                {peermsg.LogPosition{LogIntact: true}, []Event{data}, 2, 0},
		"it has imported data":                   {peermsg.LogPosition{LastZxid: wire.MakeZxid(1, 5)}, []Event{data}, 2, 1},
		"it has a standalone ZooKeeper's data":   {peermsg.LogPosition{LastZxid: 5}, []Event{data}, wire.Nobody, 0},
		"it is new, and trusted":                 {peermsg.LogPosition{}, []Event{data}, wire.Nobody, 0},
		"it has lost its log":                    {peermsg.LogPosition{CurrentEpoch: 1, LostLog: true}, []Event{data}, wire.Nobody, 0},
		"the server with older data has stopped": {inEpoch, []Event{older, PeerProbeResult{Peer: 3}}, wire.Nobody, 0},
		"an observer has older data":             {inEpoch, []Event{PeerProbeResult{Peer: 4, HasData: true, HasOlderData: true}}, wire.Nobody, 0},
		"an observer is loading":                 {nothing, []Event{PeerProbeResult{Peer: 4, Listening: true}}, 2, 1},
		"other voters, and a new candidate":      {nothing, otherVoters, wire.Nobody, 0},
		"other voters, and one of their servers": {inEpoch, otherVoters, 2, 1},
		"an empty voter has left":                {nothing, []Event{PeerConnected{Peer: 3}, Received{3, looking(3, nothing)}, PeerDisconnected{3}}, 2, 1},
	} {
		start := StartElection{Config: withObserver, LogPosition: c.position}
		if leader, periods := settle(enter(start, notifications{1: looking(2, c.position)}, c.earlier...)); leader != c.leader || periods != c.periods {
			t.Errorf("%s: elected %d after %d periods, want %d after %d", name, leader, periods, c.leader, c.periods)
		}
	}
}

// Servers 1 to 3 agree, and server 5 is absent.
func TestBootstrap_WaitsAccordingToWhatALinkedVoterSays(t *testing.T) {
	var trusted peermsg.LogPosition
	for name, c := range map[string]struct {
		fourth  *peermsg.Notification
		leader  wire.ServerID
		periods int
	}{
		"it has data, but must not lead": {unelectable(wire.Nobody, has(1, 5)), wire.Nobody, 0},
		"it is loading":                  {inState(peermsg.Observing, wire.Nobody, trusted), 2, origin.MaxPeriods},
		"it follows another server":      {inState(peermsg.Following, 5, trusted), 2, 1},
	} {
		peers := notifications{1: looking(2, trusted), 3: unelectable(2, trusted), 4: c.fourth}
		if leader, periods := settle(enter(StartElection{Config: fiveVoters}, peers)); leader != c.leader || periods != c.periods {
			t.Errorf("%s: elected %d after %d periods, want %d after %d", name, leader, periods, c.leader, c.periods)
		}
	}
}

func TestBootstrap_WaitsAnewAfterLosingItsQuorum(t *testing.T) {
	e, await := empty(t, StartElection{LogPosition: nothing})
	for _, ev := range []Event{PeerProbeResult{Peer: 3, Listening: true}, TimerExpired{await}, PeerProbeResult{Peer: 3}, PeerDisconnected{1}} {
		e.Step(ev, nil)
	}
	e.Step(PeerConnected{Peer: 1}, nil)
	if leader, periods := settle(e, e.Step(Received{1, looking(2, nothing)}, nil)); leader != 2 || periods != 1 {
		t.Errorf("elected %d after %d periods, want 2 after 1", leader, periods)
	}
}

func TestBootstrap_FromImportedDataNeedsEveryVoter(t *testing.T) {
	start := StartElection{Config: withObserver, LogPosition: peermsg.LogPosition{LastZxid: 5}}
	for third, want := range map[wire.ServerID]wire.ServerID{3: 2, 4: wire.Nobody} {
		if got, _ := settle(enter(start, notifications{1: looking(2, nothing), third: unelectable(2, nothing)})); got != want {
			t.Errorf("with servers 1 and %d: elected %d, want %d", third, got, want)
		}
	}
}

func TestBootstrap_ServerWithStandaloneDataElectsNoEmptyServer(t *testing.T) {
	start := StartElection{Config: three, LogPosition: has(0, 5), Stored: origin.Stored{CountsByFile: true}, Ineligible: true}
	if got, _ := settle(enter(start, notifications{1: looking(1, nothing)})); got != wire.Nobody {
		t.Errorf("elected %d, want nobody", got)
	}
}

func TestBootstrap_WaitsWithoutALimitOnceAClientHasSeenData(t *testing.T) {
	e, await := empty(t, StartElection{LogPosition: nothing})
	if w, _ := find[Waiting](e.Step(ClientSawData{}, nil)); w.Cause != origin.ClientSawData {
		t.Errorf("the elector waits for %+v, want the client's data", w)
	}
	if got := elected(e.Step(TimerExpired{await}, nil)); got != wire.Nobody {
		t.Errorf("elected server %d, want none", got)
	}
}

func TestBootstrap_DoesNotOutvoteAnEmptyServerThatKnowsOfData(t *testing.T) {
	five := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}
	for name, c := range map[string]struct {
		own  peermsg.LogPosition
		then []Event
		want wire.ServerID
	}{
		"the fifth voter is silent":  {own: nothing, want: wire.Nobody},
		"the fifth voter is empty":   {own: nothing, then: []Event{PeerConnected{Peer: 5}, Received{5, looking(wire.Nobody, nothing)}}, want: 4},
		"that server has stopped":    {own: nothing, then: []Event{PeerDisconnected{1}}, want: 4},
		"the operator gives them up": {want: 4},
	} {
		e := New(4, five)
		out := e.Step(StartElection{Config: five, LogPosition: c.own}, nil)
		for id, vote := range []wire.ServerID{wire.Nobody, 4, 4} {
			e.Step(PeerConnected{Peer: wire.ServerID(id + 1)}, nil)
			n := looking(vote, c.own)
			n.Electable = false
			out = e.Step(Received{wire.ServerID(id + 1), n}, out)
		}
		for _, ev := range c.then {
			if r, is := ev.(Received); is {
				r.Notification.Electable = false
			}
			out = e.Step(ev, out)
		}
		for i := 0; i < len(out); i++ { // every timer expires
			switch timer := out[i].(type) {
			case AwaitAbsentVoters:
				out = e.Step(TimerExpired(timer), out)
			case StartFinalizeTimer:
				out = e.Step(TimerExpired(timer), out)
			}
		}
		if got := elected(out); got != c.want {
			t.Errorf("%s: elected %d, want %d", name, got, c.want)
		}
	}
}

func TestImport_WaitsOnlyForAVoterThatMayHaveLaterFiles(t *testing.T) {
	files := StartElection{Config: three, LogPosition: peermsg.LogPosition{CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 5)}}
	e, _ := empty(t, files)
	if got := elected(e.Step(ZooKeeperProbed{Peer: 3}, nil)); got != wire.Nobody {
		t.Errorf("beside a silent voter: elected server %d, want none", got)
	}
	if got := elected(e.Step(ZooKeeperProbed{Peer: 3, Runs: true}, nil)); got != 2 {
		t.Errorf("beside ZooKeeper: elected server %d, want 2", got)
	}
	e, _ = empty(t, files)
	if got := elected(e.Step(TookOver{}, nil)); got != 2 {
		t.Errorf("after a live migration: elected server %d, want 2", got)
	}
	backup := files
	backup.Stored.History = peermsg.EpochHistory{{First: 1, Number: 1}}
	e = New(2, three)
	e.Step(PeerConnected{Peer: 1}, nil)
	e.Step(backup, nil)
	if got := elected(e.Step(Received{1, looking(2, backup.LogPosition)}, nil)); got != 2 {
		t.Errorf("after a restore: elected server %d, want 2 at once", got)
	}
}
