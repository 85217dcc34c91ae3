//go:build integration

package takeover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// cluster is an ensemble whose servers run ZooKeeper first, and then Troupe on the same directories and ports.
type cluster struct {
	*testing.T
	sites []*site
}

func newCluster(t *testing.T, n int) *cluster {
	t.Helper()
	ports, err := servers.ReserveFreePorts(2 * n)
	if err != nil {
		t.Fatal(err)
	}
	// A long peerTimeout, so that a server that stalls on a busy machine is not considered dead.
	lines := append([]string{"initLimit=10", "syncLimit=5", "peerTimeout=10000"}, settings...)
	for i := range n {
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", i+1, ports[2*i], ports[2*i+1]))
	}
	c := &cluster{T: t}
	for i := range n {
		s := newSite(t, lines...)
		data := filepath.Join(s.dir, "data")
		require.NoError(s.T, errors.Join(os.MkdirAll(data, 0o755), os.WriteFile(filepath.Join(data, "myid"), fmt.Append(nil, i+1), 0o644)))
		c.sites = append(c.sites, s)
	}
	return c
}

// startWithoutWaiting starts ZooKeeper or Troupe servers without waiting for them.
func (c *cluster) startWithoutWaiting(kind servers.Kind, which ...int) {
	c.Helper()
	for _, i := range which {
		spec := servers.ServerSpec{Kind: kind, WaitOnlyForPort: true, JVMHeap: "192m",
			Args: []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.extendedTypesEnabled=true"}}
		if kind == servers.Troupe {
			spec.Binary, spec.Args = servertest.TroupeBinary(c.T), nil
		} else {
			servertest.RequireDependency(c.T, servers.CheckInstalled(kind))
		}
		c.sites[i].start(spec)
	}
}

// serve waits until servers serve.
func (c *cluster) serve(which ...int) {
	c.Helper()
	for _, i := range which {
		if err := c.sites[i].WaitServing(wait.WithTimeout(c.sites[i].T, waitTimeout)); err != nil {
			c.Fatalf("server %d: %v", i+1, err)
		}
	}
}

func (c *cluster) kill(which ...int) {
	c.Helper()
	for _, i := range which {
		require.NoError(c.sites[i].T, c.sites[i].Kill())
	}
}

// put creates a znode through a server.
func (c *cluster) put(server int, path string) {
	c.Helper()
	c.sites[server].put(path)
}

func (s *site) put(path string) {
	s.Helper()
	lost := false // set once a connection is lost, after which the znode may already exist
	s.use(func(conn *client.Conn) error {
		_, err := conn.Create(wait.WithTimeout(s.T, waitTimeout), path, []byte(path), wire.OpenACL, wire.ModePersistent)
		if lost && errors.Is(err, wire.NodeExists) {
			return nil
		}
		lost = true
		return err
	})
}

// has syncs a server, and checks which znodes exist on it.
func (c *cluster) has(server int, paths ...string) {
	c.Helper()
	s := c.sites[server]
	s.use(func(conn *client.Conn) error {
		if err := conn.Sync(wait.WithTimeout(s.T, waitTimeout), "/"); err != nil {
			return err
		}
		for _, path := range paths {
			if data, _, err := conn.Get(wait.WithTimeout(s.T, waitTimeout), path, false); err != nil || string(data) != path {
				return errors.Join(fmt.Errorf("server %d has %q at %s", server+1, data, path), err)
			}
		}
		return nil
	})
}

// wantNotServing checks that servers do not serve for a while.
func (c *cluster) wantNotServing(why string, which ...int) {
	c.Helper()
	for end := time.Now().Add(3 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		for _, i := range which {
			ctx, cancel := context.WithTimeout(c.Context(), 100*time.Millisecond)
			err := c.sites[i].WaitServing(ctx)
			cancel()
			if err == nil {
				c.Fatalf("server %d serves, though %s", i+1, why)
			}
		}
	}
}

// each runs every case on a fresh copy of the servers' current data.
func (c *cluster) each(cases map[string]func(*cluster)) {
	c.Helper()
	kept := c.TempDir()
	for i, s := range c.sites {
		require.NoError(s.T, os.CopyFS(filepath.Join(kept, fmt.Sprint(i)), os.DirFS(filepath.Join(s.dir, "data"))))
	}
	whole := c.T
	for name, run := range cases {
		whole.Run(name, func(t *testing.T) {
			c.rebind(t)
			defer c.rebind(whole)
			for i, s := range c.sites {
				data := filepath.Join(s.dir, "data")
				require.NoError(s.T, errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(filepath.Join(kept, fmt.Sprint(i))))))
			}
			run(c)
			c.kill(0, 1, 2)
		})
	}
}

