package wal

import (
	"os"
	"path/filepath"
	"testing"
)

// TestRemoveJournals_LeavesHardLinkedFilesIntact checks that a deleted journal is truncated only if no hard link to it
// remains.
func TestRemoveJournals_LeavesHardLinkedFilesIntact(t *testing.T) {
	for linked, want := range map[bool]int64{false: releaseStep, true: 3 * releaseStep} {
		dir := t.TempDir()
		f, err := os.Create(filepath.Join(dir, "000001.log"))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err = f.Truncate(3 * releaseStep); err == nil && linked {
			err = os.Link(f.Name(), filepath.Join(dir, "backup"))
		}
		if err != nil {
			t.Fatal(err)
		}
		removeJournals(dir)
		if _, err := os.Stat(f.Name()); !os.IsNotExist(err) {
			t.Errorf("the journal is still there: %v", err)
		}
		if info, err := f.Stat(); err != nil || info.Size() != want {
			t.Errorf("hard link: %v; the file is %+v (error %v), want size %d", linked, info, err, want)
		}
	}
}
