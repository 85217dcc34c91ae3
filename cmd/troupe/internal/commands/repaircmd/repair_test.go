//go:build integration

package repaircmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence"
)

func TestRepair_KeepsDataOfSoleServerWithDamagedMembershipFile(t *testing.T) {
	t.Parallel()
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	own := fmt.Sprint("127.0.0.1:", ports[0])
	s := cmdtest.Foreground(t, "tickTime=200", "maxSessionTimeout=60000", "ensemble.size=1", "ensemble.address="+own, "ensemble.servers="+own,
		"quorumSecret="+strings.Repeat("s", 20))
	cmdtest.Expect(t, 0, "Created /kept", "cli", "-server", s.Addr, "create", "/kept", "value")
	require.NoError(t, s.Kill())
	require.NoError(t, os.WriteFile(filepath.Join(s.Dir, "data", "troupe", "membership"), []byte("damaged"), 0o600))
	cmdtest.Expect(t, 0, "No write is lost", "repair", filepath.Join(s.Dir, "zoo.cfg"))
	cmdtest.Expect(t, 0, "A server would start with it.", "check", filepath.Join(s.Dir, "zoo.cfg"))
	cmdtest.Expect(t, 0, "5 znodes", "export", filepath.Join(s.Dir, "zoo.cfg"), "--to", t.TempDir()) // 4 system znodes and /kept
}

func TestCheck_AsksAboutDataLogDirBeforeAdvisingDataLoss(t *testing.T) {
	dir := t.TempDir()
	state, log, _, err := persistence.Open(dir, t.TempDir(), persistence.Options{})
	require.NoError(t, err)
	require.NoError(t, log.Close())
	require.NoError(t, state.Close())
	status, _, errs := cmdtest.Run(t, "check", cmdtest.WriteConfig(t, "dataDir="+dir, "clientPort=0"))
	before, _, _ := strings.Cut(errs, "--accept-data-loss")
	if want := "was dataLogDir removed"; status != 1 || !strings.Contains(before, want) {
		t.Errorf("got status %d, errors %q; want status 1, and %q before any advice to accept data loss", status, errs, want)
	}
}