// rebind makes the servers report their failures to another test.
func (c *cluster) rebind(t *testing.T) {
	c.T = t
	for _, s := range c.sites {
		s.T = t
	}
}

// TestEnsemble_ImportServesNewestData: ZooKeeper's servers were killed one at a time, so that each has more data than
// the previous one. Troupe's servers start in any order and serve all of it. An empty server forms no quorum with a
// stale one.
func TestEnsemble_ImportServesNewestData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	c.startWithoutWaiting(servers.Apache, 0, 1, 2)
	c.serve(0, 1, 2)
	c.put(0, "/all")
	c.kill(0)
	c.serve(1, 2)
	c.put(1, "/two")
	guest := c.sites[1].dial(client.Options{SessionTimeout: 40 * time.Second})
	_, err := guest.Create(c.Context(), "/ephemeral", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(c.sites[1].T, err)
	c.kill(1, 2)
	cases := map[string]func(*cluster){"server.3 without data": (*cluster).withoutData}
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 0, 2}} {
		cases[fmt.Sprint(order)] = func(c *cluster) { c.inOrder(order, guest) }
	}
	c.each(cases)
}

func (c *cluster) inOrder(order []int, guest *client.Conn) {
	c.Helper()
	epoch := c.sites[1].epoch()
	c.startWithoutWaiting(servers.Troupe, order[0])
	c.wantNotServing("it is alone", order[0])
	c.startWithoutWaiting(servers.Troupe, order[1])
	c.serve(order[:2]...)
	c.has(order[0], "/all", "/two")
	c.put(order[1], "/new")
	c.startWithoutWaiting(servers.Troupe, order[2])
	c.serve(order[2])
	for i := range c.sites {
		c.has(i, "/all", "/two", "/new")
	}
	s := c.sites[order[2]]
	again := s.dial(client.Options{Session: guest.SessionID(), Password: guest.Password()})
	if again.SessionID() != guest.SessionID() {
		c.Errorf("session %v was replaced by %v, want it resumed", guest.SessionID(), again.SessionID())
	}
	if stat, err := again.Exists(wait.WithTimeout(s.T, waitTimeout), "/new", false); err != nil || stat.Czxid.Epoch() <= epoch {
		c.Errorf("a create got zxid %v (error %v), want an epoch above the old ensemble's %d", stat.Czxid, err, epoch)
	}
	if _, err := again.Set(wait.WithTimeout(s.T, waitTimeout), "/ephemeral", nil, -1); err != nil {
		c.Error(err)
	}
}

func (c *cluster) withoutData() {
	c.Helper()
	s := c.sites[2]
	require.NoError(s.T, os.RemoveAll(filepath.Join(s.dir, "data/version-2")))
	c.startWithoutWaiting(servers.Troupe, 2, 0)
	c.wantNotServing("the newest data are at server 2", 0, 2)
	c.startWithoutWaiting(servers.Troupe, 1)
	c.serve(0, 1, 2)
	for i := range c.sites {
		c.has(i, "/all", "/two")
	}
}

// epoch returns the highest epoch that the ZooKeeper server has accepted.
func (s *site) epoch() wire.Epoch {
	s.Helper()
	b, err := os.ReadFile(filepath.Join(s.dir, "data/version-2/acceptedEpoch"))
	require.NoError(s.T, err)
	var e wire.Epoch
	_, err = fmt.Sscan(strings.TrimSpace(string(b)), &e)
	require.NoError(s.T, err)
	return e
}

// leader waits for a leader, and returns its index.
func (c *cluster) leader() (leader int) {
	c.Helper()
	wait.Until(c.T, "a server leads", func() bool { leader = c.leading(); return leader >= 0 })
	return leader
}

// leading is the server that leads now, -1 if none does.
func (c *cluster) leading() int {
	return slices.IndexFunc(c.sites, func(s *site) bool {
		mode, err := s.Mode(c.Context())
		return err == nil && mode == "leader"
	})
}

