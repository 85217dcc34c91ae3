//go:build integration

package backupcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestCompare_TakesNoPartOfADirectoryForTheWhole(t *testing.T) {
	t.Parallel()
	logDir, to := t.TempDir(), filepath.Join(t.TempDir(), "backup")
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "dataLogDir="+logDir)
	cfg := cmdtest.ConfigOf(s)
	for _, prefix := range []string{"/snapshot", "/log"} {
		createNumbered(t, s, prefix, 2)
		cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", to)
	}
	if status, out, errs := cmdtest.Run(t, "compare", to, s.Addr); status != 0 || !strings.HasPrefix(out, "Equal") || errs != "" {
		t.Errorf("a backup and its server: status %d, %s%s; want equal trees and no warning", status, out, errs)
	}
	createNumbered(t, s, "/later", 1)
	cmdtest.Expect(t, 1, `"/later0": znode: missing, and there`, "compare", to, s.Addr)

	t.Log("a server does not import the backup's snapshot either")
	cmdtest.Expect(t, 1, "is a backup of Troupe", "check", cmdtest.WriteConfig(t, "dataDir="+to, cmdtest.ClientPort(t), "trustCopiedData=true"))

	t.Log("a snapshot of Apache ZooKeeper without its log")
	snapshotOnly := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(snapshotOnly, "version-2"), os.DirFS(filepath.Join(to, "version-2"))))
	cmdtest.Expect(t, 1, "has no transaction log", "compare", snapshotOnly, snapshotOnly)
	trusting := cmdtest.WriteConfig(t, "dataDir="+snapshotOnly, "clientPort=1", "trustCopiedData=true")
	cmdtest.Expect(t, 1, `"/log0": znode: missing, and there`, "compare", trusting, s.Addr)

	t.Log("one of a stopped server's two directories")
	killServers(t, s)
	for _, half := range []string{logDir, filepath.Join(s.Dir, "data")} {
		cmdtest.Expect(t, 1, "only a part of a server's data", "compare", half, to)
	}
	cmdtest.Expect(t, 0, "Equal", "compare", cfg, to, "--path", "/log1")

	t.Log("a backup that has lost a log")
	require.NoError(t, os.RemoveAll(filepath.Join(to, "transactions")))
	cmdtest.Expect(t, 1, "is damaged", "compare", to, to)
}
