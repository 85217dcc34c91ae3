//go:build integration

package actors

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/telemetry/metrics"
	"troupe/bench/servers"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
)

// ensemble is a set of servers in one process.
type ensemble struct {
	*testing.T
	configs []*config.Config
	servers []*Server // an element is nil while that server is stopped
	roles   []*metrics.Registry
	logs    []io.Writer // optional, one per server
	// lastCounter is the zxid counter at which the epoch rolls over. A low value forces frequent rollovers.
	lastCounter uint32
}

// freePorts reserves n ports, which no other test gets even while they are unused.
func freePorts(t testing.TB, n int) []int {
	t.Helper()
	ports, err := servers.ReserveFreePorts(n)
	if err != nil {
		t.Fatal(err)
	}
	return ports
}

func newEnsemble(t *testing.T, n int, change ...func(*config.Config)) *ensemble {
	t.Helper()
	e := &ensemble{T: t, servers: make([]*Server, n), roles: make([]*metrics.Registry, n)}
	ports := freePorts(t, n)
	var list []membership.Server
	for i := range n {
		list = append(list, membership.Server{ID: wire.ServerID(i + 1), Host: "127.0.0.1", QuorumPort: ports[i], ElectionPort: 1})
	}
	for i := range n {
		cfg := testConfig(t)
		cfg.MyID, cfg.Servers = wire.ServerID(i+1), list
		cfg.PeerTimeout = 10 * time.Second // a long timeout, so that a busy machine causes no election
		for _, f := range change {
			f(cfg)
		}
		e.configs = append(e.configs, cfg)
	}
	return e
}

func (e *ensemble) start(ids ...int) {
	e.Helper()
	for _, i := range ids {
		log := watchedLog(e.T)
		if e.logs != nil {
			log = watchedLog(e.T, e.logs[i]).Level(zerolog.TraceLevel)
		}
		if os.Getenv("TROUPE_TEST_LOG") != "" {
			log = zerolog.New(zerolog.ConsoleWriter{Out: os.Stderr, NoColor: true, TimeFormat: "05.000"}).With().Timestamp().Int("server", i+1).Logger()
		}
		s, err := Start(e.configs[i], Options{Log: log, LastCounter: e.lastCounter,
			Words: func(_ *config.Config, r *metrics.Registry) session.FourLetterWords { e.roles[i] = r; return noWords{} }})
		if err != nil {
			e.Fatal(err)
		}
		e.servers[i] = s
		e.Cleanup(s.Stop)
	}
}

func (e *ensemble) startAll() {
	for i := range e.servers {
		e.start(i)
	}
}

// mode returns a server's role, or "" while it is not serving.
func (e *ensemble) mode(i int) string { return e.roles[i].Role() }

// leader waits until the running servers have a leader and all follow it. A server keeps its mode briefly after losing
// its leader.
func (e *ensemble) leader() int {
	e.Helper()
	leader := -1
	wait.Until(e.T, "all servers follow one leader", func() bool {
		leader = -1
		for i, s := range e.servers {
			if s == nil {
				continue
			}
			its := int(e.roles[i].State.Leader.Load()) - 1
			if e.mode(i) == "" || its < 0 || leader >= 0 && its != leader {
				return false
			}
			leader = its
		}
		return leader >= 0 && e.servers[leader] != nil && e.mode(leader) == "leader"
	})
	return leader
}

func (e *ensemble) stop(i int) {
	e.servers[i].Stop()
	e.servers[i] = nil
}

func (e *ensemble) dial(i int) *client.Conn { return dial(e.T, e.servers[i], client.Options{}) }

