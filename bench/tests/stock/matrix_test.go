//go:build integration

package stock_test

import (
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	zkclient "troupe/wire/client"
)

// matrixTimeout is the drivers' session timeout. Rust's client drops a connection that is silent for two fifths of it, and
// a throttled client waits for one fifth, which leaves room for a stall of the machine.
const matrixTimeout = 20 * time.Second

// matrix is an ensemble with a driver for each client library. All drivers prefer the same follower.
type matrix struct {
	*group
	credentials *credentials
	kinds       []driverKind // the libraries that can connect with those credentials
	drivers     []*driver
	preferred   *servers.Server
	full        bool // TROUPE_MATRIX=all: all clients, and each situation at full length

	cache    map[int]int // the tree below /cache: the value of each entry
	revision int         // the last entry number or value that was used
}

// isFullMatrix reports whether TROUPE_MATRIX=all is set. Otherwise it makes the test a long and parallel one.
func isFullMatrix(t *testing.T) bool {
	if os.Getenv("TROUPE_MATRIX") == "all" {
		t.Setenv("TROUPE_LONG", "1") // a missing client is a failure
		return true
	}
	servertest.SkipUnlessLong(t)
	t.Parallel()
	return false
}

// TestMatrix runs client libraries through hard situations, in each way that they can connect. After each, every cache
// must equal the tree, no write may have happened twice, and the wire checker must have found no violation.
// TROUPE_LONG=1 runs a part, and TROUPE_MATRIX=all everything.
func TestMatrix(t *testing.T) {
	full, kinds, ways := isFullMatrix(t), driverKinds, securities
	if !full {
		kinds = slices.DeleteFunc(slices.Clone(kinds), func(k driverKind) bool { return !k.inGate })
		ways = []security{plaintext, mTLSAndSASL}
	}
	for _, way := range ways {
		t.Run(way.String(), func(t *testing.T) {
			if !full {
				t.Parallel()
			}
			m := startMatrix(t, way, kinds)
			m.full = full
			m.runSituations(t)
		})
	}
}

func (m *matrix) runSituations(t *testing.T) {
	for i, k := range m.kinds {
		m.drivers = append(m.drivers, m.startCheckedDriver(t, k, k.name, i+1, matrixTimeout))
	}
	for _, d := range m.drivers {
		m.awaitCache(t, d)
		d.wire.take()
	}
	for _, s := range situations {
		if !s.inGate && !m.full {
			continue
		}
		if s.disconnects {
			m.stopDriversThatCannotReconnect(t)
		}
		t.Run(s.name, func(t *testing.T) {
			if s.troupeOnly != "" && kind() != servers.Troupe {
				t.Skip("Apache ZooKeeper has no ", s.troupeOnly)
			}
			s.run(m, t)
			m.changeCache(t, 10) // the watches must have survived
			for _, d := range m.drivers {
				t.Run(d.name, func(t *testing.T) { m.verify(t, d, s.disconnects) })
			}
		})
	}
	for _, s := range m.Servers {
		log, err := os.ReadFile(s.LogPath)
		require.NoError(t, err)
		for line := range strings.Lines(string(log)) {
			if key := logtest.DuplicateKey(line); key != "" {
				t.Errorf("a log line has the key %q twice: %s", key, line)
			}
		}
	}
}

// stopDriversThatCannotReconnect stops Rust's client if the servers require SASL. It restores its watches before SASL has
// completed, for which Apache ZooKeeper closes its session too.
func (m *matrix) stopDriversThatCannotReconnect(t *testing.T) {
	if m.credentials.sasl {
		m.stopDriver(t, "rust")
	}
}

// stopDriver stops the driver with that name, if it runs.
func (m *matrix) stopDriver(t *testing.T, name string) {
	if i := slices.IndexFunc(m.drivers, func(d *driver) bool { return d.name == name }); i >= 0 {
		require.NoError(t, m.drivers[i].process.Kill())
		m.drivers = slices.Delete(m.drivers, i, i+1)
	}
}

