//go:build integration

package backup

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/actortest/require"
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

// interruptFirstBackup kills an ensemble's backup while it copies its first snapshot, which leaves a pending timeline.
func (h *historyWorld) interruptFirstBackup(e *modelEnsemble) {
	h.snapshotUpload = time.Hour
	ctx, cancel := context.WithTimeout(h.t.Context(), time.Minute)
	defer cancel()
	p := &process{world: h.world, ensemble: e, ctx: ctx, network: h.split()}
	if done, err := takeFrom(ctx, h.sources(e), Options{Store: h.storeOf(p)}); err == nil {
		h.fail("the backup was not interrupted: %+v", done)
	}
	all, err := h.store().timelines()
	if err != nil || all[len(all)-1].m.State != statePending {
		h.fail("no timeline is pending: %v", err)
	}
}

func TestDirectory_BriefReadErrorKeepsAnEnsembleInItsTimeline(t *testing.T) {
	for name, addTimeline := range map[string]func(h *historyWorld){
		"drill":             func(h *historyWorld) { h.backUp(h.restoreProduction("drill")) },
		"interrupted drill": func(h *historyWorld) { h.interruptFirstBackup(h.restoreProduction("drill")) },
		"copy":              func(h *historyWorld) { h.backUp(h.fork("copy")) },
		"interrupted copy":  func(h *historyWorld) { h.interruptFirstBackup(h.fork("copy")) },
		"copy of unknown origin": func(h *historyWorld) {
			e := h.fork("copy")
			h.backUp(e)
			h.runClients(time.Minute)
			h.backUp(e)
			require.NoError(h.t, os.Remove(filepath.Join(h.dir, timelineDir(2), manifestFile)))
			require.NoError(h.t, os.Remove(filepath.Join(h.dir, timelineDir(2), manifestCopyFile)))
			h.reportsNoTenures = true
			for range 2 { // production's zxid passes the copy's
				h.elect(h.production)
			}
			for i := range h.production.servers {
				h.production.servers[i].walStart = len(h.production.history)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
				addTimeline(h)
				undo := sync.OnceFunc(makeUnreadable(t, filepath.Join(h.dir, manifestFile)))
				time.AfterFunc(500*time.Millisecond, undo)
				done, err := takeFrom(t.Context(), h.sources(h.production), Options{Store: h.store()})
				if !errors.Is(err, syscall.ELOOP) {
					t.Fatalf("got %+v, %v; want the read error", done, err)
				}
				undo()
				h.backUp(h.production)
				if got := h.own[h.production]; got != 1 {
					t.Errorf("production continues in timeline %d, want 1", got)
				}
			})
		})
	}
}

func TestDirectory_PersistentReadErrorDoesNotStopARestoredEnsemble(t *testing.T) {
	for _, interrupted := range []bool{false, true} {
		withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
			restored := h.restoreProduction("production")
			if interrupted {
				h.interruptFirstBackup(restored)
			}
			makeUnreadable(t, filepath.Join(h.dir, manifestFile))
			for range 2 {
				h.backUp(restored)
				if got := h.own[restored]; got != 2 {
					t.Errorf("interrupted=%v: the restored ensemble writes timeline %d, want 2", interrupted, got)
				}
			}
		})
	}
}

func TestDirectory_PersistentReadErrorDoesNotHideADivergedLog(t *testing.T) {
	withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
		h.backUp(h.restoreProduction("drill"))
		h.reportsNoTenures = true // so only the log shows that the histories differ
		h.backUp(h.production)
		rolledBack := h.fork("copy")
		makeUnreadable(t, filepath.Join(h.dir, timelineDir(2), manifestFile))
		h.backUp(rolledBack)
		if got := h.own[rolledBack]; got != 3 {
			t.Errorf("the diverged ensemble writes timeline %d, want 3", got)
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
