package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/persistence"
)

// Two restores within one second must move the previous data to directories with different names.
func TestAsideDirSuffix_DiffersForTwoRestoresInOneSecond(t *testing.T) {
	log, data, now := t.TempDir(), t.TempDir(), time.Unix(0, 0)
	for _, want := range []string{".before-19700101T000000Z", ".before-19700101T000000Z-2", ".before-19700101T000000Z-3"} {
		got := persistence.NewReplacedDataSuffix(now, log, data)
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
		dir := data
		if want[len(want)-1] == '2' {
			dir = log
		}
		if err := os.Mkdir(filepath.Join(dir, "troupe"+want), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

// If the disk of the second data directory fails while restored data are activated, the staged data are kept.
// FinishRestoreActivation completes the restore once the disk works again.
func TestRestoreActivation_ResumesAfterDiskFailure(t *testing.T) {
	cfg := &config.Config{DataDir: t.TempDir(), DataLogDir: t.TempDir()}
	for _, dir := range dataDirs(cfg) {
		if err := errors.Join(os.MkdirAll(filepath.Join(dir, staging, "troupe", "new"), 0o700), os.MkdirAll(filepath.Join(dir, "troupe", "old"), 0o700)); err != nil {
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
	if aside, err := FinishRestoreActivation(cfg); err != nil || len(aside) != 2 || RestoreActivationPending(cfg) {
		t.Fatalf("FinishSwitch without the obstacle = %v, %v; want 2 directories moved aside", aside, err)
	}
	for _, dir := range dataDirs(cfg) {
		if !exists(filepath.Join(dir, "troupe", "new")) || !exists(filepath.Join(dir, "troupe.before-1", "old")) {
			t.Errorf("%s lacks the new data or the earlier ones", dir)
		}
	}
}
