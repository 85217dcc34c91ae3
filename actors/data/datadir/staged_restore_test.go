package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/config"
)

// If the disk of the second data directory fails while restored data are activated, the staged data are kept.
// FinishRestoreActivation completes the restore once the disk works again.
func TestRestoreActivation_ResumesAfterDiskFailure(t *testing.T) {
	cfg := &config.Config{DataDir: t.TempDir(), DataLogDir: t.TempDir()}
	for _, dir := range Dirs(cfg) {
		if err := errors.Join(os.MkdirAll(filepath.Join(dir, StagingDir, "troupe", "new"), 0o700),
			os.MkdirAll(filepath.Join(dir, "troupe", "old"), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	obstacle := filepath.Join(cfg.DataDir, "troupe.before-1") // a plain file at this path makes the directory rename fail
	if err := errors.Join(os.WriteFile(switchPath(cfg), []byte(".before-1"), 0o600), os.WriteFile(obstacle, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := FinishRestoreActivation(cfg); err == nil || !strings.Contains(err.Error(), "restore is incomplete") {
		t.Fatalf("FinishRestoreActivation with a blocked rename = %v, want an error that the restore is incomplete", err)
	}
	if err := errors.Join(RemoveStagedRestore(cfg), os.Remove(obstacle)); err != nil {
		t.Fatal(err)
	}
	if quarantined, err := FinishRestoreActivation(cfg); err != nil || len(quarantined) != 2 || RestoreActivationPending(cfg) {
		t.Fatalf("FinishRestoreActivation without the obstacle = %v, %v; want 2 quarantined directories", quarantined, err)
	}
	for _, dir := range Dirs(cfg) {
		if !exists(filepath.Join(dir, "troupe", "new")) || !exists(filepath.Join(dir, "troupe.before-1", "old")) {
			t.Errorf("%s lacks the new data or the earlier ones", dir)
		}
	}
}
