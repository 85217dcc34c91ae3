//go:build integration

package hostile

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// TestClientPort_SurvivesEveryAttacker runs each attacker against its own server.
func TestClientPort_SurvivesEveryAttacker(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "client_memory_evicted", "descriptors_evicted")
	for _, a := range clientAttackers() {
		if !servertest.LongTestsEnabled() && !slices.Contains(strongest, a.name) {
			continue
		}
		t.Run(a.name, func(t *testing.T) { runAttack(t, &a) })
	}
}

// strongest names one attacker for each resource that a server could exhaust. The other attackers run only in long
// tests.
var strongest = []string{"garbage behind a hello", "half frames, of a megabyte", "many connections", "refused writes of a megabyte",
	"never reads a megabyte", "multiRead of gigabytes", "10,000 watches each"}

func clientAttackers() []attacker {
	return slices.Concat(malformedDataAttackers(), floodAttackers(), nonReadingAttackers(), pathAttackers())
}

// TestReplayedSessions_FailWithoutThePassword checks that a session id without its password is refused, and that the session's real client is
// not disturbed.
func TestReplayedSessions_FailWithoutThePassword(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "client_memory_evicted", "descriptors_evicted")
	a := attacker{name: "replayed sessions", conns: 50, every: 200 * time.Millisecond, closed: true, memory: 120}
	s := startServer(t)
	n := newBystander(t, s.Addr)
	password := make([]byte, wire.PasswordSize)
	a.send = bytesOf(helloOf(wire.ConnectRequest{Timeout: 10000, Session: n.order(t, tell).Session, Password: password}),
		request(1, create("/replayed", nil)))
	o := attackWithBystander(t, &a, s, n)
	if o.expired != o.conns {
		t.Errorf("%d of %d replayed sessions were reported as expired, want all", o.expired, o.conns)
	}
	c, err := dial(wait.Context(t), s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Exists(wait.Context(t), "/replayed", false); !errors.Is(err, wire.NoNode) {
		t.Errorf("exists /replayed = %v, want NoNode: requests on a replayed session must not be applied", err)
	}
	if err := c.Close(wait.Context(t)); err != nil {
		t.Error(err)
	}
}

// attackNewServer starts a server, attacks it and checks the outcome. control may be nil.
func attackNewServer(t *testing.T, a *attacker, control *bystander) *outcome {
	s := a.victim(t)
	if a.prepare != nil {
		prepare(t, a, s.Addr)
	}
	n := newBystander(t, s.Addr)
	n.control = control
	return attackWithBystander(t, a, s, n)
}

// runAttack also bounds the other clients' delay, unless the attack writes.
func runAttack(t *testing.T, a *attacker) {
	if a.writes {
		attackNewServer(t, a, nil)
		return
	}
	control := newBystander(t, startServer(t).Addr)
	const attempts = 3 // one slow fsync can spoil an attempt
	for range attempts {
		o := attackNewServer(t, a, control) // an earlier attempt's garbage would count against the memory bound
		t.Logf("the well-behaved client has made %d rounds, and the control %d", o.rounds.own, o.rounds.control)
		if o.rounds.control <= *maxSlowdown*(o.rounds.own-edgeRounds) {
			return
		}
		a.duration = 4 * cmp.Or(a.duration, defaultAttackDuration()) // a busy machine makes too few rounds in a short attack
	}
	t.Errorf("the attack slows the well-behaved client down by a factor of more than %d", *maxSlowdown)
}

// maxSlowdown bounds the delay of the well-behaved client. Its clock is a control: the same client on a server that is not
// attacked, which a busy machine or a slow disk delays too. A busy machine delays the attacked server more, because the
// kernel prefers a process that mostly sleeps. So the default only catches a client that waits for the attack to end.
var maxSlowdown = flag.Int("max-slowdown", 200, "the rounds of the control for each of the well-behaved client; 5 suits an idle machine")

// edgeRounds do not count, because even a client that is blocked by the attack makes some as it begins and ends.
const edgeRounds = 20

// victim starts the server to be attacked.
func (a *attacker) victim(t *testing.T) *servers.Server {
	t.Helper()
	if a.closed && a.wantCodes == nil {
		return startServer(t, shortHandshakeTimeout)
	}
	return startServer(t)
}

func prepare(t *testing.T, a *attacker, addr string) {
	t.Helper()
	c, err := dial(wait.Context(t), addr)
	if err != nil {
		t.Fatal(err)
	}
	a.prepare(t, c)
	if err := c.Close(wait.Context(t)); err != nil {
		t.Fatal(err)
	}
}

// attackWithBystander attacks a server while a well-behaved client uses it, and checks the outcome for both.
func attackWithBystander(t *testing.T, a *attacker, s *servers.Server, n *bystander) *outcome {
	before := usage(t, s)
	forgetPeak(t, s.Pid())
	n.order(t, forget)
	began := n.countRounds(t)
	o := a.run(t.Context(), s.Addr, cmp.Or(a.duration, defaultAttackDuration()), waitTimeout)
	ended := n.countRounds(t)
	o.rounds = roundCounts{own: ended.own - began.own, control: ended.control - began.control}
	n.check(t)
	p99 := n.order(t, tell).P99
	most := peak(t, s.Pid())
	o.check(t, a)
	if most > a.memory {
		t.Errorf("the server's peak memory is %d MiB, want at most %d", most, a.memory)
	}
	awaitNoLeaks(t, s, before)
	n.check(t)
	t.Logf("%s: %v; at most %d MiB, from %d; p99 %v", a.name, o, most, before.MemoryBytes>>20, p99.Round(10*time.Microsecond))
	return o
}

// Tolerances for the goroutine leak check. The count varies a little, because the runtime starts its own goroutines and
// idle actor workers are pooled.
const (
	slack       = 8
	idleWorkers = 256
)

var connectionsLine = regexp.MustCompile(`(?m)^zk_num_alive_connections\t(\d+)$`)

// awaitNoLeaks waits until only two connections remain: the well-behaved client's and the monitoring one.
func awaitNoLeaks(t *testing.T, s *servers.Server, before servers.ResourceUsage) {
	t.Helper()
	wait.NoError(t, func() error {
		answer, err := s.FourLetterWord(wait.Context(t), "mntr")
		if err != nil {
			return err
		}
		if m := connectionsLine.FindStringSubmatch(answer); m == nil || m[1] != "2" {
			return fmt.Errorf("connections are left: %v", m)
		}
		return leakedResources(t, s, before)
	})
}

// usage returns the server's resource usage. Of the descriptors, only sockets are counted.
func usage(t *testing.T, s *servers.Server) (u servers.ResourceUsage) {
	t.Helper()
	wait.NoError(t, func() (err error) { // retry: a short handshake timeout may close the connection first
		u, err = s.ResourceUsage(wait.Context(t))
		return err
	})
	u.OpenFiles = sockets(t, s.Pid())
	return u
}

// leakedResources returns an error that names the resources whose usage has grown since an earlier sample.
func leakedResources(t *testing.T, s *servers.Server, before servers.ResourceUsage) error {
	t.Helper()
	now, err := s.ResourceUsage(wait.Context(t))
	now.OpenFiles = sockets(t, s.Pid())
	if err == nil && (now.OpenFiles > before.OpenFiles || now.Threads > before.Threads+slack+idleWorkers) {
		err = fmt.Errorf("%d sockets and %d goroutines are left, and there were %d and %d", now.OpenFiles, now.Threads, before.OpenFiles, before.Threads)
	}
	return err
}
