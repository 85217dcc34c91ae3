//go:build integration

package quorum

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
)

// grown returns an ensemble that has grown from one server to three, and a volume snapshot taken while the first server
// was the only member. Discovery names only the first server.
func grown(t *testing.T) (g *selfManaged, snapshot string) {
	t.Helper()
	g, snapshot = planSelfManaged(t, 3, 1), t.TempDir()
	g.up(0)
	g.put(0, "/first")
	g.stop(0)
	require.NoError(g.T, os.CopyFS(filepath.Join(snapshot, "data"), os.DirFS(g.data(0))))
	g.up()
	g.awaitVoterCounts(0, 3, 0)
	g.put(0, mark)
	g.wantEqualTrees()
	return g, snapshot
}

// rollBacks are the disk rollbacks after which the first server believes that it is the only member.
var rollBacks = map[string]func(g *selfManaged, snapshot string){
	"empty disk":   func(g *selfManaged, _ string) { g.empty(0) },
	"old snapshot": func(g *selfManaged, snapshot string) { g.replaceData(0, snapshot) },
}

// runStandalone runs a member as a standalone server while the callback runs, and then stops it.
func (e *ensemble) runStandalone(server int, use func()) {
	e.Helper()
	_, port, _ := strings.Cut(e.Addr(server), ":")
	alone, err := servers.Start(wait.WithTimeout(e.T, waitTimeout),
		servers.ServerSpec{Kind: servers.Troupe, Binary: binary(e.T), Dir: e.Dir(server), Config: []string{"clientPort=" + port}})
	require.NoError(e.T, err)
	e.Cleanup(func() { _ = alone.Kill() }) // the server may have been stopped already
	use()
	require.NoError(e.T, alone.Stop(wait.WithTimeout(e.T, waitTimeout)))
}

// awaitStatusText waits until 'troupe status' prints a text, whatever its exit status.
func (g *selfManaged) awaitStatusText(server int, text string) {
	g.Helper()
	wait.Within(g.T, waitTimeout, "status prints "+text, func() bool {
		out, _ := g.command(server, "status") // the command fails while the server is not serving
		return strings.Contains(string(out), text)
	})
}

// awaitHTTPText waits until the response from a URL contains a text.
func (e *ensemble) awaitHTTPText(url, text string) {
	e.Helper()
	wait.Within(e.T, waitTimeout, url+" has "+text, func() bool {
		r, err := http.Get(url)
		if err != nil {
			return false
		}
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		return err == nil && strings.Contains(string(body), text)
	})
}

func TestSplitBrain_RolledBackSoleVoterRejoinsItsEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "split_brain", "cluster_id_mismatch")
	servertest.ExpectAlarms(t, alarms.OfReplacedLog...)
	for name, rollBack := range rollBacks {
		t.Run(name, func(t *testing.T) {
			servertest.ExpectAlarms(t, "split_brain", "cluster_id_mismatch")
			servertest.ExpectAlarms(t, alarms.OfReplacedLog...)
			t.Parallel()
			g, snapshot := grown(t)
			g.kill(0)
			rollBack(g, snapshot)
			g.startWithoutWaiting(0)
			// On a stalled machine the others' probes may come too late, and the server is fenced instead.
			fenced := func() bool { return strings.Contains(g.log(0), "this server is fenced") }
			wait.Within(g.T, waitTimeout, "the first server has rejoined, or is fenced", func() bool { return fenced() || g.rejoined(0) })
			g.put(1, "/later")
			if !fenced() {
				g.wantEqualTrees()
			}
		})
	}
}

// rejoined reports whether a server is in one ensemble with the other two.
func (g *selfManaged) rejoined(server int) bool {
	mode := g.mode(server)
	return mode == "follower" || mode == "observer" || mode == "leader" && g.mode(1) == "follower" && g.mode(2) == "follower"
}

