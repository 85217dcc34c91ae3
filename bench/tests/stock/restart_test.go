//go:build integration

package stock_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// survivor is a client that holds an ephemeral node /restart/NAME-eph and watches the data and the
// children of /restart/NAME and the absence of /restart/NAME-late.
type survivor struct {
	name    string
	missing error
	start   func(t *testing.T, addr string) *console // returns once the client has created its ephemeral and set its watches
	// The client's output for a disconnect, a reconnect, and the three watch events.
	disconnected, connected, changed, children, created string
	console                                             *console
	owner                                               int64 // ephemeralOwner of the client's ephemeral
}

// survivorConfig has sessions that are short enough to see them expire, and long enough for clients to come back on a busy machine.
var survivorConfig = []string{"tickTime=1000", "maxSessionTimeout=12000", "extendedTypesEnabled=true"}

// survivorOutputFormat classifies the output of the survivor programs in testdata.
var survivorOutputFormat = outputFormat{
	event: func(line string) (string, bool) { return strings.CutPrefix(line, "EVENT ") },
	noise: func(string) bool { return false },
}

func survivors(t *testing.T) []*survivor {
	modules, nodeMissing := nodeModules(t.Context())
	own := survivor{
		disconnected: "Disconnected", connected: "Connected",
		changed: "NodeDataChanged", children: "NodeChildrenChanged", created: "NodeCreated",
	}
	ready := func(c *console) *console {
		c.expect("READY")
		return c
	}
	java, kazoo, node, shell, cshell := own, own, own, own, own
	java.name, java.missing = "java", javaMissing()
	java.start = func(t *testing.T, addr string) *console {
		return ready(open(t, javaCommand(t, "Survivor", addr, "java"), survivorOutputFormat))
	}
	kazoo.name, kazoo.missing = "kazoo", kazooMissing()
	kazoo.start = func(t *testing.T, addr string) *console {
		return ready(open(t, pythonCommand(t, "kazoo/survivor.py", addr, "kazoo"), survivorOutputFormat))
	}
	node.name, node.missing = "node", nodeMissing
	node.start = func(t *testing.T, addr string) *console {
		return ready(open(t, nodeCommand(t, modules, "node/survivor.js", addr, "node"), survivorOutputFormat))
	}
	shell.name, shell.missing, shell.start = "zkcli", program(zkCli, "zookeeper"), startZkCliSurvivor
	shell.connected = "SyncConnected"
	cshell.name, cshell.missing, cshell.start = "climt", program(cliMt, "zookeeper-bin"), startCliMtSurvivor
	cshell.disconnected, cshell.connected = "CONNECTING_STATE", "CONNECTED_STATE"
	cshell.changed, cshell.children, cshell.created = "CHANGED_EVENT", "CHILD_EVENT", "CREATED_EVENT"
	return []*survivor{&java, &kazoo, &node, &shell, &cshell}
}

func startZkCliSurvivor(t *testing.T, addr string) *console {
	c := openZkCli(t, addr)
	c.runScript(testdata(t, "zkcli-restart.txt"))
	return c
}

func startCliMtSurvivor(t *testing.T, addr string) *console {
	c := openCliMt(t, addr)
	c.runScript(testdata(t, "climt-restart.txt"))
	return c
}

// TestRestart_ClientsSurviveKillOfAllServers kills all servers while all clients are connected, and restarts them:
// sessions, ephemerals and watches must survive. With TROUPE_LONG it then kills the clients, whose sessions must
// expire; otherwise only TestFailover_ClientsSurviveLossOfLeaderAndFollower checks that.
func TestRestart_ClientsSurviveKillOfAllServers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	onEachDeployment(t, restart)
}

func restart(t *testing.T, f deployment) {
	servertest.RequireDependency(t, servers.CheckInstalled(kind()))
	server := start(t, f, survivorConfig...)
	// Clients try to connect while the server starts. Apache ZooKeeper may never answer such a connection, and some
	// clients then wait longer than their session timeout. With Apache, a proxy therefore refuses them until it serves.
	address, keepOut := server.here, func(bool) {}
	if kind() == servers.Apache {
		p := startProxy(t, server.here)
		address, keepOut = p.addr(), p.refuse
	}
	z := connect(t, address)
	alive := startSurvivors(t, z, address)
	before := keep(t, z)

	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	back := func(nth int) {
		t.Helper()
		keepOut(true)
		if err := server.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
		keepOut(false)
		z.awaitState(zk.StateHasSession, nth)
		before.check(t, z)
	}
	back(2)
	for _, s := range alive {
		s.checkResumed(t, z)
	}
	if servertest.LongTestsEnabled() {
		expire(t, z, alive)
	}

	stop, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if err := server.Stop(stop); err != nil {
		t.Fatal(err)
	}
	back(3)
}

