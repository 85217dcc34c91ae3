package zab

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func syncFrom(id wire.ServerID, token string) Sync {
	return Sync{Token: token, From: id, JoinID: peermsg.JoinAttemptID(id)}
}

func (r *leaderFixture) wantAnswered(want ...any) {
	r.t.Helper()
	var got []any
	for _, f := range r.out {
		if p, ok := f.(SyncPoint); ok {
			got = append(got, p.Token)
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("answered syncs = %v, want %v", got, want)
	}
}

// leaderOfFive returns the leader of voters 1 to 3, with the observers 4 and 5.
func leaderOfFive(t *testing.T) *leaderFixture {
	p := history(5, 5)
	return lead(t, 3, p).follow(2, p).follow(3, p).follow(4, p).follow(5, p)
}

func TestSync_SkipsTheRoundOnlyIfSenderAndLeaderAreAQuorum(t *testing.T) {
	type ids = []wire.ServerID
	three := ids{1, 2, 3}
	weighted := func(weights ...int64) quorum.Config {
		c := quorum.Config{Voters: three, Groups: quorum.Groups{Of: map[wire.ServerID]int64{}, Weights: map[wire.ServerID]int64{}}}
		for i, id := range three {
			c.Groups.Of[id] = 1
			c.Groups.Weights[id] = weights[i]
		}
		return c
	}
	for name, c := range map[string]struct {
		config       quorum.Config
		withoutRound ids
	}{
		"three voters":   {config: quorum.Config{Voters: three}, withoutRound: ids{2, 3}},
		"four voters":    {config: quorum.Config{Voters: ids{1, 2, 3, 4}}},
		"five voters":    {config: quorum.Config{Voters: ids{1, 2, 3, 4, 5}}},
		"joint":          {config: quorum.Config{Voters: three, Next: &quorum.Config{Voters: ids{1, 3, 4}}}, withoutRound: ids{3}},
		"edited files":   {config: quorum.Config{Voters: ids{1, 2, 4}, Former: []quorum.Config{{Voters: three}}}, withoutRound: ids{2}},
		"leader leaves":  {config: quorum.Config{Voters: three, Next: &quorum.Config{Voters: ids{2, 3, 4}}}},
		"a heavy voter":  {config: weighted(1, 1, 2), withoutRound: ids{3}},
		"without weight": {config: weighted(1, 1, 0), withoutRound: ids{2}},
	} {
		for _, sender := range (ids{1, 2, 3, 4, 5, 6}) {
			r := leaderOfFive(t)
			r.l.configure(c.config)
			r.step(syncFrom(sender, "sync"))
			answered := firstEffect[SyncPoint](r.out) != nil
			_, asked := told[*peermsg.VerifyLeader](r.out, 2)
			if want := slices.Contains(c.withoutRound, sender); answered != want || asked == want {
				t.Errorf("%s, from server %d: effects = %v, want an answer without a round: %v", name, sender, r.out, want)
			}
		}
	}
}

func TestSync_WithoutARoundObservesUncommittedWrites(t *testing.T) {
	r := leaderOfFive(t).step(submit(2)).step(syncFrom(2, "sync"))
	if p := firstEffect[SyncPoint](r.out); p == nil || p.Zxid != wire.MakeZxid(2, 2) {
		t.Errorf("effects = %v, want a sync point at the second write", r.out)
	}
}

func TestSync_DoesNotCountAnEarlierJoinAttempt(t *testing.T) {
	leaderOfFive(t).step(Sync{Token: "stale", From: 2, JoinID: 1}).wantAnswered()
}

func TestSync_DoesNotCountAVoterThatIsStillJoining(t *testing.T) {
	leaderOfFive(t).heard(3, info(3, history(5, 5))).step(syncFrom(3, "early")).wantAnswered()
}

func TestSync_CountsAWipedVoterOnlyAfterAQuorumWithoutIt(t *testing.T) {
	r := leaderOfFive(t).follow(3, Position{LostLog: true})
	r.step(syncFrom(3, "before")).wantAnswered()
	r.confirm(2).wantAnswered("before")
	r.follow(3, history(5, 5)).step(syncFrom(3, "after")).wantAnswered("after")
}

func TestSync_ConfirmsNothingForOtherServersOrLeases(t *testing.T) {
	r := leaderOfFive(t).step(syncFrom(4, "observer")).step(Sync{Token: "leader"}).step(ConfirmLeadership{Token: "lease"})
	r.step(syncFrom(2, "follower")).wantAnswered("follower")
	r.step(Flush{}).answers(2).wantAnswered("observer", "leader", "lease")
}

func TestSync_KeepsTheOrderOfAPromotedObserver(t *testing.T) {
	r := leaderOfFive(t).step(syncFrom(4, "first")).step(syncFrom(5, "other")).step(syncFrom(4, "second"))
	r.l.configure(quorum.Config{Voters: []wire.ServerID{1, 2, 4}})
	r.step(syncFrom(4, "third")).wantAnswered("first", "second", "third")
	r.step(Flush{}).answers(2).wantAnswered("other")
}

// startsRound flushes the leader, and returns the round that it asks server 2 to acknowledge.
func (r *leaderFixture) startsRound() uint64 {
	r.t.Helper()
	out := r.out
	m, ok := told[*peermsg.VerifyLeader](append(out, r.step(Flush{}).out...), 2)
	if !ok {
		r.t.Fatal("no round has started")
	}
	return m.Round
}

func (r *leaderFixture) acknowledges(id wire.ServerID, round uint64) *leaderFixture {
	return r.heard(id, &peermsg.VerifyLeaderAck{JoinAttemptID: peermsg.JoinAttemptID(id), Round: round})
}

func TestSync_WaitsForItsOwnRoundOnly(t *testing.T) {
	r := leaderOfFive(t)
	first := r.step(Sync{Token: "first"}).startsRound()
	second := r.step(Sync{Token: "second"}).step(Sync{Token: "third"}).startsRound()
	r.step(Sync{Token: "after both have started"})
	r.acknowledges(2, first).wantAnswered("first")
	r.acknowledges(3, first).wantAnswered()
	r.acknowledges(2, second).wantAnswered("second", "third")
	r.step(Flush{}).wantAnswered()
	r.acknowledges(3, second).wantAnswered()
}

// asked returns the round that the last step has asked a server to acknowledge, or 0.
func (r *leaderFixture) asked(id wire.ServerID) uint64 {
	if m, ok := told[*peermsg.VerifyLeader](r.out, id); ok {
		return m.Round
	}
	return 0
}

func TestSync_AsksALaggingVoterForOneRoundAtATime(t *testing.T) {
	r := leaderOfFive(t)
	var lastAsked, round uint64
	for range 100 {
		round = r.step(Sync{Token: "by server 2"}).asked(2)
		lastAsked = max(lastAsked, r.asked(3))
		r.acknowledges(2, round).wantAnswered("by server 2")
	}
	wantEqual(t, "rounds sent to a silent voter", lastAsked, maxRoundLag+1)

	round = r.step(Sync{Token: "by server 3"}).asked(2) // server 2 has failed
	wantEqual(t, "round after an early acknowledgement", r.acknowledges(3, 1).asked(3), 0)
	wantEqual(t, "round after the last acknowledgement", r.acknowledges(3, lastAsked).asked(3), round)
	wantEqual(t, "round after a copy of it", r.acknowledges(3, lastAsked).asked(3), 0)
	r.acknowledges(3, round).wantAnswered("by server 3")

	for range 100 { // distance alone is no lag
		round++
		r.step(Sync{Token: "overlapping"})
		wantEqual(t, "round after catching up", max(r.asked(3), r.step(Flush{}).asked(3)), round)
	}
}

func TestSync_AsksForOneRoundAtATimeOnALinkWithABacklog(t *testing.T) {
	r := leaderOfFive(t).step(LinkBacklog{Peer: 3, Delay: time.Second})
	wantEqual(t, "first round", r.step(Sync{Token: "first"}).asked(3), 1)
	wantEqual(t, "overlapping round", r.step(Sync{Token: "second"}).step(Flush{}).asked(3), 0)
	wantEqual(t, "round after the acknowledgement", r.acknowledges(3, 1).asked(3), 2)
	r.acknowledges(3, 2).wantAnswered("second")
}

func TestSync_CountsAnAcknowledgementForEarlierRoundsButNotForLaterOnes(t *testing.T) {
	r := leaderOfFive(t)
	r.l.configure(quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}})
	first := r.step(Sync{Token: "first"}).startsRound()
	second := r.step(Sync{Token: "second"}).startsRound()
	r.acknowledges(2, second).wantAnswered()
	r.acknowledges(3, first).wantAnswered("first")
	r.acknowledges(2, first).wantAnswered() // a copy may come late, on the link's second connection
	r.acknowledges(4, second).wantAnswered("second")
}

