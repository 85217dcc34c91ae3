package ldb

import (
	"encoding/binary"

	"troupe/persistence/internal/diskerr"
)

// EncodeUint64Pair encodes two big-endian integers.
func EncodeUint64Pair(a, b uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, a), b)
}

// DecodeUint64Pair is the inverse of EncodeUint64Pair. A nil value decodes as zeros.
func DecodeUint64Pair(v []byte) (a, b uint64, err error) {
	if v == nil {
		return 0, 0, nil
	}
	if len(v) != 16 {
		return 0, 0, diskerr.Corruptf("meta value of %d bytes, not 16", len(v))
	}
	return binary.BigEndian.Uint64(v), binary.BigEndian.Uint64(v[8:]), nil
}

// DecodeUint decodes a big-endian integer of size bytes. A nil value decodes as 0.
func DecodeUint(v []byte, size int) (uint64, error) {
	if v == nil {
		return 0, nil
	}
	if len(v) != size {
		return 0, diskerr.Corruptf("meta value of %d bytes, not %d", len(v), size)
	}
	n := uint64(0)
	for _, b := range v {
		n = n<<8 | uint64(b)
	}
	return n, nil
}

// PrefixMeta is the first byte of a metadata key, in a log and in a snapshot.
const PrefixMeta = 'm'

// MetaKey returns the key of a metadata entry.
func MetaKey(name string) []byte { return append([]byte{PrefixMeta}, name...) }
