package zab

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/backlog"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// backlogUntil ticks twice a second until a time or an effect of type E. The links to the given learners carry rate bytes a
// second, and have had a backlog since the last call without them.
func backlogUntil[E Effect](r *leaderFixture, until time.Duration, rate int, slow ...wire.ServerID) *E {
	for r.l.now < until {
		now := r.l.now + 500*time.Millisecond
		for _, id := range slow {
			r.step(LinkBacklog{Peer: id, Delay: now, SendRate: rate})
		}
		if e := firstEffect[E](r.step(Tick{Now: now}).out); e != nil {
			return e
		}
	}
	return nil
}

func withWriteInFlight(t *testing.T) *leaderFixture {
	r := servingThree(t).step(submit(1)).step(Flush{})
	r.l.o.SyncTimeout = 10 * time.Second
	return r.step(Logged{r.l.pipeline.proposed})
}

func TestLeader_StepsDownOnlyForAQuorumWithFasterLinks(t *testing.T) {
	r := withWriteInFlight(t)
	probe := backlogUntil[ProbeLinks](r, 5*time.Second, 250_000, 2, 3)
	if probe == nil || probe.From != 2 || !slices.Equal(probe.To, []wire.ServerID{3}) || probe.Bytes != 2_000_000 {
		t.Fatalf("probe = %+v, want server 2 to send server 3 what four times the rate carries", probe)
	}
	r.step(LinksProbed{From: 2})
	if probe = backlogUntil[ProbeLinks](r, time.Minute, 250_000, 2, 3); probe == nil || probe.From != 3 {
		t.Fatalf("next probe = %+v, want one from server 3", probe)
	}
	r.step(LinksProbed{From: 3, Reached: []wire.ServerID{2}})
	if firstEffect[RoleEnded](r.out) == nil || firstEffect[StepDown](r.out) == nil || firstEffect[ResetLink](r.out) == nil {
		t.Errorf("effects = %v, want the leader to become ineligible, reset its links and end", r.out)
	}
}

func TestLeader_CountsAllLearnersThatShareItsUplink(t *testing.T) {
	if probe := backlogUntil[ProbeLinks](withWriteInFlight(t), 5*time.Second, 250_000, 2, 3, 4); probe == nil || probe.Bytes != 3_000_000 {
		t.Errorf("probe = %+v, want twice what three links carry", probe)
	}
	if probe := backlogUntil[ProbeLinks](withWriteInFlight(t), 5*time.Second, 1_000_000, 2, 3, 4); probe != nil {
		t.Errorf("probe = %+v, which an uplink as fast as the leader's could pass", probe)
	}
}

func TestLeader_StepsDownForOneFollowersWritesOnlyIfItsOwnPortIsSlow(t *testing.T) {
	for name, c := range map[string]struct {
		reached   []wire.ServerID
		stepsDown bool
	}{
		"the leader's port":   {[]wire.ServerID{2}, true},
		"only that link":      {[]wire.ServerID{2, 1}, false},
		"the follower's port": {[]wire.ServerID{1}, false},
		"all links":           {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := servingThree(t)
			r.step(LinkBacklog{Peer: 2, Delay: slowLinkDelay, ReceiveRate: 64_000}).step(Tick{})
			if probe := firstEffect[ProbeLinks](r.out); probe == nil || probe.From != 3 || !slices.Equal(probe.To, []wire.ServerID{2, 1}) {
				t.Fatalf("probe = %+v, want server 3 to send to server 2 and the leader", probe)
			}
			wantEffect[RoleEnded](t, r.step(LinksProbed{From: 3, Reached: c.reached}).out, c.stepsDown)
		})
	}
}

// Server 2's large write has only just reached the leader, so the link to server 3 shows no delay yet.
func TestLeader_ResetsALinkThatALargeProposalHasJustEntered(t *testing.T) {
	const rate = 64_000
	for bytes, want := range map[int]bool{rate: true, rate / 2: false} {
		r := servingThree(t)
		r.step(LinkBacklog{Peer: 2, Delay: slowLinkDelay, ReceiveRate: rate}).step(Tick{})
		r.step(Submit{NowMillis: 1, Requests: []schema.Record{{Op: wire.OpSetData, Body: make([]byte, bytes)}}}).step(Flush{})
		wantEffect[RoleEnded](t, r.step(LinksProbed{From: 3, Reached: []wire.ServerID{2}}).out, true)
		if isReset := slices.Contains(r.out, Effect(ResetLink{3})); isReset != want {
			t.Errorf("after a write of %d bytes, the link to server 3 is reset: %t, want %t", bytes, isReset, want)
		}
	}
}

func TestLeader_WaitsForLinksThatAreAllSlow(t *testing.T) {
	r := withWriteInFlight(t)
	if ended := backlogUntil[RoleEnded](r, time.Minute, 10_000, 2, 3); ended != nil || len(r.l.learners) != 3 {
		t.Errorf("the role has ended with %+v, and %d learners are left; want all three kept", ended, len(r.l.learners))
	}
}

