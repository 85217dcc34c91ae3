package unlocked

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/actors/actortest/require"
	"troupe/persistence/internal/diskerr"
)

func TestDirectory_AgreesWithLevelDBOnEveryBitFlipInCURRENT(t *testing.T) {
	const intact = "MANIFEST-000004\n"
	for _, others := range []map[string]string{
		{},
		{"CURRENT.bak": "MANIFEST-000002\n"},
		{"CURRENT.bak": "MANIFEST-000002\n", "MANIFEST-000002": ""},
		{"CURRENT.2": "MANIFEST-000002\n", "MANIFEST-000002": ""},
		{"CURRENT.6": "MANIFEST-000006\n", "MANIFEST-000006": ""},
	} {
		dir := t.TempDir()
		write := func(name, content string) {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		}
		write("MANIFEST-000004", "")
		write("LOCK", "")
		for name, content := range others {
			write(name, content)
		}
		files, err := storage.OpenFile(dir, true)
		require.NoError(t, err)
		for bit := range 8 * len(intact) {
			current := []byte(intact)
			current[bit/8] ^= 1 << (bit % 8)
			write("CURRENT", string(current))
			view, err := new(View).readDirectory(dir)
			require.NoError(t, err)
			got, gotErr := view.GetMeta()
			want, wantErr := files.GetMeta()
			if got != want || (gotErr == nil) != (wantErr == nil) || diskerr.IsCorrupted(gotErr) != diskerr.IsCorrupted(wantErr) {
				t.Errorf("CURRENT = %q beside %q: the view finds %v (%v), but LevelDB finds %v (%v)", current, others, got, gotErr, want, wantErr)
			}
		}
		require.NoError(t, files.Close())
	}
}
