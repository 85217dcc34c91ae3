package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// CommittedLog is a read-only view of a log up to a zxid that is known to be committed. It can be read while the log is
// written.
type CommittedLog struct {
	log      *Log
	LastZxid wire.Zxid
	// Digest is the data digest of the tree at LastZxid; 0 if it is not known.
	Digest uint64
}

// CommittedLog returns a read-only view of the log that ends at the given committed zxid.
func (l *Log) CommittedLog(upto wire.Zxid) *CommittedLog {
	return &CommittedLog{log: l, LastZxid: upto}
}

// Source returns the log that this is a view of, for reading its metadata.
func (c *CommittedLog) Source() *Log { return c.log }

// StandaloneIDPrefix begins the LineageID of a standalone server.
const StandaloneIDPrefix = peermsg.StandaloneIDPrefix

// LineageID returns the id by which a backup recognizes this log's data: the cluster id or, because a standalone server
// has none, an id made from the time at which the log was first opened. It is "" if the log has neither.
func (l *Log) LineageID() (string, error) {
	if id := l.ClusterID(); id != "" {
		return id, nil
	}
	l.write.Lock()
	defer l.write.Unlock()
	v, err := l.db.Get(keySince)
	if err != nil {
		return "", err
	}
	opened, err := ldb.DecodeUint(v, 8)
	if err != nil || opened == 0 {
		return "", err
	}
	return fmt.Sprintf("%s%x", StandaloneIDPrefix, opened), nil
}

// Read is like Log.Read, but returns no record after c.LastZxid.
func (c *CommittedLog) Read(from wire.Zxid, maxBytes int) ([]schema.Entry, error) {
	if from > c.LastZxid {
		return nil, nil
	}
	entries, err := c.log.Read(from, maxBytes)
	for len(entries) > 0 && entries[len(entries)-1].Zxid > c.LastZxid {
		entries = entries[:len(entries)-1]
	}
	return entries, err
}

// backupRecordHeader is the size of the header of a record in a backup's log: zxid, length, and a checksum over both
// and the data.
const backupRecordHeader = 8 + 4 + 4

// AppendBackupRecord appends a record to dst in the format of a backup's log.
func AppendBackupRecord(dst []byte, e schema.Entry) []byte {
	start := len(dst)
	dst = binary.BigEndian.AppendUint64(dst, uint64(e.Zxid))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(e.Data)))
	sum := crc32.Update(crc32.Checksum(dst[start:], ldb.Castagnoli), ldb.Castagnoli, e.Data)
	return append(binary.BigEndian.AppendUint32(dst, sum), e.Data...)
}

// ReadBackupRecord reads the next record of a backup's log, or returns io.EOF at its end. last is the zxid of the
// previous record, which must be lower.
func ReadBackupRecord(r io.Reader, last wire.Zxid) (schema.Entry, error) {
	var head [backupRecordHeader]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = fmt.Errorf("%w after %v: the backup's transaction log is truncated in the middle of a record", diskerr.ErrDamaged, last)
		}
		return schema.Entry{}, err
	}
	e := schema.Entry{Zxid: wire.Zxid(binary.BigEndian.Uint64(head[:]))}
	var data bytes.Buffer // grown as bytes arrive, because the length field may be corrupt
	n, err := io.CopyN(&data, r, int64(binary.BigEndian.Uint32(head[8:])))
	if err != nil && !errors.Is(err, io.EOF) {
		return schema.Entry{}, err
	}
	e.Data = data.Bytes()
	sum := crc32.Update(crc32.Checksum(head[:12], ldb.Castagnoli), ldb.Castagnoli, e.Data)
	if err != nil || sum != binary.BigEndian.Uint32(head[12:]) || e.Zxid <= last {
		return schema.Entry{}, fmt.Errorf("%w after %v: a record of %d bytes in the backup's transaction log does not match its checksum",
			diskerr.ErrDamaged, last, n)
	}
	return e, nil
}
