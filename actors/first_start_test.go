package actors

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/persistence"
)

// On macOS, the admin socket is bound in StateDir, without waiting for the replica.
func TestPrepareData_CreatesTheAdminSocketsDirectory(t *testing.T) {
	cfg := &config.Config{DataDir: t.TempDir(), DataLogDir: t.TempDir()}
	_, err := PrepareData(cfg, nil, zerolog.Nop())
	require.NoError(t, err)
	_, err = os.Stat(cfg.StateDir())
	require.NoError(t, err)
}

func TestPrepareData_DoesNotHideAnUnmountedDataDir(t *testing.T) {
	cfg := &config.Config{DataDir: t.TempDir(), DataLogDir: t.TempDir()}
	store, _, err := persistence.OpenStore(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	require.NoError(t, err)
	require.NoError(t, store.Close())
	require.NoError(t, os.Rename(cfg.StateDir(), filepath.Join(t.TempDir(), "unmounted")))
	_, err = PrepareData(cfg, nil, zerolog.Nop())
	require.NoError(t, err)
	if _, _, err := persistence.OpenStore(cfg.DataDir, cfg.DataLogDir, persistence.Options{}); !errors.Is(err, persistence.ErrUnmounted) {
		t.Errorf("OpenStore = %v, want %v", err, persistence.ErrUnmounted)
	}
}
