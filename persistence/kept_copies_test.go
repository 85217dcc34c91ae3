package persistence

import (
	"os"
	"path/filepath"
	"testing"
)

func TestKeptCopies_ListsACopyOnlyUnderItsOwnName(t *testing.T) {
	t.Parallel()
	dataDir, logDir := t.TempDir(), t.TempDir()
	dir := keep(t, dataDir, logDir)
	if _, err := whichPair(dataDir, logDir, Options{}, nil); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dataDir, "troupe.before-1.tar.gz"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	notes, err := KeptCopies(dataDir, nil)
	if err != nil || len(notes) != 1 || notes[0].CopyContent != keptContent || notes[0].Directory != dir ||
		notes[0].LogDirectory != filepath.Join(logDir, filepath.Base(dir)) {
		t.Fatalf("got %+v, %v, want the note of %s", notes, err, dir)
	}
	if err := os.Rename(dir, dir+"-2"); err != nil { // as if it had been put back, and set aside by a restore
		t.Fatal(err)
	}
	if notes, err := KeptCopies(dataDir, nil); err != nil || len(notes) != 0 {
		t.Errorf("got %+v, %v, want no note", notes, err)
	}
}
