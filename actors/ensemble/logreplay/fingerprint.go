package logreplay

import (
	"errors"

	"github.com/cespare/xxhash/v2"

	"troupe/persistence"
	"troupe/wire"
)

// ComputeFingerprint stores the last zxid and the hashes of the first and last record in d.Fingerprint, if the log is intact
// and belongs to no ensemble. Servers compare these to find out whether their standalone logs are the same.
func (d *Data) ComputeFingerprint() (err error) {
	log := d.Log()
	isUnserved, _ := log.ImportStatus()
	if LogEnd(log) == 0 || log.ClusterID() != "" || !log.IsIntact() || isUnserved {
		return nil
	}
	f := &d.Fingerprint
	f.Zxid = LogEnd(log)
	f.FirstRecordHash, err = d.RecordHash(wire.MakeZxid(log.EpochHistory().Import().First, 1))
	if err == nil {
		f.LastRecordHash, err = d.RecordHash(f.Zxid)
	}
	return err
}

// RecordHash returns the hash of a record, or 0 if the log does not have it.
func (d *Data) RecordHash(z wire.Zxid) (uint64, error) {
	if z <= d.Log().TrimmedZxid() || z > LogEnd(d.Log()) {
		return 0, nil
	}
	entries, err := d.Log().Read(z, 1)
	if errors.Is(err, persistence.ErrLogTrimmed) { // a checkpoint has just ended
		return 0, nil
	}
	if err != nil || len(entries) == 0 || entries[0].Zxid != z {
		return 0, err
	}
	return xxhash.Sum64(entries[0].Data), nil
}
