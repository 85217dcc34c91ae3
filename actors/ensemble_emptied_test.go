//go:build integration

package actors

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
)

// TestEnsemble_EmptiedServerIsReadyBeforeItsPeersStart matters to a script that starts the servers one at a time.
func TestEnsemble_EmptiedServerIsReadyBeforeItsPeersStart(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	dir := e.configs[0].DataDir
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Join(dir, "version-2"), 0o700),
		os.WriteFile(filepath.Join(dir, "version-2", "snapshot.1"), nil, 0o600),
		os.WriteFile(filepath.Join(dir, "version-2.is-old.txt"), nil, 0o600)))
	e.start(0)
	select {
	case <-e.servers[0].Recovered():
	case <-wait.Context(t).Done():
		t.Fatal("the server is not ready while it waits for its peers")
	}
}
