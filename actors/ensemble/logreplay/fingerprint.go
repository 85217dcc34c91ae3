package logreplay

import (
	"github.com/cespare/xxhash/v2"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// ComputeFingerprint stores the last zxid and the hashes of the first and last record in d.Fingerprint, if the server has only
// ever run standalone. Servers compare these to find out whether their standalone logs are the same.
func (d *Data) ComputeFingerprint() (err error) {
	if LogEnd(d.Log()) == 0 || d.Log().ClusterID() != "" || d.Imported {
		return nil
	}
	f := &d.Fingerprint
	f.Zxid = LogEnd(d.Log())
	f.FirstRecordHash, err = d.recordHash(1)
	if err == nil {
		f.LastRecordHash, err = d.recordHash(f.Zxid)
	}
	return err
}

// recordHash returns the hash of a record, or 0 if it was trimmed.
func (d *Data) recordHash(z wire.Zxid) (uint64, error) {
	if z <= d.Log().TrimmedZxid() {
		return 0, nil
	}
	entries, err := d.Log().Read(z, 1)
	if err != nil || len(entries) == 0 {
		return 0, err
	}
	return xxhash.Sum64(entries[0].Data), nil
}

// HasForkedFrom reports whether a shorter standalone log ends with a record that this server's standalone log lacks. Then
// both servers have run since one was cloned, and the longer log need not be the one with the clients' writes.
func (d *Data) HasForkedFrom(other peermsg.LogFingerprint) (bool, error) {
	if d.Log().ClusterID() != "" || other.LastRecordHash == 0 || other.Zxid >= d.Fingerprint.Zxid {
		return false, nil
	}
	own, err := d.recordHash(other.Zxid)
	return own != 0 && own != other.LastRecordHash, err
}
