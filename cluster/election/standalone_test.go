package election

import (
	"reflect"
	"testing"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// growth is the elector of server 2, among servers that count by their files.
type growth struct {
	*Elector
	out     []Effect
	waiting Waiting
}

func grow(config quorum.Config, own peermsg.LogPosition) *growth {
	g := &growth{Elector: New(2, config)}
	g.step(StartElection{Config: config, LogPosition: own, Stored: origin.Stored{CountsByFile: true}})
	return g
}

func (g *growth) step(ev Event) {
	out := g.Step(ev, nil)
	if w, changed := find[Waiting](out); changed {
		g.waiting = w
	}
	g.out = append(out, g.out...)
}

func (g *growth) link(id wire.ServerID, n *peermsg.Notification) {
	g.step(PeerConnected{Peer: id, Announced: origin.FromHello(peermsg.Hello{StoredData: peermsg.DataSummary{LastZxid: n.LastZxid}})})
	g.step(Received{id, n})
}

func (g *growth) endFinalizeWait() {
	timer, _ := find[StartFinalizeTimer](g.out)
	g.step(TimerExpired(timer))
}

func (g *growth) endPeriod() {
	timer, _ := find[AwaitAbsentVoters](g.out)
	g.step(TimerExpired(timer))
}

func (g *growth) waits(t *testing.T, cause origin.Cause, servers ...wire.ServerID) {
	t.Helper()
	if want := (origin.Wait{Cause: cause, Servers: servers}); !reflect.DeepEqual(g.waiting.Wait, want) || elected(g.out) != wire.Nobody {
		t.Errorf("waits with %+v, and has elected %d; want %+v", g.waiting.Wait, elected(g.out), want)
	}
}

func (g *growth) elects(t *testing.T, leader wire.ServerID, absent ...wire.ServerID) {
	t.Helper()
	if got, _ := find[Elected](g.out); !reflect.DeepEqual(got, Elected{leader, absent}) || g.waiting.Cause != origin.NoWait {
		t.Errorf("got %+v and %+v, want the leader %d without %v", got, g.waiting, leader, absent)
	}
}

func TestGrowth_GoesOnWithoutASilentVoterAfterOnePeriodAndNamesIt(t *testing.T) {
	for _, peer := range []peermsg.LogPosition{nothing, has(0, 5)} {
		g := grow(three, has(0, 5))
		g.link(1, looking(2, peer))
		g.waits(t, origin.SilentVoters, 3)
		g.endPeriod()
		g.elects(t, 2, 3)
		if !g.waiting.AllVotesCount {
			t.Error("the status would call the empty voter's data lost while it synchronizes")
		}
	}
}

func TestGrowth_DoesNotWaitOnceAllVotersAnswer(t *testing.T) {
	g := grow(three, has(0, 5))
	g.link(1, looking(2, nothing))
	g.link(3, looking(2, nothing))
	g.elects(t, 2)
}

func TestGrowth_OriginalGoesOnWithoutALostClone(t *testing.T) {
	g := grow(three, has(0, 6))
	g.link(3, unelectable(wire.Nobody, has(0, 5)))
	g.step(PeerDisconnected{3})
	g.link(1, looking(2, nothing))
	g.endPeriod()
	g.elects(t, 2, 3)
}

// A clone that starts after the original has stopped knows nothing of it, and leads if it gets the votes.
func TestGrowth_NoVoteForACloneUntilItsOriginalReportsAnotherLog(t *testing.T) {
	g := grow(three, nothing)
	g.link(1, unelectable(wire.Nobody, has(0, 6)))
	g.step(PeerDisconnected{1})
	g.link(1, &peermsg.Notification{State: peermsg.Observing, Leader: wire.Nobody}) // it crashes again while it loads its data
	g.step(PeerDisconnected{1})
	g.link(3, looking(3, has(0, 5)))
	g.waits(t, origin.SilentWithData, 1)
	if vote := g.State().Leader; vote != wire.Nobody {
		t.Errorf("votes for %d, want no vote", vote)
	}
	g.link(1, looking(3, nothing))
	g.elects(t, 3)
}

func TestGrowth_PromisesNoBootstrapWhileAVoterWithholdsItsVote(t *testing.T) {
	g := grow(fiveVoters, has(0, 5))
	g.link(3, unelectable(2, has(0, 5)))
	g.link(4, unelectable(wire.Nobody, has(0, 5)))
	g.waits(t, origin.OtherElection, 4)
}

func TestGrowth_NamesTheOriginalThatCannotLead(t *testing.T) {
	g := grow(withObserver, has(0, 5))
	g.link(4, unelectable(wire.Nobody, has(0, 6)))
	g.link(1, looking(2, nothing))
	g.link(3, looking(2, nothing))
	g.waits(t, origin.NewestCannotLead, 4)
}

// A server that joins may merely lack its other links yet.
func TestElector_OnlyItsVotersWarnIfAMemberLeadsWithoutAQuorumOfMembers(t *testing.T) {
	var trusted peermsg.LogPosition
	joiner := grow(three, trusted)
	joiner.link(1, inState(peermsg.Leading, 1, peermsg.LogPosition{CurrentEpoch: 1, LastZxid: 5}))
	joiner.elects(t, 1)
	voter := grow(three, trusted)
	voter.link(1, looking(1, has(1, 5)))
	voter.endFinalizeWait()
	voter.elects(t, 1, 3)
	member := grow(fiveVoters, has(1, 4))
	member.link(1, looking(1, has(1, 5)))
	member.step(Received{1, inState(peermsg.Leading, 1, has(1, 5))})
	member.elects(t, 1)
	leader := grow(three, has(1, 5))
	leader.link(1, looking(2, trusted))
	leader.endFinalizeWait()
	leader.elects(t, 2, 3)
}

// A serving member and an import that has only elected its leader both report a position without LogIntact.
func TestElector_EmptyVotersStillCountWhileAnImportFollows(t *testing.T) {
	imported := peermsg.LogPosition{CurrentEpoch: 1, LastZxid: 5}
	hello := peermsg.Hello{ClusterID: "zookeeper", StoredData: peermsg.DataSummary{LastZxid: 5}}
	for _, hasLooked := range []bool{true, false} {
		g := grow(fiveVoters, peermsg.LogPosition{CurrentEpoch: 2, LastZxid: 5, LogIntact: true})
		g.step(PeerConnected{Peer: 1, Announced: origin.FromHello(hello)})
		if hasLooked {
			g.step(Received{1, looking(2, imported)})
		}
		g.step(Received{1, inState(peermsg.Following, 2, imported)})
		for _, id := range []wire.ServerID{3, 4, 5} {
			g.link(id, looking(2, nothing))
		}
		g.elects(t, 2)
	}
}

func TestElector_FollowerWarnsOfSilentVotersIfItsLeaderMayOweItTheQuorum(t *testing.T) {
	var trusted peermsg.LogPosition
	for name, c := range map[string]struct {
		own, leader peermsg.LogPosition
		absent      []wire.ServerID
	}{
		"its vote has counted":           {own: trusted, leader: has(1, 5), absent: []wire.ServerID{4, 5}},
		"its vote has not counted":       {own: nothing, leader: has(1, 5)},
		"the leader has standalone data": {own: nothing, leader: has(0, 5), absent: []wire.ServerID{4, 5}},
	} {
		t.Run(name, func(t *testing.T) {
			g := grow(fiveVoters, c.own)
			g.link(3, unelectable(wire.Nobody, nothing))
			g.link(1, looking(1, c.leader))
			g.step(Received{1, inState(peermsg.Leading, 1, c.leader)})
			g.elects(t, 1, c.absent...)
		})
	}
}

func TestElector_WithoutACandidateNamesTheServerThatShouldStand(t *testing.T) {
	g := grow(fiveVoters, has(1, 4))
	g.step(StartElection{Config: fiveVoters, LogPosition: has(1, 4), Ineligible: true})
	g.link(1, unelectable(wire.Nobody, has(1, 3)))
	g.link(3, unelectable(wire.Nobody, has(1, 3)))
	g.waits(t, origin.NoWait) // it is this server, whose own status has the reason
	g.link(4, unelectable(wire.Nobody, has(1, 5)))
	g.waits(t, origin.OtherElection, 4)
	g.step(PeerDisconnected{4})
	g.waits(t, origin.NoWait)
}

func TestGrowth_IgnoresAProbeThatALinkHasOvertaken(t *testing.T) {
	answered := grow(fiveVoters, has(0, 5))
	answered.link(1, looking(2, nothing))
	answered.link(3, looking(2, has(0, 4)))
	answered.step(PeerProbeResult{Peer: 3, Listening: true, HasData: true})
	answered.endPeriod()
	answered.elects(t, 2, 4, 5)

	loading := grow(three, has(0, 5))
	loading.link(1, looking(2, nothing))
	loading.step(PeerConnected{Peer: 3})
	loading.step(PeerProbeResult{Peer: 3})
	loading.endPeriod()
	loading.waits(t, origin.SilentVoters, 3)
}

// The status says whether empty voters have lost data.
func TestElector_ReportsWhenEmptyVotersStopCounting(t *testing.T) {
	g := grow(fiveVoters, nothing)
	if !g.waiting.AllVotesCount {
		t.Error("empty voters do not count at the first start")
	}
	g.link(1, unelectable(wire.Nobody, has(1, 5)))
	if g.waiting.AllVotesCount {
		t.Error("empty voters count beside a member")
	}
}

func TestElector_EmptiedServerSaysThatItMustJoin(t *testing.T) {
	g := grow(three, nothing)
	g.step(StartElection{Config: three, LogPosition: nothing, Ineligible: true, WasEmptied: true})
	g.link(1, looking(1, nothing))
	g.waits(t, origin.MustJoin)
}