// TestSplitBrain_StaleOrUnusedSoleVoterIsFencedAndKeepsItsData: the server with the empty disk yields only because no
// client has written to it.
func TestSplitBrain_StaleOrUnusedSoleVoterIsFencedAndKeepsItsData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "split_brain", "cluster_id_mismatch")
	for name, rollBack := range rollBacks {
		t.Run(name, func(t *testing.T) {
			servertest.ExpectAlarms(t, "split_brain", "cluster_id_mismatch")
			t.Parallel()
			g, snapshot := grown(t)
			ports, err := servers.ReserveFreePorts(2)
			require.NoError(g.T, err)
			t.Cleanup(func() { servers.ReleasePorts(ports...) })
			admin := fmt.Sprintf("http://127.0.0.1:%d", ports[0])
			g.more = []string{"admin.enableServer=true", fmt.Sprintf("admin.serverPort=%d", ports[0]),
				"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
				fmt.Sprintf("metricsProvider.httpPort=%d", ports[1])}
			g.kill(0)
			rollBack(g, snapshot)
			g.signal(syscall.SIGSTOP, 1, 2)
			g.up(0)
			written := name == "old snapshot"
			if written {
				g.puts(0, "/split", 3)
			}
			g.signal(syscall.SIGCONT, 1, 2)

			g.awaitLog(0, `"code":"split_brain".*this server is fenced`)
			g.awaitStatusText(0, "Code: split_brain")
			g.awaitHTTPText(admin+"/readyz", "code: split_brain")
			for _, gauge := range []string{"fenced", "split_brain"} {
				g.awaitHTTPText(fmt.Sprintf("http://127.0.0.1:%d/metrics", ports[1]), "\n"+gauge+" 1")
			}
			g.awaitStatusText(1, "Warning: split brain")
			if err := g.write(0, time.Second); err == nil {
				t.Error("the fenced server has accepted a write")
			}
			g.put(1, "/later")

			g.stop(0) // follow the repair advice in the server's status
			require.NoError(g.T, os.Rename(filepath.Join(g.data(0), "troupe"), filepath.Join(g.data(0), "troupe.before-remedy")))
			if out, err := g.troupe("log", "/split", "--below", "--data", g.movedDataDirs(0)[0]); written &&
				(err != nil || !strings.Contains(out, "/split/2")) {
				t.Errorf("the fenced server's data: %v, %s; want the creation of /split/2", err, out)
			}
			g.setAddresses(g.at...)
			g.up(0)
			if tree := g.wantEqualTrees(); tree[mark].Data != mark || tree["/later"].Data == "" {
				t.Errorf("tree after the remedy = %+v, want %s and /later", tree, mark)
			}
		})
	}
}

func (e *ensemble) troupe(args ...string) (string, error) {
	out, err := exec.CommandContext(e.ctx, binary(e.T), args...).CombinedOutput()
	return string(out), err
}

func TestBootstrap_ServerWithStandaloneDataWaitsForAllPeers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "cluster_id_mismatch", "unused_data_quarantined")
	for _, written := range []bool{false, true} {
		t.Run(fmt.Sprint("written=", written), func(t *testing.T) {
			t.Parallel()
			g := planSelfManaged(t, 3, 3)
			g.up()
			g.put(0, mark)
			g.wantEqualTrees()
			g.stop(0, 1, 2)
			g.empty(2)
			g.runStandalone(2, func() {
				g.exists(2, "/")
				if written {
					g.put(2, "/own")
				}
			})
			g.startWithoutWaiting(2)
			g.awaitStatusText(2, "Code: bootstrap_waiting")
			g.up(0, 1)
			if written {
				g.awaitStatusText(2, "Code: cluster_id_mismatch")
				return
			}
			g.up(2)
			if tree := g.wantEqualTrees(); tree[mark].Data != mark {
				t.Errorf("%s = %+v, want it on all servers", mark, tree[mark])
			}
		})
	}
}

func TestBootstrap_DifferentStandaloneTreesAreNotMerged(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "cluster_id_mismatch")
	e := plan(t, mesh.Spec{})
	for i := range e.Servers {
		e.runStandalone(i, func() { e.put(i, fmt.Sprint("/of", i)) })
	}
	e.startWithoutWaiting(0, 1, 2)
	for i := range e.Servers {
		e.awaitLog(i, "each ran standalone, and their data differ")
		if e.serves(i) {
			t.Errorf("server %d serves, want it to wait", i+1)
		}
	}
	e.stop(0, 1, 2) // follow the repair advice in the servers' status
	e.wipe(1, 2)
	e.up()
	if tree := e.wantEqualTrees(); tree["/of0"].Data == "" || tree["/of1"].Data != "" {
		t.Errorf("tree = %+v, want only /of0", tree)
	}
}

func TestBootstrap_StartAsFollowerJoinsButNeverBootstraps(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := plan(t, mesh.Spec{PerServerConfig: func(i int) []string { return []string{fmt.Sprint("startAsFollower=", i > 0), tick, "initLimit=2"} }})
	e.startWithoutWaiting(1, 2)
	for _, i := range []int{1, 2} {
		e.awaitLog(i, `"code":"join_only"`)
		if e.serves(i) { // this is logged only after initLimit has passed, by when the server would have bootstrapped
			t.Errorf("server %d serves, want it to wait", i+1)
		}
	}
	e.up()
	if leader := e.leader(); leader != 0 {
		t.Errorf("leader = server %d, want 1", leader+1)
	}
}
