package silence

import (
	"maps"
	"slices"
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
)

const (
	ms        = time.Millisecond
	heartbeat = 125 * ms
	forever   = time.Hour
)

type ids = []wire.ServerID

var (
	three    = quorum.Config{Voters: ids{1, 2, 3}}
	weighted = quorum.Config{Voters: ids{1, 2, 3}, Groups: quorum.Groups{
		Of: map[wire.ServerID]int64{1: 1, 2: 1, 3: 1}, Weights: map[wire.ServerID]int64{1: 3}}}
	five = quorum.Config{Voters: ids{1, 2, 3, 4, 5}}
)

// peer describes a link of server 1, which delivers nothing in the interval (from, until).
type peer struct {
	from, until          time.Duration
	isCutOff, isReplaced bool
}

type peers = map[wire.ServerID]peer
type times = map[wire.ServerID]time.Duration

// play observes the links for 20 s. It returns when each was closed, and the state at 2 s.
func play(reconnects bool, role Role, links peers) (closed times, early State) {
	m := New(Options{Self: 1, PeerTimeout: time.Second, MaxSilence: 10 * time.Second})
	m.SetRole(role)
	closed = make(times)
	for now := time.Duration(0); now < 20*time.Second; now += heartbeat {
		for _, id := range slices.Sorted(maps.Keys(links)) {
			p := links[id]
			seen := Link{Now: now, Timeout: time.Second, Reconnects: reconnects,
				PeerIsCutOff: p.isCutOff, IsReplaced: p.isReplaced}
			if p.from < now && now < p.until {
				seen.Silence = now - p.from
			}
			if closed[id] == 0 && !m.Observe(id, seen) {
				closed[id] = now
			}
		}
		if now == 2*time.Second {
			early = m.State()
		}
	}
	return closed, early
}

func TestMonitor_ClosesASilentLinkOnlyIfThatCanHelp(t *testing.T) {
	const timeout, syncLimit = 1125 * ms, 10125 * ms
	heard := peer{}
	dead := peer{until: forever}
	for name, c := range map[string]struct {
		role     Role
		links    peers
		closed   times
		isCutOff bool // at 2 s
	}{
		"the leader is silent": {role: Role{Leader: 2, Config: three}, links: peers{2: dead, 3: heard}, closed: times{2: timeout}},
		"a follower is silent": {role: Role{Leader: 1, Config: three}, links: peers{2: dead, 3: heard}, closed: times{2: timeout}},
		"all are silent for a while": {role: Role{Leader: 2, Config: three},
			links: peers{2: {until: 9 * time.Second}, 3: {until: 9 * time.Second}}, isCutOff: true},
		"all stay silent": {role: Role{Leader: 1, Config: three}, links: peers{2: dead, 3: dead},
			closed: times{2: syncLimit, 3: syncLimit}, isCutOff: true},
		"the third server is down": {role: Role{Leader: 2, Config: three}, links: peers{2: {until: 5 * time.Second}}, isCutOff: true},
		"the links fail half a second apart": {role: Role{Leader: 2, Config: three},
			links: peers{2: {until: 3 * time.Second}, 3: {from: 500 * ms, until: 3 * time.Second}}, isCutOff: true},
		"the leader's link resumes a second later": {role: Role{Leader: 2, Config: three},
			links: peers{2: {until: 4250 * ms}, 3: {until: 3 * time.Second}}, isCutOff: true},
		"the leader has died meanwhile": {role: Role{Leader: 2, Config: three}, links: peers{2: dead, 3: {until: 3 * time.Second}},
			closed: times{2: 4500 * ms}, isCutOff: true},
		"there is no role to keep": {role: Role{Leader: wire.Nobody, Config: three}, links: peers{2: dead, 3: dead},
			closed: times{2: timeout, 3: timeout}},
		"the role is obsolete": {role: Role{Leader: 2, Config: five, IsObsolete: true}, links: peers{2: dead, 3: heard}, closed: times{2: timeout}},
		"the others have replaced a leader that only this server hears": {role: Role{Leader: 2, Config: five, IsObsolete: true},
			links: peers{2: {isCutOff: true}, 3: heard, 4: {isCutOff: true}}, closed: times{2: timeout}, isCutOff: true},
		"a peer has another leader, but this one has a quorum": {role: Role{Leader: 2, Config: five, IsObsolete: true},
			links: peers{2: heard, 3: heard, 4: heard}},
		"the peer has moved": {role: Role{Leader: 2, Config: three}, links: peers{2: {until: forever, isReplaced: true}},
			closed: times{2: timeout}},
		"the leader is in the minority too": {role: Role{Leader: 2, Config: five},
			links: peers{2: {isCutOff: true}, 3: {until: 5 * time.Second}}, isCutOff: true},
		"only the leader is heard, and it has a quorum": {role: Role{Leader: 2, Config: five}, links: peers{2: heard, 3: {until: 5 * time.Second}}},
		"an observer is no part of a quorum": {role: Role{Leader: 2, Config: quorum.Config{Voters: ids{1, 2, 3}, Observers: ids{4}}},
			links: peers{2: {until: 5 * time.Second}, 4: heard}, isCutOff: true},
		"an observer does not count itself": {role: Role{Leader: 2, Config: quorum.Config{Voters: ids{2, 3, 4}, Observers: ids{1}}},
			links: peers{2: {until: 5 * time.Second}, 3: heard}, isCutOff: true},
		"a change of members needs both quorums": {
			role:  Role{Leader: 1, Config: quorum.Config{Voters: ids{1, 2, 3}, Next: &quorum.Config{Voters: ids{1, 3, 4}}}},
			links: peers{2: heard, 3: {until: 5 * time.Second}}, isCutOff: true},
		"weights count": {role: Role{Leader: 2, Config: weighted}, links: peers{2: dead, 3: dead}, closed: times{2: timeout, 3: timeout}},
	} {
		closed, early := play(true, c.role, c.links)
		if !maps.Equal(closed, c.closed) || early.IsCutOff != c.isCutOff {
			t.Errorf("%s: closed %v, cut off %v; want %v, %v", name, closed, early.IsCutOff, c.closed, c.isCutOff)
		}
	}
}

