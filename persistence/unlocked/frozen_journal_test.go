package unlocked

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/actors/actortest/require"
)

func TestDirectory_ReadsAJournalInPlaceAsItWas(t *testing.T) {
	fd, dir := storage.FileDesc{Type: storage.TypeJournal, Num: 1}, t.TempDir()
	path := filepath.Join(dir, fd.String())
	want := append(bytes.Repeat([]byte("record\x00"), 300_000), make([]byte, 100_000)...)
	require.NoError(t, os.WriteFile(path, want, 0o600))

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	view, err := new(View).readDirectory(dir)
	require.NoError(t, err)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > uint64(len(want)/4) {
		t.Errorf("opening a journal of %d bytes has allocated %d", len(want), allocated)
	}
	read := func() ([]byte, error) {
		r, err := view.Open(fd)
		require.NoError(t, err)
		defer r.Close()
		return io.ReadAll(r)
	}

	require.NoError(t, os.WriteFile(path, bytes.Repeat([]byte("record\x00"), 400_000), 0o600))
	if got, err := read(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("after later writes: got %d bytes, %v; want the journal as it was", len(got), err)
	}
	require.NoError(t, os.Truncate(path, 1000))
	if _, err := read(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("during its removal: error = %v, want ErrNotExist", err)
	}
}
