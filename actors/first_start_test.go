//go:build integration

package actors

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
)

// On macOS, the admin socket is bound in StateDir, without waiting for the replica.
func TestStart_CreatesTheAdminSocketsDirectoryBeforeTheActors(t *testing.T) {
	var missing error
	s, err := Start(testConfig(t), Options{Words: func(cfg *config.Config, _ *metrics.Registry) session.FourLetterWords {
		_, missing = os.Stat(cfg.StateDir())
		return noWords{}
	}})
	require.NoError(t, err)
	s.Stop()
	wait.Receive(t, s.ActorsStopped())
	require.NoError(t, missing)
}

func TestStart_CreatesNoStateDirIfThePortIsTaken(t *testing.T) {
	cfg := testConfig(t)
	cfg.ClientPort = start(t, testConfig(t)).Addr().(*net.TCPAddr).Port
	if _, err := Start(cfg, Options{}); !errors.Is(err, syscall.EADDRINUSE) {
		t.Fatalf("Start = %v, want %v", err, syscall.EADDRINUSE)
	}
	if _, err := os.Stat(cfg.StateDir()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Stat(StateDir) = %v, want %v", err, fs.ErrNotExist)
	}
}

func TestCreateDataDir_DoesNotHideAnUnmountedDataDir(t *testing.T) {
	cfg := &config.Config{DataDir: t.TempDir(), DataLogDir: t.TempDir()}
	store, _, err := persistence.OpenStore(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	require.NoError(t, err)
	require.NoError(t, store.Close())
	require.NoError(t, os.Rename(cfg.StateDir(), filepath.Join(t.TempDir(), "unmounted")))
	if err := persistence.CreateDataDir(cfg.DataDir, cfg.DataLogDir); !errors.Is(err, persistence.ErrUnmounted) {
		t.Errorf("CreateDataDir = %v, want %v", err, persistence.ErrUnmounted)
	}
	if _, _, err := persistence.OpenStore(cfg.DataDir, cfg.DataLogDir, persistence.Options{}); !errors.Is(err, persistence.ErrUnmounted) {
		t.Errorf("OpenStore = %v, want %v", err, persistence.ErrUnmounted)
	}
}
