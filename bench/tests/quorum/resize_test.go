//go:build integration

package quorum

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

// resizable is an ensemble whose server.N lines a test edits.
type resizable struct {
	*ensemble
	listed []int          // the servers in the file that a server gets at its next start
	extra  []string       // further lines of that file
	lines  map[int]string // the server.N line of each server
}

// startResizable plans some machines, and starts an ensemble on the listed ones.
func startResizable(t *testing.T, machines int, listed []int, config ...string) *resizable {
	t.Helper()
	r := &resizable{listed: listed, lines: make(map[int]string)}
	spec := mesh.Spec{AdjustSpec: r.omitUnlisted,
		Servers: machines,
		Config:  config}
	r.ensemble = plan(t, spec)
	r.up(listed...)
	return r
}

func (r *resizable) omitUnlisted(server int, spec *servers.ServerSpec) {
	spec.Config = slices.DeleteFunc(slices.Concat(spec.Config, r.extra), func(line string) bool {
		var id int
		if _, err := fmt.Sscanf(line, "server.%d=", &id); err != nil {
			return false
		}
		if server == 0 { // the servers start concurrently
			r.lines[id-1] = line
		}
		return !slices.Contains(r.listed, id-1)
	})
}

// restartUnder restarts servers one at a time. Writes must succeed while each is down.
func (r *resizable) restartUnder(l *load, which ...int) {
	r.Helper()
	for _, i := range which {
		r.awaitReport(i, "the server is safe to stop", func(h health.Report) bool { return h.CanStop(wire.ServerID(i+1)) == nil })
		r.stop(i)
		l.awaitWrites(50)
		r.up(i)
	}
}

// awaitReport waits until the health that a server reports satisfies a condition.
func (e *ensemble) awaitReport(server int, what string, holds func(health.Report) bool) {
	e.Helper()
	wait.Within(e.T, waitTimeout, fmt.Sprintf("server.%d reports: %s", server+1, what), func() bool {
		var report health.Report
		text, err := e.Servers[server].FourLetterWord(e.ctx, "hlth")
		return err == nil && json.Unmarshal([]byte(text), &report) == nil && holds(report)
	})
}

func areServers(ids []wire.ServerID, indexes []int) bool {
	return slices.EqualFunc(ids, indexes, func(id wire.ServerID, i int) bool { return int(id) == i+1 })
}

func (e *ensemble) awaitVoters(server int, voters ...int) {
	e.Helper()
	e.awaitReport(server, fmt.Sprint("the voters are those with the indexes ", voters), func(h health.Report) bool {
		return areServers(h.VoterIDs(), voters) && h.HealthyVoters == len(voters)
	})
}

func (r *resizable) awaitNeedRestart(server int, want ...int) {
	r.Helper()
	r.awaitReport(server, fmt.Sprint("healthy, and a restart is due at the indexes ", want), func(h health.Report) bool {
		return h.Status == health.Healthy && areServers(h.NeedRestart, want)
	})
}

func TestResize_GrowsAndShrinksWithoutAnOutage(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2})
	l := r.load(3, 10)
	r.listed = []int{0, 1, 2, 3, 4}
	r.startWithoutWaiting(3, 4)
	r.awaitLog(3, "rejected_by_peer")
	if r.serves(3) {
		t.Fatal("a server that no member lists, and that has not authenticated, has got the data")
	}
	r.restartUnder(l, 0)
	r.up(3, 4)
	for i := range 5 {
		r.awaitVoters(i, 0, 1, 2)
		r.awaitNeedRestart(i, 1, 2)
	}
	r.restartUnder(l, 1)
	for i := range 5 {
		r.awaitVoters(i, 0, 1, 2, 3, 4)
		r.awaitNeedRestart(i, 2)
	}
	r.restartUnder(l, 2)
	r.awaitNeedRestart(0)

	r.listed = []int{0, 1, 2}
	r.restartUnder(l, 2, 1, 0)
	r.awaitVoters(0, 0, 1, 2)
	r.stop(3, 4)
	r.restartUnder(l, 1)
	l.end()
	l.checkAckedWrites(r.wantEqualTrees(r.listed...))
}

// The last restart finds no quorum of the previous voters, so the new ones must be in effect before it.
func TestResize_SurvivesTheLastRestartWithTheRemovedServersStopped(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ before, after, removed, added, restarted []int }{
		"five to three": {[]int{0, 1, 2, 3, 4}, []int{0, 1, 2}, []int{3, 4}, nil, []int{2, 1}},
		"a new id":      {[]int{0, 1, 2}, []int{0, 1, 3}, []int{2}, []int{3}, []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startResizable(t, 5, c.before)
			l := r.load(3, 10)
			r.stop(c.removed...)
			r.listed = c.after
			for _, i := range c.added {
				r.startWithoutWaiting(i)
			}
			for _, i := range c.restarted {
				r.awaitReport(i, "a stop costs the quorum", func(h health.Report) bool {
					return h.Status == health.Degraded && h.CanStop(wire.ServerID(i+1)) != nil
				})
				r.stop(i)
				r.up(i)
				l.awaitWrites(50)
			}
			r.restartUnder(l, 0)
			r.awaitVoters(0, c.after...)
			l.end()
			l.checkAckedWrites(r.wantEqualTrees(r.listed...))
		})
	}
}