// startMatrix starts an ensemble for those kinds of drivers that can connect in the given way, but not the drivers.
func startMatrix(t *testing.T, way security, kinds []driverKind) *matrix {
	m := &matrix{cache: make(map[int]int)}
	users := []string{pausedUser}
	for _, k := range kinds {
		if k.supports.covers(way) {
			m.kinds = append(m.kinds, k)
			users = append(users, k.name)
		}
	}
	m.credentials = newCredentials(t, way, users)
	spec := serverSpec(t, t.TempDir(), "maxClientCnxns=0", fmt.Sprint("maxSessionTimeout=", pinglessTimeout.Milliseconds()))
	m.credentials.configure(&spec)
	spec.Env, spec.JVMHeap = []string{"GOMEMLIMIT=160MiB"}, "512m"
	var err error
	m.group, err = launch(t.Context(), ensemble, spec)
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the servers' logs:\n%s", m.logs())
		}
		require.NoError(t, m.Kill())
	})
	m.preferred = m.Servers[slices.IndexFunc(m.Servers, func(s *servers.Server) bool { return s.Addr == m.here })]
	ops := []wire.Request{createOp("/cache", nil), createOp("/burst", nil), createOp(burstPath, nil), createOp("/writes", nil)}
	for _, k := range m.kinds {
		ops = append(ops, createOp("/writes/"+k.name, nil))
	}
	m.apply(t, ops)
	m.changeCache(t, 30)
	return m
}

// command returns the command of a driver that authenticates as a user.
func (m *matrix) command(t *testing.T, k driverKind, user string) *exec.Cmd {
	cmd := k.command(t)
	cmd.Env = append(cmd.Environ(), m.credentials.driverEnv(user)...)
	return cmd
}

// startCheckedDriver starts a driver behind a wire checker, which connects from 127.0.1.host.
func (m *matrix) startCheckedDriver(t *testing.T, k driverKind, user string, host int, timeout time.Duration) *driver {
	checker := startWireChecker(t, net.IPv4(127, 0, 1, byte(host)), append([]string{m.here}, strings.Split(m.Addrs(), ",")...),
		m.credentials.tlsConfig("server"), m.credentials.tlsConfig(user))
	d := startDriver(t, k.name, m.command(t, k, user), checker.addr(), timeout)
	d.wire = checker
	return d
}

// connect opens a session that is no driver's, on any server.
func (m *matrix) connect(t *testing.T) *zkclient.Conn {
	t.Helper()
	return clienttest.Dial(t, m.credentials.clientOptions(strings.Split(m.Addrs(), ",")...))
}

func createOp(path string, data []byte) wire.Request {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: data, ACL: wire.OpenACL}
}

// apply carries out writes in multis.
func (m *matrix) apply(t *testing.T, ops []wire.Request) {
	t.Helper()
	c := m.connect(t)
	for chunk := range slices.Chunk(ops, 500) {
		_, err := c.Multi(wait.Context(t), chunk...)
		require.NoError(t, err)
	}
	require.NoError(t, c.Close(wait.Context(t)))
}

// The entries of /cache have the form in which ClickHouse stores a user-defined function.
func entryPath(entry int) string { return fmt.Sprintf("/cache/function_f%d.sql", entry) }

func entryData(entry, value int) []byte {
	return fmt.Appendf(nil, "CREATE FUNCTION f%d AS x -> %d", entry, value)
}

var entryPattern = regexp.MustCompile(`FUNCTION f(\d+) AS x -> (\d+)`)

