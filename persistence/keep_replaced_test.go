package persistence

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/persistence/metadata"
	"troupe/persistence/wal"
	"troupe/wire/peermsg"
)

// goldenKept is a sample data directory in which a received snapshot has replaced the old data, which the next Open
// must move aside. Both the old and the new log have an epoch history.
const goldenKept = "testdata/kept1"

var keptTerms = peermsg.EpochHistory{{First: 1, Number: 1 << 60}, {First: 2, Number: 7}}

var keptContent = peermsg.CopyContent{Cause: peermsg.CopyUnproven, Zxid: 7}

// keep replaces a server's data by a received snapshot, and asks for the old data to be moved aside.
func keep(t *testing.T, dataDir, logDir string) (dir string) {
	t.Helper()
	oldPair(t, dataDir, logDir, Options{})
	s, l, _, err := Open(dataDir, logDir, Options{})
	if err := errors.Join(err, l.SetEpochHistory(keptTerms), s.Close(), l.Close()); err != nil {
		t.Fatal(err)
	}
	in, err := ReceiveSnapshot(dataDir, logDir, Options{}, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	dir, err = in.KeepReplacedData(keptContent)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range chunksOf(t, 10, 300) {
		if err := in.PutChunk(c); err != nil {
			t.Fatal(err)
		}
	}
	if err := in.Finish(6, 5, "new", true); err != nil {
		t.Fatal(err)
	}
	return dir
}

// checkKept opens the new data, and then the old ones in the directories to which they have been moved.
func checkKept(t *testing.T, dataDir, logDir string, suffix string) {
	t.Helper()
	for range 2 { // the second opening must not move anything again
		if renewed, err := whichPair(dataDir, logDir, Options{}, nil); err != nil || !renewed {
			t.Fatalf("new generation active = %v, %v; want true", renewed, err)
		}
	}
	if _, err := os.Stat(filepath.Join(dataDir, metadata.DirName, metadata.PendingMoveFile.Name)); err == nil {
		t.Error("the file aside is still there")
	}
	data, log := t.TempDir(), t.TempDir()
	if err := os.Rename(filepath.Join(dataDir, metadata.DirName+suffix), filepath.Join(data, metadata.DirName)); err != nil {
		t.Fatal(err)
	}
	if dataDir == logDir {
		log = data
	} else if err := os.Rename(filepath.Join(logDir, metadata.DirName+suffix), filepath.Join(log, metadata.DirName)); err != nil {
		t.Fatal(err)
	}
	renewed, err := whichPair(data, log, Options{}, func(l *wal.Log) error {
		if h := l.EpochHistory(); !slices.Equal(h, keptTerms) {
			return fmt.Errorf("terms %v", h)
		}
		return nil
	})
	if err != nil || renewed {
		t.Errorf("moved data are the new generation = %v, %v; want false", renewed, err)
	}
}

func TestKeepReplacedData_SnapshotTransferMovesOldDataAside(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ apart, halfMoved bool }{
		"one directory": {}, "two directories": {apart: true}, "after a crash": {halfMoved: true}, "two directories, after a crash": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			dataDir := t.TempDir()
			logDir := dataDir
			if c.apart {
				logDir = t.TempDir()
			}
			dir := keep(t, dataDir, logDir)
			suffix := strings.TrimPrefix(filepath.Base(dir), metadata.DirName)
			if c.halfMoved {
				to := filepath.Join(logDir, metadata.DirName+suffix)
				if err := errors.Join(os.Mkdir(to, 0o750),
					os.Rename(filepath.Join(logDir, metadata.DirName, logName), filepath.Join(to, logName))); err != nil {
					t.Fatal(err)
				}
			}
			checkKept(t, dataDir, logDir, suffix)
		})
	}
}

// If a snapshot transfer ends before the new data are activated, the old data must stay in place.
func TestKeepReplacedData_MovesNothingIfTransferIsAborted(t *testing.T) {
	dir := t.TempDir()
	oldPair(t, dir, dir, Options{})
	in, err := ReceiveSnapshot(dir, dir, Options{}, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := in.KeepReplacedData(keptContent); err != nil {
		t.Fatal(err)
	}
	if err := in.recordQuarantine(); err != nil {
		t.Fatal(err)
	}
	if renewed, err := whichPair(dir, dir, Options{}, nil); err != nil || renewed {
		t.Errorf("new generation active = %v, %v; want false", renewed, err)
	}
	if kept, _ := filepath.Glob(filepath.Join(dir, "troupe.*")); kept != nil {
		t.Errorf("moved directories = %q, want none", kept)
	}
}

// Once too many copies of replaced data exist, a server refuses another replacement, rather than fill its disk or
// delete a copy.
func TestKeepReplacedData_IsRefusedWithTooManyCopies(t *testing.T) {
	dir := t.TempDir()
	oldPair(t, dir, dir, Options{})
	for i := range MaxReplacedDataDirs {
		if err := os.Mkdir(filepath.Join(dir, fmt.Sprint("troupe.before-", i)), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	in, err := ReceiveSnapshot(dir, dir, Options{}, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := in.KeepReplacedData(keptContent); err == nil || !strings.Contains(err.Error(), "remove") {
		t.Errorf("got %v; want an error that mentions 'remove'", err)
	}
	if err := in.Abort(); err != nil {
		t.Error(err)
	}
}

// TestGolden_CompletesPendingDataMoveOfEarlierRelease opens data that an earlier release was about to move aside.
func TestGolden_CompletesPendingDataMoveOfEarlierRelease(t *testing.T) {
	if *goldenWrite {
		if _, err := os.Stat(goldenKept); err == nil {
			t.Fatalf("%s already exists, and must not be rewritten", goldenKept)
		}
		dir := t.TempDir()
		keep(t, dir, dir)
		copyGolden(t, dir, goldenKept)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(goldenKept)); err != nil {
		t.Fatal(err)
	}
	text, err := metadata.PendingMoveFile.Read(metadata.DirOf(dir, nil))
	if err != nil {
		t.Fatal(err)
	}
	_, suffix, _ := strings.Cut(strings.TrimSpace(text), "suffix ")
	checkKept(t, dir, dir, suffix)
}