func TestResize_ReconfigAddsServersThatListEachOther(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 3, []int{0}, "reconfigEnabled=true", "standaloneEnabled=false", "skipACL=yes")
	l := r.load(3, 10)
	r.listed = []int{0, 1, 2}
	r.up(1, 2)
	r.awaitVoters(1, 0)
	for _, i := range []int{1, 2} {
		r.use(0, func(c *client.Conn) error {
			_, _, err := c.Reconfig(r.ctx, &wire.Reconfig{Joining: r.lines[i] + ";" + r.Addr(i), ConfigID: -1})
			return err
		})
	}
	r.restartUnder(l, 0)
	l.end()
	l.checkAckedWrites(r.wantEqualTrees(r.listed...))
}

func TestResize_AuthenticatedServersFollowBeforeAMemberListsThem(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2}, "quorumSecret=the one that they share")
	r.listed = []int{0, 1, 2, 3, 4}
	r.up(3, 4)
	r.writable(3)
	r.awaitVoters(3, 0, 1, 2)
}

// The other half may be running behind a partition, with another edit.
func TestResize_HalfOfFourVotersNeedARecovery(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 4, []int{0, 1, 2, 3})
	r.put(0, mark)
	r.wantEqualTrees(r.listed...)
	r.stop(0, 1, 2, 3)
	r.listed = []int{0, 1, 2}
	r.extra = []string{trustEmptyServers}
	r.startWithoutWaiting(0, 1)
	r.awaitText(0, "'troupe ensemble remove'")
	r.awaitText(0, "'troupe ensemble recover'")

	r.stop(0, 1)
	r.listed = []int{0, 1}
	r.extra = nil
	r.startWithoutWaiting(r.listed...) // writes the files
	r.awaitText(0, "'troupe ensemble recover'")
	r.stop(r.listed...)
	for _, i := range r.listed {
		r.expect(i, recoverDisk, 0, "Recovered.")
	}
	r.up(r.listed...)
	r.writable(0)
}

func TestResize_WaitsForAQuorumOfThePreviousVoters(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2})
	r.writable(0)
	r.stop(0, 1, 2)
	r.listed = []int{0, 3, 4}
	r.startWithoutWaiting(0, 3, 4)
	r.awaitReport(0, "the previous voters are missing", func(h health.Report) bool {
		return strings.Contains(strings.Join(h.Problems, " "), "(2, 3) may have later writes")
	})
	r.stop(0)
	out, err := exec.Command(binary(t), "check", filepath.Join(r.Dir(0), "zoo.cfg")).CombinedOutput()
	require.NoError(t, err)
	if want := "keep no quorum of the present voters 1 2 3"; !strings.Contains(string(out), want) {
		t.Errorf("troupe check printed %q, want %q", out, want)
	}
	r.startWithoutWaiting(0)
	r.listed = []int{0, 1, 2}
	r.up(1)
	r.writable(0)
}

// The authority may also sign the certificates of clients, or of other ensembles.
func TestResize_CertificateAdmitsOnlyAListedServer(t *testing.T) {
	t.Parallel()
	key := filepath.Join(t.TempDir(), "key.pem")
	trust := filepath.Join(t.TempDir(), "trust.pem")
	signer := newAuthority(t)
	signer.issue(t, key)
	signer.trust(t, trust)
	r := startResizable(t, 4, []int{0, 1, 2}, "sslQuorum=true", "ssl.quorum.keyStore.location="+key, "ssl.quorum.trustStore.location="+trust)
	r.writable(0)
	r.listed = []int{0, 1, 2, 3}
	r.startWithoutWaiting(3)
	r.awaitLog(3, "server 4 is not in the list of server")
	if r.serves(3) {
		t.Fatal("a server that no member lists has got the data")
	}
	r.stop(0)
	r.up(0, 3)
}

func TestResize_RemovedServerFollowsOnlyWhileAMemberListsIt(t *testing.T) {
	t.Parallel()
	t.Run("without a secret", func(t *testing.T) { removeRunningServer(t) })
	t.Run("with a secret", func(t *testing.T) { removeRunningServer(t, "quorumSecret=the one that they share") })
}

func removeRunningServer(t *testing.T, config ...string) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2, 3, 4}, config...)
	l := r.load(3, 10)
	r.listed = []int{0, 1, 2, 3}
	r.restartUnder(l, 0, 1, 2)
	r.awaitVoters(2, r.listed...)
	r.awaitReport(2, "the removed server does not hold up the rolling restart", func(h health.Report) bool {
		return areServers(h.NonMembers, []int{4}) && h.Status == health.Healthy
	})
	r.restartUnder(l, 3)
	r.awaitLog(4, "server 5 is not in the list of server 1")
	wait.Within(t, waitTimeout, "the removed server stops serving", func() bool { return !r.serves(4) })
	l.end()
	l.checkAckedWrites(r.wantEqualTrees(r.listed...))
}
