package wal

import (
	"encoding/binary"

	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// Keys of the log's metadata, besides that of its format.
var (
	keyLow       = ldb.MetaKey("low")
	keyCommitted = ldb.MetaKey("committed")
	keyAccepted  = ldb.MetaKey("acceptedEpoch")
	keyCurrent   = ldb.MetaKey("currentEpoch")
	keyEnsemble  = ldb.MetaKey("ensembleId")
	keyIntegrity = ldb.MetaKey("vouches")
	keySince     = ldb.MetaKey("since")
	keyPairID    = ldb.MetaKey("pair")
	keyEmptied   = ldb.MetaKey("emptied")
)

func encodeZxid(z wire.Zxid) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(z))
}

func encodeMillis(ms int64) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(ms))
}

// The decoders below return zero for a nil value, which is that of a key that was never written.

func decodeZxid(v []byte) (wire.Zxid, error) {
	n, err := ldb.DecodeUint(v, 8)
	return wire.Zxid(n), err
}

func encodeEpoch(e wire.Epoch) []byte {
	return binary.BigEndian.AppendUint32(nil, uint32(e))
}

func decodeEpoch(v []byte) (wire.Epoch, error) {
	n, err := ldb.DecodeUint(v, 4)
	return wire.Epoch(n), err
}

func encodePosition(p position) []byte {
	return ldb.EncodeUint64Pair(uint64(p.zxid), p.index)
}

func decodePosition(v []byte) (position, error) {
	zxid, index, err := ldb.DecodeUint64Pair(v)
	return position{wire.Zxid(zxid), index}, err
}
