//go:build integration

package stock_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// growing is an ensemble that starts as one server, and that clients grow with reconfig requests.
type growing struct {
	*testing.T
	spec    servers.EnsembleSpec
	ports   []int    // three ports per server
	lines   []string // each server's line for a reconfig request
	servers []*servers.Server
}

func newGrowing(t *testing.T, most int) *growing {
	t.Helper()
	servertest.RequireDependency(t, servers.CheckInstalled(kind()))
	g := &growing{T: t, spec: serverSpec(t, t.TempDir(), "tickTime=500", "initLimit=20", "reconfigEnabled=true", "standaloneEnabled=false",
		"peerTimeout=3000")} // a leaderless server keeps its clients connected for twice this timeout
	if kind() == servers.Apache { // Apache reads two of these settings only from JVM properties, and needs local sessions for read-only mode
		g.spec.Config = append(g.spec.Config, "localSessionsEnabled=true", "localSessionsUpgradingEnabled=true")
		g.spec.Args = append(g.spec.Args, "-Dzookeeper.skipACL=yes", "-Dreadonlymode.enabled=true")
	} else {
		g.spec.Config = append(g.spec.Config, "skipACL=yes", "readonlymode.enabled=true")
	}
	var err error
	g.ports, err = servers.ReserveFreePorts(3 * most)
	if err != nil {
		t.Fatal(err)
	}
	for i := range most {
		g.lines = append(g.lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d", i+1, g.ports[3*i], g.ports[3*i+1], g.ports[3*i+2]))
	}
	return g
}

// addrs returns the sorted client addresses of the servers with the given ids.
func (g *growing) addrs(numbers ...int) string {
	var all []string
	for _, n := range numbers {
		all = append(all, fmt.Sprintf("127.0.0.1:%d", g.ports[3*n-1]))
	}
	slices.Sort(all)
	return strings.Join(all, ",")
}

// start starts the next server, whose zoo.cfg lists the servers started before it.
func (g *growing) start() {
	g.Helper()
	n := len(g.servers) + 1
	own := servers.ServerSpec{Kind: g.spec.Kind, Dir: filepath.Join(g.spec.Dir, fmt.Sprint(n)), Binary: g.spec.Binary,
		Args: g.spec.Args, ClassPath: g.spec.ClassPath,
		JVMHeap: g.spec.JVMHeap, Config: append(slices.Clone(g.spec.Config), append(g.lines[:n:n], fmt.Sprintf("clientPort=%d", g.ports[3*n-1]))...)}
	if err := os.MkdirAll(filepath.Join(own.Dir, "data"), 0o755); err != nil {
		g.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(own.Dir, "data", "myid"), fmt.Appendln(nil, n), 0o644); err != nil {
		g.Fatal(err)
	}
	s, err := servers.Start(g.Context(), own)
	if err != nil {
		g.Fatal(err)
	}
	g.servers = append(g.servers, s)
	g.Cleanup(func() {
		if g.Failed() {
			g.Logf("server %d's log:\n%s", n, s.LogTail())
		}
		if err := s.Kill(); err != nil {
			g.Error(err)
		}
	})
}

// follower is a client that tracks the ensemble's membership by itself.
type follower struct {
	name    string
	missing error
	command func(t *testing.T, addr string) *exec.Cmd
	again   bool // the client stays on its read-write session until the test tells it to open a new one
	*console
}

// followers returns kazoo and, with TROUPE_LONG, Curator, whose JVM starts slowly.
func followers(t *testing.T) []*follower {
	all := []*follower{
		{name: "kazoo", missing: kazooMissing(), again: true, command: func(t *testing.T, addr string) *exec.Cmd {
			return pythonCommand(t, "kazoo/follower.py", addr)
		}},
		{name: "curator", missing: program("javac", "default-jdk-headless"), command: func(t *testing.T, addr string) *exec.Cmd {
			classPath := servertest.CuratorClassPath(t)
			classes, err := servertest.CompileJava("testdata/curator", classPath)
			if err != nil {
				t.Fatal(err)
			}
			return exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
				"-cp", classes+":"+classPath, "Follower", addr)
		}},
	}
	if !servertest.LongTestsEnabled() {
		return all[:1]
	}
	return all
}

// awaitEvent waits for an event with the given suffix, and skips earlier events, because the number of disconnects varies.
func (f *follower) awaitEvent(event string) {
	f.t.Helper()
	for !strings.HasSuffix(f.next(f.events, "! ", event), event) {
	}
}

// does sends the client a command, and waits until it has succeeded.
func (f *follower) does(command, answer string) {
	f.t.Helper()
	f.say("%s", command)
	f.expect(answer)
}

// TestClients_FollowReconfiguration has clients grow an ensemble from one server to three, and stay connected when the
// first server is removed and stopped. The quorum is then lost, and the clients read from a read-only server until it
// returns.
func TestClients_FollowReconfiguration(t *testing.T) {
	servertest.SkipUnlessLong(t)
	client(t)
	g := newGrowing(t, 3)
	g.start()
	z := connect(t, g.addrs(1, 2, 3)) // go-zookeeper never discovers other servers, so it is given all addresses
	z.mustCreate("/follow", "all")
	var all []*follower
	for _, f := range followers(t) {
		t.Run(f.name, func(t *testing.T) { servertest.RequireDependency(t, f.missing) })
		if f.missing == nil {
			f.console = open(t, f.command(t, g.addrs(1)), survivorOutputFormat)
			f.at = f.name + ": "
			f.awaitEvent("servers " + g.addrs(1))
			all = append(all, f)
		}
	}
	told := func(numbers ...int) {
		t.Helper()
		wait.Until(t, fmt.Sprint("the servers are ", numbers), func() bool { // the client's server may lag, or be the one that is removed
			list, _, err := z.Get("/zookeeper/config")
			var listed []int
			for i, line := range g.lines {
				if strings.Contains(string(list), line+"\n") {
					listed = append(listed, i+1)
				}
			}
			return err == nil && slices.Equal(listed, numbers)
		})
		for _, f := range all {
			f.awaitEvent("servers " + g.addrs(numbers...))
		}
	}

	change := func(by, command string, joining, leaving []string) {
		t.Helper()
		if i := slices.IndexFunc(all, func(f *follower) bool { return f.name == by }); i >= 0 {
			all[i].does("reconfig "+command, "changed")
		} else if _, err := z.IncrementalReconfig(joining, leaving, -1); err != nil {
			t.Fatal(err)
		}
	}

	g.start()
	change("go", "", g.lines[1:2], nil)
	told(1, 2)
	g.start()
	change("kazoo", g.lines[2], g.lines[2:], nil)
	told(1, 2, 3)
	change("curator", "1", nil, []string{"1"})
	told(2, 3)
	if err := g.servers[0].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, f := range all {
		f.does("write 1", "written")
	}

	if err := g.servers[2].Kill(); err != nil {
		t.Fatal(err)
	}
	for _, f := range all {
		if f.again {
			f.awaitEvent("SUSPENDED")
			f.does("again", "started")
		}
		f.awaitEvent("READ_ONLY")
		f.does("read /follow", "has all")
		f.does("write 2", "refused: <any>")
	}
	if err := g.servers[2].Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, f := range all {
		f.awaitEvent("CONNECTED")
		f.does("write 3", "written")
	}
}