func TestMonitor_AllowsForExponentialBackoff(t *testing.T) {
	links := peers{2: {until: 6 * time.Second}, 3: {until: 3 * time.Second}}
	if closed, _ := play(false, Role{Leader: 2, Config: three}, links); len(closed) > 0 {
		t.Errorf("closed %v, although TCP may retransmit only after as long again as the silence", closed)
	}
}

func TestMonitor_ForgetsAnOutageOnceTheLinkDelivers(t *testing.T) {
	m := New(Options{Self: 1, PeerTimeout: time.Second, MaxSilence: 10 * time.Second})
	m.SetRole(Role{Leader: 2, Config: three})
	observe := func(id wire.ServerID, now, silence time.Duration) bool {
		return m.Observe(id, Link{Now: now, Silence: silence, Timeout: time.Second})
	}
	observe(2, 8*time.Second, 8*time.Second)
	if s := m.State(); !m.NeedsReplies() || !s.Equal(State{IsCutOff: true, Silent: ids{2}}) {
		t.Errorf("during the outage: state %+v, needs replies %v", s, m.NeedsReplies())
	}
	observe(2, 9*time.Second, 0)
	observe(3, 9*time.Second, 500*ms)
	if s := m.State(); m.NeedsReplies() || !s.Equal(State{}) {
		t.Errorf("after the outage: state %+v, needs replies %v", s, m.NeedsReplies())
	}
	observe(3, 11*time.Second, 0)
	if observe(2, 11*time.Second, 1125*ms) {
		t.Error("an earlier outage delays the failover")
	}
}

func TestMonitor_StaysCutOffUntilTheRoleEnds(t *testing.T) {
	for _, leader := range []wire.ServerID{1, 2} {
		m := New(Options{Self: 1, PeerTimeout: time.Second, MaxSilence: 10 * time.Second})
		m.SetRole(Role{Leader: leader, Config: five})
		m.Observe(2, Link{Silence: 2 * time.Second, Timeout: time.Second})
		m.Forget(2)
		m.Observe(3, Link{Timeout: time.Second})
		m.SetRole(Role{Leader: leader, Config: five})
		if !m.State().IsCutOff {
			t.Errorf("leader %d: the end of a silent link counts as a quorum", leader)
		}
		if m.SetRole(Role{Leader: wire.Nobody, Config: five}); m.State().IsCutOff {
			t.Errorf("leader %d: a server without a role is cut off", leader)
		}
	}
}

func TestMonitor_LeaderIsCutOffOnlyWhileSilentLinksCostItsQuorum(t *testing.T) {
	m := New(Options{Self: 1, PeerTimeout: time.Second, MaxSilence: 10 * time.Second})
	m.SetRole(Role{Leader: 1, Config: five})
	var before State
	for i, step := range []struct {
		peer    wire.ServerID
		silence time.Duration
		want    State
	}{
		{peer: 2, silence: 2 * time.Second, want: State{IsCutOff: true, Silent: ids{2}}},
		{peer: 2, want: State{IsCutOff: true}},
		{peer: 3, want: State{}},
		{peer: 3, silence: 2 * time.Second, want: State{IsCutOff: true, Silent: ids{3}}},
		{peer: 2, silence: 2 * time.Second, want: State{IsCutOff: true, Silent: ids{2, 3}}},
	} {
		m.Observe(step.peer, Link{Silence: step.silence, Timeout: time.Second})
		got := m.State()
		if !got.Equal(step.want) || got.Equal(before) {
			t.Errorf("step %d: state %+v after %+v, want %+v", i, got, before, step.want)
		}
		before = got
	}
	m = New(Options{Self: 1, PeerTimeout: time.Second})
	m.SetRole(Role{Leader: 1, Config: five})
	if m.Observe(2, Link{Timeout: time.Second}); m.State().IsCutOff {
		t.Error("a leader without a silent link is cut off, although only Zab knows which quorum it counts by")
	}
}

func TestMonitor_KeepsANewLeaderThatWasCutOffBeforeItsElection(t *testing.T) {
	m := New(Options{Self: 1, PeerTimeout: time.Second, MaxSilence: 10 * time.Second})
	m.SetRole(Role{Leader: 3, Config: five, IsObsolete: true})
	for now := time.Minute; now < time.Minute+5*time.Second; now += heartbeat {
		if now == time.Minute+2*time.Second {
			m.SetRole(Role{Leader: 2, Config: five, IsObsolete: true})
		}
		seen := Link{Now: now, Timeout: time.Second, PeerIsCutOff: now < time.Minute+2500*ms}
		if !m.Observe(2, seen) {
			t.Fatalf("the link to the new leader is closed at %v", now)
		}
	}
}