func TestEnsemble_WritesReplicateToAllServers(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	e.leader()
	ctx := wait.Context(t)
	for i := range 3 {
		c := e.dial(i)
		if _, err := c.Create(ctx, fmt.Sprintf("/n%d", i), []byte("x"), wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
		for j := range 3 {
			d := e.dial(j)
			if err := d.Sync(ctx, "/"); err != nil {
				t.Fatal(err)
			}
			if data, _, err := d.Get(ctx, fmt.Sprintf("/n%d", i), false); err != nil || string(data) != "x" {
				t.Fatalf("server %d lacks the write that server %d acknowledged: %q, %v", j+1, i+1, data, err)
			}
		}
	}
}

func TestEnsemble_ConnectionsSurviveLeaderStop(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	follower := (l + 1) % 3
	c := e.dial(follower)
	ctx := wait.Context(t)
	if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	before := time.Now()
	e.stop(l)
	e.leader() // wait for the new leader: a write sent before the follower notices the loss has an unknown outcome
	if _, err := c.Create(ctx, "/b", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatalf("the connection did not survive the change of leader: %v", err)
	}
	t.Logf("a write after %v", time.Since(before))
	e.start(l)
	e.leader()
	d := e.dial(l)
	names, _, err := d.Children(ctx, "/", false)
	if err != nil || !strings.Contains(strings.Join(names, " "), "b") {
		t.Fatalf("the restarted server has the children %v, %v; want them to include b", names, err)
	}
}

// TestEnsemble_EpochRolloverNeedsNoElection exhausts the zxid counter repeatedly under load. No write may fail.
func TestEnsemble_EpochRolloverNeedsNoElection(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			e := newEnsemble(t, n)
			e.lastCounter = 40
			var c *client.Conn
			ctx := wait.Context(t)
			if n == 1 {
				e.configs[0].Servers, e.configs[0].MyID = nil, 0
				e.start(0)
				c = e.dial(0)
			} else {
				e.startAll()
				c = e.dial((e.leader() + 1) % n)
			}
			if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
				t.Fatal(err)
			}
			elections := e.roles[0].Ensemble.Elections.Load()
			var last wire.Zxid
			for i := range 400 {
				s, err := c.Set(ctx, "/a", nil, int32(i))
				if err != nil {
					t.Fatal(err)
				}
				if s.Mzxid <= last || s.Mzxid.Counter() == 0 {
					t.Fatalf("got zxid %v after %v, want a later one with a nonzero counter", s.Mzxid, last)
				}
				last = s.Mzxid
			}
			if last.Epoch() < 5 {
				t.Errorf("epoch after 400 writes = %d, want at least 5", last.Epoch())
			}
			if now := e.roles[0].Ensemble.Elections.Load(); now != elections {
				t.Errorf("got %d elections, want none", now-elections)
			}
			e.awaitEqualTrees()
			for i := range n { // the data on disk has to be consistent, too
				e.stop(i)
			}
			for i := range n {
				e.start(i)
			}
			wait.Until(t, "all servers serve clients again", func() bool {
				for i := range n {
					if e.mode(i) == "" {
						return false
					}
				}
				return true
			})
			e.awaitEqualTrees()
		})
	}
}

// TestEnsemble_ObserverReplicatesButDoesNotVote checks that an observer counts for no quorum.
func TestEnsemble_ObserverReplicatesButDoesNotVote(t *testing.T) {
	e := newEnsemble(t, 4, func(cfg *config.Config) { cfg.Servers[3].Role = membership.Observer })
	e.startAll()
	l := e.leader()
	if m := e.mode(3); m != "observer" {
		t.Fatalf("mode = %q, want observer", m)
	}
	ctx := wait.Context(t)
	c := e.dial(3)
	if _, err := c.Create(ctx, "/by-an-observer", []byte("x"), wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	d := e.dial(l)
	if _, err := d.Create(ctx, "/by-the-leader", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if err := c.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Exists(ctx, "/by-the-leader", false); err != nil {
		t.Fatal(err)
	}
	e.awaitEqualTrees()
	for i := range 3 { // the observer and one voter are no quorum
		if i != l {
			e.stop(i)
		}
	}
	wait.Until(t, "no server serves clients", func() bool { return e.mode(l) == "" && e.mode(3) == "" })
}
