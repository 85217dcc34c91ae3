package unlocked

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"
)

func TestDirectory_AgreesWithLevelDBOnEveryBitFlipInCURRENT(t *testing.T) {
	const intact = "MANIFEST-000004\n"
	for bit := range 8 * len(intact) {
		dir, current := t.TempDir(), []byte(intact)
		current[bit/8] ^= 1 << (bit % 8)
		for name, content := range map[string][]byte{"CURRENT": current, "MANIFEST-000004": nil, "LOCK": nil} {
			if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		view, err := new(View).readDirectory(dir)
		if err != nil {
			t.Fatal(err)
		}
		files, err := storage.OpenFile(dir, true)
		if err != nil {
			t.Fatal(err)
		}
		got, gotErr := view.GetMeta()
		want, wantErr := files.GetMeta()
		if got != want || (gotErr == nil) != (wantErr == nil) {
			t.Errorf("CURRENT = %q: the view finds %v (%v), but LevelDB finds %v (%v)", current, got, gotErr, want, wantErr)
		}
		if err := files.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
