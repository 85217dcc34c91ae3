//go:build integration

package quorum

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// data is a server's dataDir.
func (e *ensemble) data(server int) string { return filepath.Join(e.Dir(server), "data") }

// puts creates n znodes below a path, through the given server.
func (e *ensemble) puts(server int, path string, n int) {
	e.Helper()
	e.put(server, path)
	conn := e.session(server, waitTimeout)
	for i := range n {
		_, err := conn.Create(wait.WithTimeout(e.T, waitTimeout), fmt.Sprintf("%s/%d", path, i), nil, wire.OpenACL, wire.ModePersistent)
		require.NoError(e.T, err)
	}
	require.NoError(e.T, conn.Close(wait.WithTimeout(e.T, waitTimeout)))
}

// movedDataDirs returns the directories to which a server has moved replaced data.
func (e *ensemble) movedDataDirs(server int) []string {
	e.Helper()
	all, err := filepath.Glob(filepath.Join(e.data(server), "troupe.before-*"))
	require.NoError(e.T, err)
	return all
}

// wantDataMovedAside checks that a server has moved its data aside once and logged where, and that these data have the given
// number of changes below a path.
func (e *ensemble) wantDataMovedAside(server int, path string, changes int) {
	e.Helper()
	aside := e.movedDataDirs(server)
	if len(aside) != 1 {
		e.Fatalf("server %d has moved data to %q, want exactly one directory", server+1, aside)
	}
	e.awaitLog(server, aside[0])
	out, err := exec.Command(binary(e.T), "log", path, "--below", "--data", aside[0], "--json").Output()
	var kept struct{ Changes []any }
	if err := json.Unmarshal(out, &kept); err != nil || len(kept.Changes) != changes {
		e.Errorf("%d changes are kept: %v, %s", len(kept.Changes), err, out)
	}
	require.NoError(e.T, err)
}

// TestMergedStandaloneServer_IsRefusedAndKeepsItsData: two standalone servers are put into one ensemble. The zxids of the one
// with fewer writes look like a prefix of the other's, and it starts after the ensemble has formed.
func TestMergedStandaloneServer_IsRefusedAndKeepsItsData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "cluster_id_mismatch", "forced_recovery")
	t.Parallel()
	e := plan(t, mesh.Spec{PerServerConfig: func(int) []string { return []string{"trustEmptyServers=true"} }})
	for i, path := range []string{"/first", "/second"} {
		_, port, _ := strings.Cut(e.Addr(i), ":")
		alone, err := servers.Start(wait.WithTimeout(e.T, waitTimeout),
			servers.ServerSpec{Kind: servers.Troupe, Binary: binary(t), Dir: e.Dir(i), Config: []string{"clientPort=" + port}})
		require.NoError(e.T, err)
		t.Cleanup(func() { _ = alone.Kill() }) // the server may have been stopped already
		e.puts(i, path, 50-48*i)
		require.NoError(e.T, alone.Stop(wait.WithTimeout(e.T, waitTimeout)))
	}
	e.up(0, 2)
	e.startWithoutWaiting(1)
	e.awaitLog(1, clusterIDMismatch)
	if tree := e.wantEqualTrees(0, 2); len(tree) < 50 {
		t.Errorf("the ensemble has %+v, want at least 50 znodes", tree)
	}
	if e.serves(1) || len(e.movedDataDirs(1)) > 0 {
		t.Errorf("server 2 serves: %t, and has moved its data to %q; want neither", e.serves(1), e.movedDataDirs(1))
	}
}

// TestDivergedServer_KeepsCopyOfItsData: server 3 comes back with an old disk snapshot, and forms a quorum with server 2, which was down.
// Only server 1 has the later writes. It reports the divergence, and keeps a copy when it rejoins.
func TestDivergedServer_KeepsCopyOfItsData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfReplacedLog...)
	servertest.ExpectAlarms(t, "writes_lost")
	for name, returns := range map[string]func(e *ensemble){
		"after later writes":  func(e *ensemble) { e.puts(1, "/later", 5); e.up(0) },
		"among equal zxids":   func(e *ensemble) { e.puts(1, "/later", 80); e.up(0) },
		"before later writes": func(e *ensemble) { e.up(0); e.puts(1, "/later", 5) },
	} {
		t.Run(name, func(t *testing.T) {
			servertest.ExpectAlarms(t, alarms.OfReplacedLog...)
			servertest.ExpectAlarms(t, "writes_lost")
			e := start(t, mesh.Spec{})
			e.put(0, mark)
			e.wantEqualTrees() // wait for replication, or a server might have no data at all
			e.stop(e.others()...)
			yesterday := filepath.Join(t.TempDir(), "data")
			require.NoError(e.T, os.CopyFS(yesterday, os.DirFS(e.data(2))))
			e.up(0, 2)
			e.puts(0, "/today", 50)
			e.stop(0, 2)
			require.NoError(e.T, os.RemoveAll(e.data(2)))
			require.NoError(e.T, os.Rename(yesterday, e.data(2)))
			e.up(1, 2)
			returns(e)
			e.awaitLog(0, `"level":"warn".*which the ensemble lacks`)
			if tree := e.wantEqualTrees(); tree["/later/4"].Data == "" && tree["/later"].Data == "" || tree["/today"].Data != "" {
				t.Errorf("the ensemble has %+v, want /later but not /today", tree)
			}
			e.wantDataMovedAside(0, "/today", 51)
		})
	}
}
