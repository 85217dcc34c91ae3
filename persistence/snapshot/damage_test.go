package snapshot

import (
	"errors"
	"math/rand"
	"os"
	"testing"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
)

// TestDamage_CorruptSnapshotTableIsDetected checks that a damaged or missing table of a snapshot is noticed, at the
// latest when the snapshot is loaded.
func TestDamage_CorruptSnapshotTableIsDetected(t *testing.T) {
	for name, change := range map[string]func([]byte) []byte{
		"torn":    disktest.TruncateBy(100),
		"flip":    disktest.FlipBit(func(n int) int { return n / 2 }),
		"missing": nil,
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := mustOpenState(t, dir, disktest.NoSyncOptions())
			for i := range 20 {
				overwrite(t, s, rand.New(rand.NewSource(int64(i))), 10, 10)
			}
			compacted(s)
			s.Close()
			if table := disktest.LastFile(t, dir, "*.ldb"); change != nil {
				disktest.EditFile(t, table, change)
			} else if err := os.Remove(table); err != nil {
				t.Fatal(err)
			}
			s, err := Open(dir, disktest.NoSyncOptions())
			if err == nil {
				defer s.Close()
				err = s.Load(func(string, []byte) error { return nil }, func(int64, []byte) error { return nil })
			}
			if !errors.Is(err, diskerr.ErrDamaged) {
				t.Errorf("got %v; want ErrDamaged", err)
			}
		})
	}
}
