//go:build integration

package backupcmd

import (
	"path/filepath"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// Even if clients have replaced every znode in the backup's snapshot, the next backup recognizes the ensemble by the
// backup's log.
func TestBackup_RecognizesEnsembleAfterAllZnodesWereReplaced(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s, to := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t)), filepath.Join(t.TempDir(), "backup")
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmdtest.Create(t, c, "/old", wire.ModePersistent)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/old", -1); err != nil {
		t.Fatal(err)
	}
	cmdtest.Create(t, c, "/new", wire.ModePersistent)
	cmdtest.Expect(t, 0, "transactions were added", "backup", cmdtest.ConfigOf(s), "--to", to)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", to, "--replace")
	cmdtest.Restart(t, s)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
}
