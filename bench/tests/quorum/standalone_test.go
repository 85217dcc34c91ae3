//go:build integration

package quorum

import (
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
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

// TestStandalone_RefusesEnsembleDataDirUnlessExported: a member whose zoo.cfg has lost the other servers' lines refuses
// to run standalone. It can run standalone on an export of its data, and then uses an epoch far above the ensemble's.
func TestStandalone_RefusesEnsembleDataDirUnlessExported(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "split_brain", "server_failed", "cluster_id_mismatch")
	e := start(t, mesh.Spec{})
	e.put(0, mark)
	e.stop(0)
	e.writable(1)
	spec := servers.ServerSpec{Kind: servers.Troupe, Binary: binary(t), Dir: e.Dir(0)}
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	ownLine := fmt.Sprintf("server.1=127.0.0.1:%d:%d", ports[1], ports[2])
	for _, lines := range [][]string{nil, {ownLine}} {
		spec.Config = lines
		if s, err := servers.Start(wait.WithTimeout(e.T, waitTimeout), spec); err == nil {
			t.Fatal("the member started standalone, want it to refuse", s.Kill())
		} else if text := err.Error(); !strings.Contains(text, "1 2 3") || !strings.Contains(text, "troupe ensemble recover") {
			t.Errorf("the error is %s, want it to name the members and troupe ensemble recover", text)
		}
		zooCfg := filepath.Join(e.Dir(0), "zoo.cfg")
		if out, err := exec.Command(spec.Binary, "check", zooCfg).CombinedOutput(); err == nil || !strings.Contains(string(out), "1 2 3") {
			t.Errorf("troupe check = %v, %s; want an error that lists servers 1 2 3", err, out)
		}
	}
	growing := filepath.Join(t.TempDir(), "zoo.cfg")
	require.NoError(e.T, os.WriteFile(growing, fmt.Appendf(nil, "dataDir=%s\nclientPort=%d\ninitLimit=10\nsyncLimit=5\n"+
		"standaloneEnabled=false\nreconfigEnabled=true\n%s\n", e.data(0), ports[0], ownLine), 0o600))
	if out, err := exec.Command(spec.Binary, "check", growing).CombinedOutput(); err != nil || !strings.Contains(string(out), "would be unavailable") {
		t.Errorf("troupe check with standaloneEnabled=false: %v, %s; want it to predict unavailability", err, out)
	}
	own := servers.ServerSpec{Kind: servers.Troupe, Binary: spec.Binary, Dir: t.TempDir()}
	if out, err := exec.Command(spec.Binary, "export", filepath.Join(e.Dir(0), "zoo.cfg"), "--to", filepath.Join(own.Dir, "data")).
		CombinedOutput(); err != nil {
		t.Fatalf("%v: got %s, want no error", err, out)
	}
	alone, err := servers.Start(wait.WithTimeout(e.T, waitTimeout), own)
	require.NoError(e.T, err)
	t.Cleanup(func() { _ = alone.Kill() }) // the server may have been stopped already
	conn, err := client.Dial(wait.WithTimeout(e.T, waitTimeout), client.Options{Servers: []string{alone.Addr}})
	require.NoError(e.T, err)
	defer conn.Abandon()
	stat, err := conn.Set(wait.WithTimeout(e.T, waitTimeout), mark, nil, client.AnyVersion)
	require.NoError(e.T, err)
	if ahead := stat.Mzxid.Epoch(); ahead < 1<<20 {
		t.Errorf("the standalone server writes in epoch %d, want at least 1<<20", ahead)
	}
	require.NoError(e.T, alone.Stop(wait.WithTimeout(e.T, waitTimeout)))

	// Returning to the ensemble deletes no data. The server can rejoin once its standalone data are moved away.
	old := filepath.Join(e.data(0), "troupe")
	require.NoError(e.T, os.RemoveAll(old))
	require.NoError(e.T, os.Rename(filepath.Join(own.Dir, "data", "troupe"), old))
	e.startWithoutWaiting(0)
	e.awaitLog(0, "cluster id mismatch")
	e.stop(0)
	require.NoError(e.T, os.Rename(old, filepath.Join(own.Dir, "safe")))
	e.up(0)
	e.wantMarkKept()
}