// startSurvivors starts all installed clients except the excluded ones.
func startSurvivors(t *testing.T, z *conn, address string, without ...string) (alive []*survivor) {
	t.Helper()
	z.mustCreate("/restart", "")
	for _, s := range survivors(t) {
		if slices.Contains(without, s.name) {
			continue
		}
		t.Run(s.name, func(t *testing.T) { servertest.RequireDependency(t, s.missing) })
		if s.missing == nil {
			alive = append(alive, s)
			z.mustCreate("/restart/"+s.name, "")
			s.console = s.start(t, address)
			z.catchUp()
			_, stat := z.mustGet("/restart/" + s.name + "-eph")
			s.owner = stat.EphemeralOwner
		}
	}
	return alive
}

// checkResumed checks that a client has resumed its session, and that its watches fire.
func (s *survivor) checkResumed(t *testing.T, z *conn) {
	t.Helper()
	s.console.at = s.name + ": "
	s.console.expectEvent(s.disconnected)
	s.console.expectEvent(s.connected)
	s.owns(t, z)
	s.console.expectEvents(s.triggerWatches(z)...)
}

// owns checks that the client's ephemeral still exists and belongs to its session.
func (s *survivor) owns(t *testing.T, z *conn) {
	t.Helper()
	if _, stat := z.mustGet("/restart/" + s.name + "-eph"); stat.EphemeralOwner != s.owner {
		t.Errorf("%s: ephemeralOwner = %x after the restart, want %x", s.name, stat.EphemeralOwner, s.owner)
	}
}

// triggerWatches changes every znode that the client watches, and returns the expected events. Changes made before the client
// has re-registered its watches are reported in the order of its setWatches request.
func (s *survivor) triggerWatches(z *conn) []string {
	base := "/restart/" + s.name
	z.mustSet(base, "x")
	z.mustCreate(base+"/kid", "")
	z.mustCreate(base+"-late", "")
	return []string{s.changed + " " + base, s.children + " " + base, s.created + " " + base + "-late"}
}

// expire kills the clients and waits until their ephemerals are deleted.
func expire(t *testing.T, z *conn, clients []*survivor) {
	t.Helper()
	for _, s := range clients {
		if err := s.console.child.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range clients {
		wait.Until(t, s.name+"'s session expired", func() bool { return !z.exists("/restart/" + s.name + "-eph") })
	}
}

// kept records the znodes that a server must still have after a restart.
type kept struct {
	data map[string]string
	stat map[string]zk.Stat
	// sequence is the number of the next sequential child of /restart/kept.
	sequence int
}

// keep writes nodes of every kind and remembers them.
func keep(t *testing.T, z *conn) *kept {
	t.Helper()
	z.mustCreate("/restart/kept", "")
	z.mustCreate("/restart/kept/node", "one")
	z.mustSet("/restart/kept/node", "two")
	z.mustCreateWith("/restart/kept/eph", "mine", zk.FlagEphemeral, worldACL)
	z.mustCreateWith("/restart/kept/secret", "", 0, zk.DigestACL(zk.PermAll, "ann", "pass"))
	z.mustCreateWith("/restart/kept/s-", "", zk.FlagSequence, worldACL)
	z.mustDelete("/restart/kept/s-0000000003")
	if _, err := z.CreateTTL("/restart/kept/ttl", []byte("t"), zk.FlagTTL, worldACL, time.Hour); err != nil {
		t.Fatal(err)
	}
	if _, err := z.CreateContainer("/restart/kept/box", []byte("b"), zk.FlagContainer, worldACL); err != nil {
		t.Fatal(err)
	}
	_, err := z.Set("/restart/kept/node", nil, 77) // a failed write, which only consumes a zxid
	wantErr(t, "set of an old version", err, zk.ErrBadVersion)
	k := &kept{data: make(map[string]string), stat: make(map[string]zk.Stat), sequence: 6}
	for _, name := range []string{"node", "eph", "ttl", "box"} {
		path := "/restart/kept/" + name
		k.data[path], k.stat[path] = z.mustGet(path)
	}
	return k
}

// check compares the server's znodes with the recorded ones, and creates one more sequential znode.
func (k *kept) check(t *testing.T, z *conn) {
	t.Helper()
	for path, want := range k.stat {
		if data, stat := z.mustGet(path); data != k.data[path] || stat != want {
			t.Errorf("%s = %q %+v after the restart, want %q %+v", path, data, stat, k.data[path], want)
		}
	}
	_, _, err := z.Get("/restart/kept/secret")
	wantErr(t, "get of what is somebody else's", err, zk.ErrNoAuth)
	if z.exists("/restart/kept/s-0000000003") {
		t.Error("a deleted znode exists again after the restart")
	}
	name, box := z.mustCreateWith("/restart/kept/s-", "", zk.FlagSequence, worldACL), k.stat["/restart/kept/box"]
	if _, stat := z.mustGet(name); name != sequenceName("/restart/kept/s-", k.sequence) || stat.Czxid <= box.Czxid {
		t.Errorf("created %s at %x, want number %d after %x", name, stat.Czxid, k.sequence, box.Czxid)
	}
	k.sequence++
}