func TestLeader_ProbesNothingWhileAQuorumIsFedOrCannotElect(t *testing.T) {
	for name, prepare := range map[string]func(*leaderFixture) []wire.ServerID{
		"one slow follower": func(*leaderFixture) []wire.ServerID { return []wire.ServerID{2, 4} },
		"the other is down": func(r *leaderFixture) []wire.ServerID {
			r.step(PeerDisconnected{3})
			return []wire.ServerID{2}
		},
		"the other's disk is damaged": func(r *leaderFixture) []wire.ServerID {
			r.l.learners[3].diskFault = peermsg.DiskDamaged
			return []wire.ServerID{2, 3}
		},
	} {
		r := withWriteInFlight(t)
		if probe := backlogUntil[ProbeLinks](r, 8*time.Second, 1000, prepare(r)...); probe != nil {
			t.Errorf("%s: the leader asks for %+v", name, probe)
		}
	}
}

func TestLeader_ResetsTheLinkOfAFollowerThatLagsForSyncLimit(t *testing.T) {
	r := servingThree(t)
	r.l.o.SyncTimeout = 10 * time.Second
	// Server 3 acknowledges one write in ten, so it is never silent, and its lag grows by 0.9 s a second.
	for i := 1; i < 100; i++ {
		z := r.step(submit(1)).step(Flush{}).l.pipeline.proposed
		r.step(Logged{z}).acks(z, 2, 4).acks(wire.MakeZxid(2, uint32(i/10)), 3)
		if reset := backlogUntil[ResetLink](r, r.l.now+time.Millisecond, 1000, 3); reset != nil {
			if reset.Peer != 3 || r.l.now > 12500*time.Millisecond || r.l.now < 10*time.Second {
				t.Errorf("the link to server %d is reset at %v, want that to server 3 once it lags by 10 s", reset.Peer, r.l.now)
			}
			// The reset may have discarded the Leave, so the next attempt to join gets it again, and no later one.
			dismissed := r.l.joinAttempts[3]
			for next, want := range []bool{true, false} {
				r.step(Received{From: 3, Message: &peermsg.FollowerInfo{JoinAttemptID: dismissed + 1 + peermsg.JoinAttemptID(next), Voter: true}})
				isRepeated := slices.ContainsFunc(r.out, func(e Effect) bool {
					send, _ := e.(Send)
					leave, isLeave := send.Message.(*peermsg.Leave)
					return isLeave && send.To == 3 && leave.JoinAttemptID == dismissed && leave.IsForLag()
				})
				if isRepeated != want {
					t.Errorf("attempt %d: the Leave is repeated: %t, want %t", next, isRepeated, want)
				}
			}
			return
		}
	}
	t.Error("the lagging follower is never told")
}

func TestLeader_ConfirmsItsLeadershipWhileItStepsDown(t *testing.T) {
	r := withWriteInFlight(t).step(Shutdown{}).step(ConfirmLeadership{Token: "lease"})
	if firstEffect[SyncPoint](r.out) != nil || r.l.Stats().PendingSyncs != 0 {
		t.Fatalf("effects = %v, pending syncs = %d; want no answer without a quorum, and no sync", r.out, r.l.Stats().PendingSyncs)
	}
	if p := firstEffect[SyncPoint](r.confirm(2).out); p == nil || p.Token != "lease" {
		t.Errorf("effects = %v, want the confirmation", r.out)
	}
}

func TestLeader_StaysIfTheServersWithFasterLinksAreNoQuorum(t *testing.T) {
	for reached, stepsDown := range map[string]bool{"3": false, "34": true} {
		p := history(5, 5)
		r := lead(t, 5, p).heard(3, info(3, p)).follow(2, p).follow(3, p).follow(4, p).follow(5, p)
		backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3, 4, 5)
		r.step(PeerDisconnected{3}).step(LinkBacklog{Peer: 3}) // a server whose congested link has timed out still votes
		wantEffect[RoleEnded](t, r.step(LinksProbed{From: 2, Reached: serverIDs(reached)}).out, stepsDown)
	}
}

func TestLeader_StaysIfTheFollowersWritesNoLongerWait(t *testing.T) {
	for _, e := range []Event{LinkBacklog{Peer: 2}, PeerDisconnected{2}} {
		r := servingThree(t)
		r.step(LinkBacklog{Peer: 2, Delay: slowLinkDelay, ReceiveRate: 64_000}).step(Tick{})
		wantEffect[RoleEnded](t, r.step(e).step(LinksProbed{From: 3, Reached: serverIDs("2")}).out, false)
	}
}

