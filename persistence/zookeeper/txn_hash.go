package zookeeper

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"troupe/wire"
)

// FirstLoggedZxid returns the zxid from which on the logs have all transactions, or 0 if there is no log.
func (f *Files) FirstLoggedZxid() wire.Zxid {
	if len(f.logs) == 0 {
		return 0
	}
	return f.logs[0].zxid
}

// TxnHash returns the hash of a logged transaction, or 0 if the logs lack it. A transaction has its session and its time,
// so two servers have the same hash at a zxid only if one has copied it from the other. TxnHash reads at most one log.
func (f *Files) TxnHash(z wire.Zxid) (uint64, error) {
	for _, one := range slices.Backward(f.logs) {
		if one.zxid <= z {
			return txnHashInLog(one.path, z)
		}
	}
	return 0, nil
}

func txnHashInLog(path string, z wire.Zxid) (uint64, error) {
	in, err := openLog(path)
	if err != nil {
		return 0, err
	}
	defer in.close()
	for {
		t, err := in.next()
		if t == nil || err != nil {
			return 0, err
		}
		if t.Zxid == z {
			return xxhash.Sum64(in.record), nil
		}
	}
}
