package zkscript

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/migration/retire"
)

func TestStartWait_OutlastsAMigratedServersWaitForItsPort(t *testing.T) {
	dir := t.TempDir()
	cfg := &config.Config{DataDir: dir, DataLogDir: dir}
	if got := startWait(cfg); got != zkServerWait {
		t.Errorf("without a migration, the script waits %v, want %v", got, zkServerWait)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "version-2"), nil, 0o444))
	if got := startWait(cfg); got <= retire.PortWait {
		t.Errorf("after a migration, the script waits %v, want more than the server's %v", got, retire.PortWait)
	}
}