// changeCache deletes all entries of /cache but 20, updates those, and creates some more.
func (m *matrix) changeCache(t *testing.T, creates int) {
	t.Helper()
	var ops []wire.Request
	for i, entry := range slices.Sorted(maps.Keys(m.cache)) {
		m.revision++
		if i >= 20 {
			delete(m.cache, entry)
			ops = append(ops, &wire.Delete{Path: entryPath(entry), Version: -1})
			continue
		}
		m.cache[entry] = m.revision
		ops = append(ops, &wire.SetData{Path: entryPath(entry), Data: entryData(entry, m.revision), Version: -1})
	}
	for range creates {
		m.revision++
		m.cache[m.revision] = 0
		ops = append(ops, createOp(entryPath(m.revision), entryData(m.revision, 0)))
	}
	m.apply(t, ops)
}

// awaitCache waits until a client's cache equals the tree.
func (m *matrix) awaitCache(t *testing.T, d *driver) {
	t.Helper()
	var want []string
	for entry, value := range m.cache {
		want = append(want, string(entryData(entry, value)[len("CREATE "):]))
	}
	slices.Sort(want)
	wait.Succeeds(t, d.name+"'s cache equals the tree", func() error {
		dump, err := d.ask("dump")
		require.NoError(t, err)
		if got := slices.Sorted(slices.Values(entryPattern.FindAllString(dump, -1))); !slices.Equal(got, want) {
			return fmt.Errorf("it has %d entries, %.300q; the tree has %d, %.300q", len(got), strings.Join(got, "|"), len(want), strings.Join(want, "|"))
		}
		return nil
	})
}

// each runs a function for all drivers at once.
func (m *matrix) each(t *testing.T, f func(*driver) error) {
	var all sync.WaitGroup
	for _, d := range m.drivers {
		all.Go(func() {
			if err := f(d); err != nil {
				t.Errorf("%s: %v", d.name, err)
			}
		})
	}
	all.Wait()
}

// verify checks what a situation has done to a client.
func (m *matrix) verify(t *testing.T, d *driver, mayDisconnect bool) {
	sent, successful := d.sent, d.successful
	d.sent, d.successful = 0, 0
	defer func() { // also if a wait fails, because a violation explains that
		counts, violations := d.wire.take()
		t.Logf("%d of %d writes succeeded; %d replies and events, %d new connections", successful, sent, counts.replies, counts.connections)
		if len(violations) > 0 {
			t.Errorf("%d violations on the wire, first: %s", len(violations), violations[0])
		}
		if !mayDisconnect && (counts.connections > 0 || successful < sent) {
			t.Errorf("%d reconnects and %d failed writes, want none", counts.connections, sent-successful)
		}
		// ClickHouse never resumes a session, and aiozk abandons its own if a server closes the connection during the handshake.
		if counts.sessions > 0 && d.name != "clickhouse" && d.name != "aiozk" {
			t.Error("the client has lost its session")
		}
	}()
	m.awaitCache(t, d)
	wait.Until(t, "every request has a reply", d.wire.allAnswered)
	if stored := m.takeWrites(t, d); stored < successful || stored > sent {
		t.Errorf("%d writes are in the tree, but %d were sent and %d succeeded", stored, sent, successful)
	}
}

// takeWrites deletes the znodes that a client has written, and returns their number. It fails if one was created twice.
func (m *matrix) takeWrites(t *testing.T, d *driver) int {
	parent := "/writes/" + d.name
	if d.name == "clickhouse" {
		parent = "/maps/k/data"
	}
	c := m.connect(t)
	require.NoError(t, c.Sync(wait.Context(t), parent))
	names, _, err := c.Children(wait.Context(t), parent, false)
	require.NoError(t, err)
	require.NoError(t, c.Close(wait.Context(t)))
	var deletes []wire.Request
	seen := make(map[string]bool)
	for _, name := range names {
		write := sequenceSuffix.ReplaceAllString(name, "")
		if seen[write] {
			t.Errorf("the write %s happened twice", write)
		}
		seen[write] = true
		deletes = append(deletes, &wire.Delete{Path: parent + "/" + name, Version: -1})
	}
	m.apply(t, deletes)
	return len(names)
}

var sequenceSuffix = regexp.MustCompile(`-\d{10}$`)
