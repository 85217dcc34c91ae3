package logreplay

import (
	"testing"
	"testing/synctest"
)

// TestLoadPipeline_BoundsReadAhead: read-ahead during recovery is bounded in bytes, however large the records are.
func TestLoadPipeline_BoundsReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		read, used := make(chan struct{}, 100), 0
		err := pipeline(func(hand func(int, int) error) error {
			for i := range cap(read) {
				read <- struct{}{}
				if err := hand(i, 1<<20); err != nil {
					return err
				}
			}
			return nil
		}, func(*int) error {
			synctest.Wait()
			used++
			if len(read)-used > batchesAhead+1 {
				t.Fatalf("read-ahead is too large: %d records of 1 MiB were read, but only %d consumed", len(read), used)
			}
			return nil
		})
		if err != nil || used != cap(read) {
			t.Errorf("consumed %d records, error = %v; want all records and no error", used, err)
		}
	})
}
