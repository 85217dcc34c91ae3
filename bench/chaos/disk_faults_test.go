//go:build integration

package chaos

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestNewestJournal_FindsLatestWALFile: the newest journal file is found in any directory of the log, and checkpoint
// files are ignored.
func TestNewestJournal_FindsLatestWALFile(t *testing.T) {
	dir := t.TempDir()
	if name, err := NewestJournal(dir); err == nil {
		t.Errorf("found the journal %s in an empty directory, want an error", name)
	}
	now := time.Now()
	for i, name := range []string{"log/000009.log", "log/segment.2/000003.log", "log.2/000001.log", "log.2/segment.1/000002.log",
		"state.2/000004.log", "log.2/000005.ldb"} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("x"), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, now, now.Add(time.Duration(i)*time.Second)); err != nil {
			t.Fatal(err)
		}
	}
	if name, err := NewestJournal(dir); err != nil || name != filepath.Join(dir, "log.2/segment.1/000002.log") {
		t.Errorf("got %s, %v; want log.2/segment.1/000002.log", name, err)
	}
}