func TestSync_ABurstSharesOneRound(t *testing.T) {
	r := leaderOfFive(t).step(Sync{Token: "first"})
	for range 3 {
		wantEqual(t, "round before the flush", r.step(Sync{Token: "burst"}).asked(2), 0)
	}
	wantEqual(t, "round at the flush", r.step(Flush{}).asked(2), 2)
	r.acknowledges(2, 2).wantAnswered("first", "burst", "burst", "burst")
}

func TestSync_DoesNotRepeatASkippedRoundThatAQuorumHasVerified(t *testing.T) {
	r := leaderOfFive(t).step(LinkBacklog{Peer: 3, Delay: time.Second})
	r.step(Sync{Token: "first"}).step(Sync{Token: "second"}).step(Flush{})
	r.acknowledges(2, 2).wantAnswered("first", "second")
	wantEqual(t, "round after the late acknowledgement", r.acknowledges(3, 1).asked(3), 0)
	wantEqual(t, "round for the next sync", r.step(Sync{Token: "third"}).asked(3), 3)
}

func TestSync_DoesNotCountTheAcknowledgementOfAVoterThatIsStillJoining(t *testing.T) {
	r := leaderOfFive(t).heard(3, info(3, history(5, 5)))
	round := r.step(Sync{Token: "sync"}).startsRound()
	r.acknowledges(3, round).wantAnswered()
	r.acknowledges(2, round).wantAnswered("sync")
}
