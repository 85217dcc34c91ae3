package backup

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// withDirectoryBackup runs a scenario in simulated time, on an ensemble that has a snapshot and a log in a directory.
func withDirectoryBackup(t *testing.T, scenario func(t *testing.T, h *historyWorld)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{random: rand.New(rand.NewPCG(1, 0)), dir: filepath.Join(t.TempDir(), "backup"), failover: true}
		h := &historyWorld{world: w, t: t, writers: make(map[int]*modelEnsemble), own: make(map[*modelEnsemble]int)}
		h.production = h.newEnsemble("production", nil)
		for range 2 {
			h.runClients(10 * time.Second)
			h.backUp(h.production)
		}
		scenario(t, h)
	})
}

// makeUnreadable puts a symlink loop in place of a file or directory, which not even root can read.
func makeUnreadable(t *testing.T, path string) (undo func()) {
	saved := filepath.Join(t.TempDir(), "saved")
	if err := errors.Join(os.Rename(path, saved), os.Symlink(path, path)); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.Remove(path), os.Rename(saved, path)); err != nil {
			t.Error(err)
		}
	}
}

func TestDirectory_BriefReadErrorStartsNoTimeline(t *testing.T) {
	withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
		h.backUp(h.restoreProduction("drill"))
		time.AfterFunc(500*time.Millisecond, makeUnreadable(t, filepath.Join(h.dir, manifestFile)))
		done, err := takeFrom(t.Context(), h.sources(h.production), Options{Store: h.store()})
		if !errors.Is(err, syscall.ELOOP) {
			t.Fatalf("got %+v, %v; want the read error", done, err)
		}
		h.backUp(h.production)
		if got := h.own[h.production]; got != 1 {
			t.Errorf("production continues in timeline %d, want 1", got)
		}
	})
}

func TestDirectory_PersistentReadErrorDoesNotStopARestoredEnsemble(t *testing.T) {
	withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
		restored := h.restoreProduction("production")
		makeUnreadable(t, filepath.Join(h.dir, manifestFile))
		for range 2 {
			h.backUp(restored)
			if got := h.own[restored]; got != 2 {
				t.Errorf("the restored ensemble writes timeline %d, want 2", got)
			}
		}
	})
}

func TestDirectory_FailedListingDuringARebuildRemovesNoFile(t *testing.T) {
	withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
		dir := dirStorage(h.dir)
		before, err := read(dir)
		if err := errors.Join(err, dir.remove(manifestFile)); err != nil {
			t.Fatal(err)
		}
		undo := makeUnreadable(t, dir.path(snapshotDir))
		done, err := takeFrom(t.Context(), h.sources(h.production), Options{Store: h.store()})
		if _, storageFailed := errors.AsType[*fs.PathError](err); !storageFailed {
			t.Errorf("got %+v, %v; want the read error", done, err)
		}
		undo()
		h.backUp(h.production)
		if _, _, err := before.rebuild(dir, before.Zxid); err != nil {
			t.Errorf("the earlier backup cannot be restored: %v", err)
		}
	})
}
