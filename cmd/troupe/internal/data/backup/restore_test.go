//go:build integration

package backup

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"troupe/persistence"
)

// Two restores within one second must move the previous data to directories with different names.
func TestAsideDirSuffix_DiffersForTwoRestoresInOneSecond(t *testing.T) {
	log, data, now := t.TempDir(), t.TempDir(), time.Unix(0, 0)
	for _, want := range []string{".before-19700101T000000Z", ".before-19700101T000000Z-2", ".before-19700101T000000Z-3"} {
		got := persistence.NewReplacedDataSuffix(now, log, data)
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
		dir := data
		if want[len(want)-1] == '2' {
			dir = log
		}
		if err := os.Mkdir(filepath.Join(dir, "troupe"+want), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}
