package wal

import (
	"encoding/binary"
	"hash/crc32"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// position identifies a record in the log by its zxid and its index, which counts from 1. The zero position precedes
// the first record.
type position struct {
	zxid  wire.Zxid
	index uint64
}

// record is an entry as the log stores it.
type record struct {
	position
	prev      wire.Zxid // zxid of the record before it; 0 for the first ever
	committed wire.Zxid // the last zxid known committed when it was written
	data      []byte
	tail      []byte // follows data in a record that is being written: see schema.Entry.SharedBody
}

// size returns the length of a record as it is stored.
func (r *record) size() int { return recordHeader + len(r.data) + len(r.tail) }

// recordHeader is the size of a stored record's header: checksum, prev, committed and index.
const recordHeader = 4 + 8 + 8 + 8

// prefixRecord is the first byte of a record's key.
const prefixRecord = 'l'

const recordKeyLen = 1 + 8

func recordKey(z wire.Zxid) []byte {
	return appendRecordKey(make([]byte, 0, recordKeyLen), z)
}

func appendRecordKey(b []byte, z wire.Zxid) []byte {
	return binary.BigEndian.AppendUint64(append(b, prefixRecord), uint64(z))
}

func zxidOfKey(key []byte) wire.Zxid { return wire.Zxid(binary.BigEndian.Uint64(key[1:])) }

// appendRecord appends the value that stores r under key.
func appendRecord(b, key []byte, r record) []byte {
	return append(append(appendRecordHeader(b, key, r), r.data...), r.tail...)
}

// appendRecordHeader appends the part of that value that precedes the record's data.
func appendRecordHeader(b, key []byte, r record) []byte {
	start := len(b)
	b = append(b, 0, 0, 0, 0)
	b = binary.BigEndian.AppendUint64(b, uint64(r.prev))
	b = binary.BigEndian.AppendUint64(b, uint64(r.committed))
	b = binary.BigEndian.AppendUint64(b, r.index)
	sum := crc32.Update(recordChecksum(key, b[start+4:]), ldb.Castagnoli, r.data)
	binary.BigEndian.PutUint32(b[start:], crc32.Update(sum, ldb.Castagnoli, r.tail))
	return b
}

// recordChecksum returns a record's checksum. It covers the zxid in the key, and the part of the value that follows the
// checksum field.
func recordChecksum(key, rest []byte) uint32 {
	return crc32.Update(crc32.Checksum(key[1:], ldb.Castagnoli), ldb.Castagnoli, rest)
}

// decodeRecord checks and decodes one record. Its data aliases value.
func decodeRecord(key, value []byte) (record, error) {
	if len(key) != recordKeyLen || key[0] != prefixRecord {
		return record{}, diskerr.Corruptf("the log has the invalid key %x", key)
	}
	z := zxidOfKey(key)
	if len(value) < recordHeader {
		return record{}, diskerr.Corruptf("record %s has only %d bytes, which is less than its header", z, len(value))
	}
	if recordChecksum(key, value[4:]) != binary.BigEndian.Uint32(value) {
		return record{}, diskerr.Corruptf("record %s does not match its checksum", z)
	}
	return record{
		prev:      wire.Zxid(binary.BigEndian.Uint64(value[4:])),
		committed: wire.Zxid(binary.BigEndian.Uint64(value[12:])),
		position:  position{z, binary.BigEndian.Uint64(value[20:])},
		data:      value[recordHeader:],
	}, nil
}

// continuityCheck verifies that the records of a segment, added in order, have no gap.
type continuityCheck struct {
	last      position    // the last record added; initially the one before the segment
	committed wire.Zxid   // the last zxid known committed
	epochEnds []wire.Zxid // last zxid of each epoch that ends in the segment
}

// add checks that r follows the last record, and makes it the last one.
func (c *continuityCheck) add(r record) error {
	if r.zxid.Epoch() != c.last.zxid.Epoch() {
		c.epochEnds = append(c.epochEnds, c.last.zxid)
	}
	err := r.follows(c.last)
	c.last = r.position
	c.committed = max(c.committed, r.committed)
	return err
}

// follows checks that r is the record right after p.
func (r record) follows(p position) error {
	if r.prev != p.zxid || r.index != p.index+1 {
		return diskerr.Corruptf("record %s (number %d) follows %s (number %d), but was written after %s",
			r.zxid, r.index, p.zxid, p.index, r.prev)
	}
	return nil
}