// TestEnsemble_ImportedServersAgreeOnUncommittedWrite: only the old leader has logged a write, which was never
// acknowledged. The others continue without it, and the old leader converges on their data.
func TestEnsemble_ImportedServersAgreeOnUncommittedWrite(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	c.startWithoutWaiting(servers.Apache, 0, 1, 2)
	c.serve(0, 1, 2)
	c.put(0, "/all")
	l := c.leader()
	others := []int{(l + 1) % 3, (l + 2) % 3}
	guest := c.sites[l].dial(client.Options{SessionTimeout: 40 * time.Second})
	for _, i := range others {
		require.NoError(c.sites[i].T, c.sites[i].Signal(syscall.SIGSTOP))
	}
	told := make(chan error, 1)
	go func() {
		_, err := guest.Create(c.Context(), "/lost", nil, wire.OpenACL, wire.ModePersistent)
		told <- err
	}()
	wait.Until(t, "the leader logs it", func() bool { return c.sites[l].logged("/lost") })
	c.kill(0, 1, 2)
	if err := <-told; err == nil {
		t.Fatal("the write was acknowledged without a quorum")
	}
	c.startWithoutWaiting(servers.Troupe, others...)
	c.serve(others...)
	c.has(others[0], "/all")
	c.put(others[0], "/new")
	c.startWithoutWaiting(servers.Troupe, l)
	c.serve(l)
	c.has(l, "/all", "/new")
	// either outcome is valid, since a follower may have logged the write while it was being stopped
	if there := c.exists(l, "/lost"); there != c.exists(others[0], "/lost") {
		t.Errorf("the unacknowledged write exists = %v on the old leader, want the same as on the other servers", there)
	}
}

func (c *cluster) exists(server int, path string) (there bool) {
	c.Helper()
	c.sites[server].use(func(conn *client.Conn) error {
		_, err := conn.Exists(c.Context(), path, false)
		there = err == nil
		if errors.Is(err, wire.NoNode) {
			return nil
		}
		return err
	})
	return there
}

// logged reports whether a path occurs near the start of one of ZooKeeper's transaction logs, which are mostly
// preallocated space.
func (s *site) logged(path string) bool {
	s.Helper()
	names, err := filepath.Glob(filepath.Join(s.dir, "data/version-2/log.*"))
	require.NoError(s.T, err)
	return slices.ContainsFunc(names, func(name string) bool {
		f, err := os.Open(name)
		require.NoError(s.T, err)
		head, err := io.ReadAll(io.LimitReader(f, 64<<10))
		require.NoError(s.T, errors.Join(err, f.Close()))
		return bytes.Contains(head, []byte(path))
	})
}

// TestEnsemble_EmptyServersGetDataThatOneServerImported: one server with ZooKeeper's data and two empty ones serve that
// data, in any start order.
func TestEnsemble_EmptyServersGetDataThatOneServerImported(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	s := c.sites[0]
	config := s.config
	s.config = append(settings[:len(settings):len(settings)], fmt.Sprintf("clientPort=%d", s.port))
	s.apache(debian)
	c.put(0, "/old")
	c.kill(0)
	s.config = config
	cases := make(map[string]func(*cluster))
	for _, order := range [][]int{{0, 1, 2}, {1, 2, 0}} {
		cases[fmt.Sprint(order)] = func(c *cluster) {
			for _, i := range order {
				c.startWithoutWaiting(servers.Troupe, i)
				time.Sleep(time.Second) // long enough for a wrong bootstrap to happen
			}
			c.serve(0, 1, 2)
			for i := range c.sites {
				c.has(i, "/old")
			}
		}
	}
	c.each(cases)
}

// The servers are swapped one at a time, the leader last. With initLimit, a wait for that leader would outlast the test.
func TestEnsemble_SwapDoesNotWaitForAServerThatRunsZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	c.startWithoutWaiting(servers.Apache, 0, 1, 2)
	c.serve(0, 1, 2)
	last := c.leader()
	first, second := (last+1)%3, (last+2)%3
	swap := func(i int) {
		c.kill(i)
		c.sites[i].config = append(slices.Clone(c.sites[i].config), "initLimit=10000")
		c.startWithoutWaiting(servers.Troupe, i)
	}
	c.put(first, "/before")
	swap(first)
	c.put(second, "/between")
	guest := c.sites[last].dial(client.Options{SessionTimeout: 40 * time.Second})
	require.NoError(t, c.sites[second].Signal(syscall.SIGSTOP))
	told := make(chan error, 1)
	go func() {
		_, err := guest.Create(c.Context(), "/tail", nil, wire.OpenACL, wire.ModePersistent)
		told <- err
	}()
	wait.Until(t, "the leader logs a write that has no quorum", func() bool { return c.sites[last].logged("/tail") })
	swap(second)
	c.serve(first, second)
	c.put(first, "/after")
	swap(last)
	c.serve(last)
	c.has(last, "/before", "/between", "/after")
	if err := <-told; err == nil {
		t.Fatal("the write was acknowledged without a quorum")
	}
	wait.Within(t, waitTimeout, "the health only warns of that write", func() bool {
		out, err := exec.Command(servertest.TroupeBinary(t), "ensemble", "health", filepath.Join(c.sites[last].dir, "zoo.cfg")).CombinedOutput()
		return err == nil && strings.Contains(string(out), "may have data that the ensemble lacks")
	})
}
