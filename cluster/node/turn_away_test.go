package node

import (
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// turnedAwayAfter returns when server 1, which has lost its leader at time 0, turns its clients away, or -1. change is called
// every second.
func turnedAwayAfter(t *testing.T, end zab.RoleEnded, change func(m *Machine, now time.Duration)) time.Duration {
	m := New(Options{Self: 1})
	m.Elected(0, 3)
	m.OnRoleServing()
	w := ClientWait{PeerTimeout: time.Second}
	m.RoleEnded(end)
	for now := time.Duration(0); now < time.Minute; now += time.Second {
		change(m, now)
		if w.TurnsAway(m, now) {
			if w.TurnsAway(m, now) {
				t.Error("the clients are turned away twice")
			}
			return now
		}
	}
	return -1
}

func TestClientWait_EndsEarlyOnlyIfTheServerCannotRejoin(t *testing.T) {
	const s, never = time.Second, -1
	follows := &peermsg.Notification{State: peermsg.Following, Leader: 3}
	leads := &peermsg.Notification{State: peermsg.Leading, Leader: 3}
	looks := &peermsg.Notification{State: peermsg.Looking, Leader: 3}
	type peers = map[wire.ServerID]*peermsg.Notification
	for name, c := range map[string]struct {
		end          zab.RoleEnded
		peers, later peers // later applies from the third second on
		joins        bool
		attempts     int
		want         time.Duration
	}{
		"no server is reachable":         {want: never},
		"the others have no leader":      {peers: peers{2: looks}, want: never},
		"a peer notices the loss late":   {peers: peers{2: follows}, later: peers{2: looks}, want: never},
		"the leader is unreachable":      {peers: peers{2: follows}, want: 3 * s},
		"the others elect a leader":      {peers: peers{2: looks}, later: peers{2: follows}, want: 5 * s},
		"the server catches up":          {peers: peers{2: follows, 3: leads}, joins: true, want: never},
		"the leader keeps rejecting it":  {peers: peers{3: leads}, joins: true, attempts: maxRejections, want: 3 * s},
		"its disk keeps it from joining": {peers: peers{3: leads}, want: 3 * s},
		"its tree is wrong":              {end: zab.RoleEnded{NeedSnapshot: true}, want: 0},
		"no quorum has the same tree":    {end: zab.RoleEnded{Halt: true}, want: 0},
	} {
		got := turnedAwayAfter(t, c.end, func(m *Machine, now time.Duration) {
			m.peers = c.peers
			if c.later != nil && now >= 2*s {
				m.peers = c.later
			}
			if c.joins {
				m.leader = 3
			}
			m.failedAttempts = c.attempts
		})
		if got != c.want {
			t.Errorf("%s: the clients are turned away after %v, want %v", name, got, c.want)
		}
	}
}

func TestClientWait_NewSessionsWaitOnlyWithAProspectOfALeader(t *testing.T) {
	const s, lostAt = time.Second, 20 * time.Second
	type peers = map[wire.ServerID]*peermsg.Notification
	empty := &peermsg.Notification{State: peermsg.Looking}
	empty.LostLog = true
	for name, c := range map[string]struct {
		peers                peers
		cutOffFor, frozenFor time.Duration
		want                 time.Duration
	}{
		"the others are down":           {want: 0},
		"an election is possible":       {peers: peers{2: {State: peermsg.Looking}}, want: 10 * s},
		"the other voter is empty":      {peers: peers{2: empty}, want: 0},
		"the leader is unreachable":     {peers: peers{2: {State: peermsg.Following, Leader: 3}}, want: s},
		"a partition has ended":         {cutOffFor: 3 * s, want: 3 * s},
		"a partition outlasts the role": {cutOffFor: 9 * s, want: 0},
		"the server was frozen":         {frozenFor: 3 * s, want: 3 * s},
	} {
		m := New(Options{Self: 1, ProbeInterval: s})
		m.Elected(0, 3)
		m.OnRoleServing()
		w := ClientWait{PeerTimeout: s, MaxWait: 10 * s}
		refuses := func(now time.Duration) bool {
			w.TurnsAway(m, now)
			return w.RefusesNewSessions(m, quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, now)
		}
		for now := time.Duration(0); now < lostAt-c.frozenFor; now += s / 4 {
			m.silence.IsCutOff = now >= lostAt-c.cutOffFor
			refuses(now)
		}
		m.RoleEnded(zab.RoleEnded{})
		m.peers = c.peers
		now := lostAt
		for now < time.Minute && !refuses(now) {
			now += s / 4
		}
		if now-lostAt != c.want {
			t.Errorf("%s: new sessions wait for %v, want %v", name, now-lostAt, c.want)
		}
	}
}

func TestClientWait_BeginsAnewAfterTheServerHasServed(t *testing.T) {
	m := New(Options{Self: 1})
	w := ClientWait{PeerTimeout: time.Second}
	for _, lostAt := range []time.Duration{0, time.Minute} {
		m.Elected(0, 3)
		m.OnRoleServing()
		w.TurnsAway(m, lostAt)
		m.RoleEnded(zab.RoleEnded{})
		m.peers = map[wire.ServerID]*peermsg.Notification{2: {State: peermsg.Following, Leader: 3}}
		if w.TurnsAway(m, lostAt) || !w.TurnsAway(m, lostAt+3*time.Second) {
			t.Errorf("the leader is lost at %v: the clients are not turned away 3 s later", lostAt)
		}
	}
}
