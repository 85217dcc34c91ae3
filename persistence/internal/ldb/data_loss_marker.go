package ldb

import "github.com/syndtr/goleveldb/leveldb/storage"

// DataLossMarker is an empty file, ignored by LevelDB, that marks a log as possibly missing acknowledged records. It is
// created before LevelDB drops a corrupt tail, and removed once the log's metadata record the loss. Without it, a crash
// in between would make the log look intact.
var DataLossMarker = storage.FileDesc{Type: storage.TypeTemp, Num: 0}

// markDataLoss creates DataLossMarker if the tail is corrupt, and detects one left by an earlier start.
func (d *DB) markDataLoss() error {
	fds, err := d.Disk.List(storage.TypeTemp)
	if err != nil {
		return err
	}
	for _, fd := range fds {
		d.MayHaveLostRecords = d.MayHaveLostRecords || fd == DataLossMarker
	}
	if d.MayHaveLostRecords || d.JournalTail.TailState != TailCorrupt {
		return nil
	}
	w, err := d.Disk.Create(DataLossMarker)
	if err != nil {
		return err
	}
	d.MayHaveLostRecords = true
	return w.Close()
}
