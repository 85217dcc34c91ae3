package main

import (
	"path/filepath"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers/servertest"
	"troupe/wire"
)

// Even if clients have replaced every znode in the backup's snapshot, the next backup recognizes the ensemble by the
// backup's log.
func TestBackup_RecognizesEnsembleAfterAllZnodesWereReplaced(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s, to := foreground(t, "admin.serverAddress=127.0.0.1", adminPort(t)), filepath.Join(t.TempDir(), "backup")
	c := dial(t, optionsOf(s.Addr))
	create(t, c, "/old", wire.ModePersistent)
	expect(t, 0, "has all data", "backup", configOf(s), "--to", to)
	if err := c.Delete(wait.WithTimeout(t, testTimeout), "/old", -1); err != nil {
		t.Fatal(err)
	}
	create(t, c, "/new", wire.ModePersistent)
	expect(t, 0, "transactions were added", "backup", configOf(s), "--to", to)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	expect(t, 0, "has the backup", "restore", configOf(s), "--from", to, "--replace")
	restart(t, s)
	expect(t, 0, "has all data", "backup", configOf(s), "--to", to)
}
