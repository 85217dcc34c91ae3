package checkpoint

import (
	"sync/atomic"

	"troupe/persistence/snapshot"
)

// CountFailures wraps disk so that each failed checkpoint write increments failed.
func CountFailures(disk Disk, failed *atomic.Int64) Disk { return countingDisk{disk, failed} }

type countingDisk struct {
	Disk
	failures *atomic.Int64
}

// Commit implements Disk.
func (d countingDisk) Commit(c *snapshot.Checkpoint) error {
	err := d.Disk.Commit(c)
	if err != nil {
		d.failures.Add(1)
	}
	return err
}