// Each backlog ends while its probe runs. A slow port under bursts looks like that, and so does a flapping network, in which
// an election would help nobody. The leader steps down once a backlog outlasts a probe.
func TestLeader_StaysWhileEachBacklogEndsBeforeItsProbe(t *testing.T) {
	r := withWriteInFlight(t)
	slow := backlog.Estimate{Delay: slowLinkDelay, SendRate: 107_000}
	probe := func() LinksProbed {
		p := firstEffect[ProbeLinks](r.step(LinkBacklog{2, slow}).step(LinkBacklog{3, slow}).step(Tick{}).out)
		if p == nil {
			t.Fatalf("effects = %v, want a probe", r.out)
		}
		return LinksProbed{From: p.From, Reached: p.To}
	}
	for range 3 {
		passed := probe()
		wantEffect[RoleEnded](t, r.step(LinkBacklog{Peer: 2}).step(LinkBacklog{Peer: 3}).step(passed).out, false)
		r.step(Tick{})
	}
	wantEffect[RoleEnded](t, r.step(probe()).out, true)
}

func TestLeader_DoesNotBlameItsPortAfterAProbeThatLeftItOut(t *testing.T) {
	r := withWriteInFlight(t)
	backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3)
	r.step(LinkBacklog{Peer: 2}).step(LinkBacklog{Peer: 3, Delay: slowLinkDelay, ReceiveRate: 64_000})
	wantEffect[RoleEnded](t, r.step(LinksProbed{From: 2, Reached: serverIDs("3")}).out, false)
}

func TestLeader_ProbesNothingForABusyFollowerOrASlowObserver(t *testing.T) {
	for peer, delay := range map[wire.ServerID]time.Duration{2: time.Second, 4: time.Minute} {
		r := servingThree(t).step(LinkBacklog{Peer: peer, Delay: delay, ReceiveRate: 64_000})
		wantEffect[ProbeLinks](t, r.step(Tick{}).out, false)
	}
}

// The follower's heartbeats arrive faster than it confirms the leader's, but it forwards nothing.
func TestLeader_ProbesNothingForAQuietFollowerThatReadsSlowly(t *testing.T) {
	slow := backlog.Estimate{Delay: slowLinkDelay, IsQuiet: true, SendRate: 60, ReceiveRate: 160}
	r := servingThree(t)
	wantEffect[ProbeLinks](t, r.step(LinkBacklog{2, slow}).step(Tick{}).out, false)
	wantEffect[ProbeLinks](t, r.step(LinkBacklog{3, slow}).step(Tick{}).out, true) // now no quorum is fed
}

func TestLeader_ProbesOnceAtATimeWithPausesThatDoubleUntilTheLinksRecover(t *testing.T) {
	r := withWriteInFlight(t)
	backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3)
	wantEqual(t, "a second probe", backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3), nil)
	pauseAfter := func(events ...Event) float64 {
		began := r.l.now
		for _, e := range events {
			r.step(e)
		}
		backlogUntil[ProbeLinks](r, began+time.Minute, 1000, 2, 3)
		return (r.l.now - began).Seconds()
	}
	failure := LinksProbed{From: 2}
	for _, want := range []float64{1, 2, 4, 8, 16, 16} {
		wantEqual(t, "pause", pauseAfter(failure), want)
	}
	wantEqual(t, "pause after a recovery", pauseAfter(failure, LinkBacklog{Peer: 2}, Tick{}), 0.5) // the next tick
	wantEqual(t, "next pause", pauseAfter(failure), 1)
}

func TestLeader_SynchronizesBeyondInitLimitOnlyWhileTheLinkHasABacklog(t *testing.T) {
	r := synchronizingWith(t, history(5, 3), history(3, 3))
	wantEqual(t, "end of the role", backlogUntil[RoleEnded](r, time.Minute, 1000, 2), nil)
	r.step(LinkBacklog{Peer: 2})
	wantEffect[RoleEnded](t, r.step(Tick{time.Minute + time.Second}).out, true)
}

func TestLeader_ProbesLinksThatHoldUpItsSynchronization(t *testing.T) {
	p := history(3, 3)
	r := synchronizingWith(t, history(5, 3), p).heard(3, info(3, p)).accepts(3, 2)
	backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3)
	r.step(LinksProbed{From: 2, Reached: serverIDs("3")})
	wantEqual(t, "report", firstEffect[SlowLinks](r.out), &SlowLinks{From: 2, BytesPerSecond: 1000})
}

func TestLeader_CutsAPauseShortOnceAllWritesWait(t *testing.T) {
	slow := backlog.Estimate{Delay: slowLinkDelay, ReceiveRate: 64_000}
	probing := func() *leaderFixture {
		return servingThree(t).step(LinkBacklog{2, slow}).step(Tick{})
	}
	wantEffect[ProbeLinks](t, probing().step(LinkBacklog{3, slow}).step(Tick{}).out, false)
	r := probing().step(LinksProbed{From: 3})
	wantEffect[ProbeLinks](t, r.step(Tick{}).out, false)
	wantEffect[ProbeLinks](t, r.step(LinkBacklog{3, slow}).step(Tick{}).out, true)
}
