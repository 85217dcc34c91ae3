package backup

import (
	"fmt"
	"slices"

	"troupe/actors/config"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// DiscardedWrites counts the clients' write requests that a server's data have after the restore point.
type DiscardedWrites struct {
	Count int `json:"count"`
	// Exact is false if no log reaches back to the restore point, so that Count is a lower bound.
	Exact bool `json:"exact"`
}

// Any reports whether writes are or may be discarded.
func (d DiscardedWrites) Any() bool { return d.Count > 0 || !d.Exact }

func (d DiscardedWrites) String() string {
	text := fmt.Sprintf("%d later writes", d.Count)
	switch {
	case d.Count == 0 && !d.Exact:
		return "an unknown number of later writes"
	case d.Count == 1:
		text = "1 later write"
	}
	if !d.Exact {
		return "at least " + text
	}
	return text
}

// countDiscarded counts the writes that replacing the server's data by the state at a zxid discards. What the server's
// WAL no longer has may be in the backup.
func (r *restoreRun) countDiscarded(restored wire.Zxid) (d DiscardedWrites) {
	p := r.existingData
	if !p.hasData || p.readErr != nil {
		return DiscardedWrites{Exact: !p.hasData}
	}
	count := func(record *schema.Record) {
		if record.IsClientWrite() {
			d.Count++
		}
	}
	// All that a restored server has logged is missing from the backup that it came from, and from the data that it has replaced.
	cameFromSource := r.done.ClusterID != "" && r.done.ClusterID == p.restoredFrom
	kept := restored
	if cameFromSource || r.fromOwnData() {
		kept = min(restored, p.importedZxid)
	}
	if r.from.leftTargetAt != 0 {
		kept = wire.Zxid(r.from.leftTargetAt)
	}
	trimmed, err := scanLog(p.cfg, kept, count)
	loggedSinceImport := trimmed <= p.importedZxid || trimmed == wire.MakeZxid(trimmed.Epoch(), 0) // a standalone server begins an epoch
	switch {
	case err != nil:
	case r.from.isTargetsOwn:
		d.Exact = r.scanBackup(Zxid(kept), Zxid(trimmed), count)
	case r.from.leftTargetAt != 0:
		d.Exact = trimmed <= kept
	case cameFromSource:
		d.Exact = r.scanBackup(Zxid(kept), Zxid(p.importedZxid), count) && loggedSinceImport
	case r.fromOwnData():
		d.Exact = loggedSinceImport
	default: // the two histories may have branched before the restore point
		d.Exact = len(p.znodes) == 0 && trimmed <= kept
	}
	if !d.Exact { // each later mzxid in the tree is that of a write
		first, _ := slices.BinarySearch(p.mzxids, kept+1)
		d.Count = max(d.Count, len(p.mzxids)-first)
	}
	return d
}

// scanLog passes the records after a zxid in a server's WAL to the callback, and returns up to where the WAL is trimmed.
func scanLog(cfg *config.Config, after wire.Zxid, do func(*schema.Record)) (trimmed wire.Zxid, err error) {
	err = withLog(cfg, func(log *wal.Log) error {
		trimmed = log.TrimmedZxid()
		return log.Scan(max(after, trimmed)+1, func(e schema.Entry) error {
			record, err := schema.UnpackRecord(e.Data)
			if err == nil {
				do(record)
			}
			return err
		})
	})
	return trimmed, err
}

// scanBackup passes the backup's transactions in (after, upto] to the callback, and reports whether it has them all.
func (r *restoreRun) scanBackup(after, upto Zxid, do func(*schema.Record)) bool {
	if after >= upto {
		return true
	}
	m, err := read(r.from)
	if err != nil {
		return false
	}
	for _, l := range m.Logs {
		if l.AfterZxid > after || !l.overlaps(after, upto) {
			continue
		}
		err := l.forEachRecord(r.from, wire.Zxid(after), func(record *schema.Record) error {
			if Zxid(record.Zxid) > upto {
				return errStopReading
			}
			do(record)
			return nil
		})
		if err != nil {
			return false
		}
		after = l.LastZxid
	}
	return after >= upto
}
