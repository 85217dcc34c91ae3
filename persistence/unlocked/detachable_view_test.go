package unlocked

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/actors/actortest/require"
)

var (
	table   = storage.FileDesc{Type: storage.TypeTable, Num: 1}
	journal = storage.FileDesc{Type: storage.TypeJournal, Num: 2}
)

const fileContent = "content\x00\x00\x00"

// openedView returns a view that has opened a directory with a table and a journal.
func openedView(t *testing.T) (v *DetachableView, dir string) {
	v, dir = NewDetachable(), t.TempDir()
	t.Cleanup(func() { require.NoError(t, v.Close()) })
	for _, fd := range []storage.FileDesc{table, journal} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, fd.String()), []byte(fileContent), 0o600))
	}
	_, err := v.open(dir)
	require.NoError(t, err)
	return v, dir
}

func TestDetach_KeepsFilesThatTheServerDeletes(t *testing.T) {
	defer func(before int64) { minFreeTempBytes = before }(minFreeTempBytes)
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	for _, c := range []struct {
		minFree   int64
		openFiles int
	}{
		{minFree: 0, openFiles: 2},
		{minFree: math.MaxInt64, openFiles: 1}, // the journal is in memory
	} {
		minFreeTempBytes = c.minFree
		v, dir := openedView(t)
		require.NoError(t, v.Detach())
		require.NoError(t, errors.Join(os.Truncate(filepath.Join(dir, journal.String()), 1), os.RemoveAll(dir)))

		d, err := v.open(dir)
		require.NoError(t, err)
		for _, fd := range []storage.FileDesc{table, journal, table, journal} {
			r, err := d.Open(fd)
			require.NoError(t, err)
			if got, err := io.ReadAll(r); err != nil || string(got) != fileContent {
				t.Errorf("%+v: %v has %q (%v), want %q", c, fd, got, err, fileContent)
			}
			require.NoError(t, r.Close())
		}
		if named, _ := filepath.Glob(filepath.Join(tmp, "troupe-*")); len(named) > 0 || len(v.held) != c.openFiles {
			t.Errorf("%+v: %d files are open, and $TMPDIR has %q", c, len(v.held), named)
		}
	}
}

func TestDetach_FailsOnceAJournalIsBeingDeleted(t *testing.T) {
	v, dir := openedView(t)
	if v.HasServerWritten() {
		t.Error("HasServerWritten = true before any change")
	}
	require.NoError(t, os.Truncate(filepath.Join(dir, journal.String()), 1))
	if err := v.Detach(); !errors.Is(err, fs.ErrNotExist) || !v.HasServerWritten() {
		t.Errorf("error = %v and HasServerWritten = %t, want ErrNotExist and true", err, v.HasServerWritten())
	}
}
