//go:build integration

package quorum

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// managed is a self-managed ensemble whose configuration a test changes between starts.
type managed struct {
	*selfManaged
	quorum, admin []int                // each server's ports
	lines         func(i int) []string // extra zoo.cfg lines, which replace those with the same key
	static        []bool               // servers that have server.N lines instead
}

// manage configures self-managed servers at 127.0.0.2 and up that discover each other through one DNS name. It starts
// none.
func manage(t *testing.T, n int) *managed {
	t.Helper()
	ports, err := servers.ReserveFreePorts(2 * n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	m := &managed{selfManaged: &selfManaged{names: serveNames(t)}, quorum: ports[:n], admin: ports[n:], static: make([]bool, n),
		lines: func(int) []string { return nil }}
	for i := range n {
		m.at = append(m.at, fmt.Sprintf("127.0.0.%d", i+2))
	}
	m.ensemble = plan(t, mesh.Spec{Servers: n, PerServerConfig: m.config})
	m.setAddresses(m.at...)
	return m
}

func (m *managed) config(i int) []string {
	lines := []string{tick, "quorumSecret=a secret of these servers", "admin.serverAddress=127.0.0.1", fmt.Sprintf("admin.serverPort=%d", m.admin[i])}
	for j, host := range m.at {
		lines = append(lines, fmt.Sprintf("server.%d=", j+1))
		if m.static[i] && j < 3 {
			lines[len(lines)-1] += fmt.Sprintf("%s:%d:%d", host, m.quorum[0], m.quorum[1])
		}
	}
	if m.static[i] {
		return lines
	}
	port := strconv.Itoa(m.quorum[0])
	lines = append(lines, "ensemble.servers="+all+":"+port, "ensemble.dns="+m.address, "ensemble.address="+net.JoinHostPort(m.at[i], port), "ensemble.size=3")
	own := m.lines(i)
	return append(slices.DeleteFunc(lines, func(line string) bool {
		key, _, _ := strings.Cut(line, "=")
		return slices.ContainsFunc(own, func(o string) bool { return strings.HasPrefix(o, key+"=") })
	}), own...)
}

func thoroughOnly(t *testing.T) {
	t.Helper()
	if !servertest.LongTestsEnabled() {
		t.Skip("takes long: set TROUPE_LONG=1")
	}
}

// awaitMembership waits until the membership has these addresses, in the order of the members' ids.
func (m *managed) awaitMembership(server int, addresses ...string) {
	m.Helper()
	pattern := "^"
	for i, address := range addresses {
		pattern += fmt.Sprintf(`server\.%d=%s:.*\n`, i+1, regexp.QuoteMeta(address))
	}
	want := regexp.MustCompile(pattern + "[^s]")
	wait.Within(m.T, waitTimeout, fmt.Sprintf("the membership is %q", addresses), func() bool { return want.MatchString(m.membership(server)) })
}

// wantPaths fails the test unless all servers have the same tree, with the expected paths present or absent.
func (m *managed) wantPaths(want map[string]bool, which ...int) {
	m.Helper()
	tree := m.wantEqualTrees(which...)
	for path, exists := range want {
		if _, got := tree[path]; got != exists {
			m.Fatalf("%s exists = %t, want %t", path, got, exists)
		}
	}
}

// wantNoStaticAdvice fails the test if a server's messages give advice that applies only to a static configuration.
func (m *managed) wantNoStaticAdvice() {
	m.Helper()
	for i := range m.at {
		if found := regexp.MustCompile(`.*(myid[^"]|server\.N).*`).FindString(m.log(i)); found != "" {
			m.Errorf("server %d says %s, want no word of myid or server.N", i+1, found)
		}
	}
}

func TestAddresses_ServersKeepIDsWhenAddressesChange(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m := manage(t, 3)
	m.up()
	m.put(0, mark)
	for _, at := range [][]string{{"127.0.0.12", "127.0.0.13", "127.0.0.14"}, {"127.0.0.13", "127.0.0.12", "127.0.0.14"}} {
		m.stop(0, 1, 2)
		m.at = at
		m.setAddresses(at...)
		m.up()
		m.awaitMembership(2, at...)
	}
	m.stop(2) // this server is left out of DNS, so the others must learn its new address from the server itself
	m.at[2] = "127.0.0.24"
	m.setAddresses(m.at[:2]...)
	m.up()
	m.awaitMembership(0, m.at...)
	m.wantPaths(map[string]bool{mark: true})
	m.wantNoStaticAdvice()
}

// TestDiscovery_StoresHostNamesAndRestartsWithoutDNS uses discovery names with different ports, and no
// ensemble.address.
func TestDiscovery_StoresHostNamesAndRestartsWithoutDNS(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m := manage(t, 4)
	var names []string
	for i := range 4 {
		names = append(names, fmt.Sprintf("zk%d.test:%d", i+1, m.quorum[i]))
	}
	m.lines = func(i int) []string {
		seeds := names[:3]
		if i == 3 {
			seeds = names
		}
		return []string{"ensemble.address=", "ensemble.servers=" + strings.Join(seeds, ",")}
	}
	m.host("127.0.0.1", "zk1.test.", "zk2.test.", "zk3.test.")
	m.up(0, 1, 2)
	m.put(0, mark)
	m.startWithoutWaiting(3)
	m.awaitLog(3, "ensemble.servers does not list any address of this server")
	m.host("127.0.0.1", "zk4.test.")
	m.up(3)
	m.awaitMembership(0, names...)
	m.stop(0, 1, 2, 3)
	m.fail(dns.RcodeServerFailure)
	m.up()
	m.wantPaths(map[string]bool{mark: true})
	m.wantNoStaticAdvice()
}

func TestConvert_StaticToSelfManagedByRollingRestart(t *testing.T) {
	servertest.SkipUnlessLong(t)
	thoroughOnly(t)
	t.Parallel()
	m := manage(t, 4)
	m.static = []bool{true, true, true, false}
	m.up(0, 1, 2)
	l := m.load(3, 10)
	for i := range 3 {
		l.awaitWrites(20)
		m.stop(i)
		m.static[i] = false
		require.NoError(m.T, os.Remove(filepath.Join(m.Dir(i), "data", "myid")))
		m.up(i)
	}
	m.up(3)
	m.awaitMembership(0, m.at...)
	l.awaitWrites(20)
	l.end()
	l.checkAckedWrites(m.wantEqualTrees())
}

// The test also restores a backup that the previous release has taken.
func TestUpgrade_SelfManagedEnsembleUpgradesAndRollsBack(t *testing.T) {
	servertest.SkipUnlessLong(t)
	thoroughOnly(t)
	t.Parallel()
	m, released := manage(t, 3), servertest.ReleasedBinary(t, servertest.PreviousRelease)
	roll := func(l *load, program string) {
		for i := range 3 {
			m.stop(i)
			require.NoError(m.T, m.startWith(i, program))
			l.awaitWrites(30)
		}
	}
	require.NoError(m.T, inParallel(3, func(i int) error { return m.startWith(i, released) }))
	m.put(0, mark)
	backup := filepath.Join(t.TempDir(), "backup")
	if out, err := exec.CommandContext(m.ctx, released, "backup", "--to", backup, filepath.Join(m.Dir(0), "zoo.cfg")).CombinedOutput(); err != nil {
		t.Fatalf("the previous release's backup command failed: %v: %s", err, out)
	}
	m.put(0, "/later")
	l := m.load(3, 10)
	roll(l, binary(t))
	roll(l, released)
	roll(l, binary(t))
	l.end()
	l.checkAckedWrites(m.wantEqualTrees())
	m.awaitMembership(0, m.at...)
	m.stop(0, 1, 2)
	m.restore(backup, 0, 1, 2)
	m.up()
	m.wantPaths(map[string]bool{mark: true, "/later": false})
}

// startWith starts a server with the given binary, and waits until it serves.
func (m *managed) startWith(i int, program string) (err error) {
	spec := m.ServerSpec(i)
	spec.Binary = program
	ctx, cancel := context.WithTimeout(m.ctx, waitTimeout)
	defer cancel()
	s, err := servers.Start(ctx, spec)
	if err == nil {
		m.Servers[i] = s
	}
	return err
}
