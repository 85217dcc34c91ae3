package zab

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// beginSyncs has each server join at a position, and go as far as a path without large packets allows.
func (r *leaderFixture) beginSyncs(p Position, ids ...wire.ServerID) *leaderFixture {
	for _, id := range ids {
		r.heard(id, info(id, p)).step(AcceptedEpochStored{r.l.Epoch()})
		r.heard(id, &peermsg.AckEpoch{JoinAttemptID: peermsg.JoinAttemptID(id), Epoch: r.l.Epoch(), NewlyAccepted: true, LogPosition: p.LogPosition()})
	}
	return r
}

func (r *leaderFixture) probe() *ProbeLinks { return firstEffect[ProbeLinks](r.step(Tick{}).out) }

func TestLeader_ProbesOnlyIfEveryQuorumFailsToSync(t *testing.T) {
	both := []wire.ServerID{2, 3}
	stuck := history(1, 1)
	for name, c := range map[string]struct {
		prepare func(*leaderFixture)
		probes  bool
	}{
		"both have failed":      {probes: true, prepare: func(r *leaderFixture) { r.beginSyncs(stuck, both...) }},
		"none has failed":       {prepare: func(*leaderFixture) {}},
		"one has failed":        {prepare: func(r *leaderFixture) { r.beginSyncs(stuck, 2) }},
		"one has made progress": {prepare: func(r *leaderFixture) { r.beginSyncs(stuck, 2).beginSyncs(history(2, 1), 3) }},
		"one is back with more": {prepare: func(r *leaderFixture) { r.beginSyncs(stuck, both...).heard(3, info(3, history(2, 1))) }},
		"one has succeeded":     {prepare: func(r *leaderFixture) { r.beginSyncs(stuck, both...).follow(3, stuck) }},
		"one is down":           {prepare: func(r *leaderFixture) { r.beginSyncs(stuck, both...).step(PeerDisconnected{3}) }},
	} {
		r := lead(t, 3, history(5, 1)).beginSyncs(stuck, both...)
		c.prepare(r)
		if probe := r.probe(); (probe != nil) != c.probes {
			t.Errorf("%s: probe = %+v, want one: %t", name, probe, c.probes)
		}
	}
}

func TestLeader_ThatCannotSyncStepsDownOnlyIfTheOthersReachEachOther(t *testing.T) {
	// s: the followers begin to synchronize; e: the leader is elected again; p and f: a probe passes or fails; o: a follower succeeds.
	for name, c := range map[string]struct {
		events    string
		stepsDown bool
	}{
		"only its own paths are bad":           {events: "sspssp", stepsDown: true},
		"each attempt ends its role":           {events: "sespesesp", stepsDown: true},
		"the network is bad everywhere":        {events: "ssfssfssf"},
		"it has just recovered everywhere":     {events: "ssfssssp"},
		"the others' network fails too":        {events: "sspssf"},
		"the leader's paths recover in time":   {events: "sspssop"},
		"only the others' network is repaired": {events: "ssfsspssp", stepsDown: true},
	} {
		p := history(5, 1)
		r := lead(t, 3, p)
		for _, e := range c.events {
			switch e {
			case 's':
				r.beginSyncs(history(1, 1), 2, 3)
			case 'e':
				p.RestoreRetainedState(r.l.RetainedState())
				r = lead(t, 3, p)
			case 'o':
				r.follow(2, history(1, 1))
			case 'p':
				r.step(LinksProbed{From: 2, Reached: []wire.ServerID{3}})
			case 'f':
				r.step(LinksProbed{From: 2})
			}
		}
		ended := firstEffect[RoleEnded](r.out)
		isForLinks := ended != nil && ended.Cause == peermsg.LeaveSlowLinks && strings.Contains(ended.Reason, "MTU")
		if isForLinks != c.stepsDown || !c.stepsDown && r.l.phase != synchronizing && !r.l.Serving() {
			t.Errorf("%s: the role has ended with %+v, want a step-down for its links: %t", name, ended, c.stepsDown)
		}
	}
}

func TestLeader_ThatCannotSyncIgnoresTheRatesOfItsLinks(t *testing.T) {
	r := lead(t, 3, history(5, 1)).beginSyncs(history(1, 1), 2, 3, 2, 3)
	r.l.learners[2].link.SendRate = MaxProbeBytes
	if probe := r.probe(); probe == nil || probe.Bytes != minProbeBytes {
		t.Errorf("probe = %+v, want the smallest one", probe)
	}
}
