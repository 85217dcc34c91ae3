package snapshot

import (
	"troupe/persistence/internal/ldb"
	"troupe/wire/schema"
)

// Disk formats of a snapshot, after the first.
const (
	clusterVersionFormat = 3 // a snapshot with records of a later cluster version than the first
	checkedVersionFormat = 4 // a snapshot of a cluster version above lastUncheckedVersion
)

// lastUncheckedVersion is the last cluster version whose releases do not check a snapshot's cluster version. Later releases
// do, so further versions need no new disk format.
const lastUncheckedVersion = 6

const (
	// writeBuffer bounds the snapshot's journals. It is small to save memory.
	writeBuffer = 4 << 20

	// maxManifestBytes is the size from which a snapshot's manifest is replaced by a new one.
	maxManifestBytes = 16 << 20
)

// keyApplied holds the snapshot's zxid, and the tree's digest at that zxid.
var keyApplied = ldb.MetaKey("applied")

// keyClusterVersion has the cluster version of the record at the snapshot's zxid.
var keyClusterVersion = ldb.MetaKey("eval")

func decodeClusterVersion(v []byte) (uint8, error) {
	if v == nil {
		return schema.ClusterVersionFirst, nil
	}
	clusterVersion, err := ldb.DecodeUint(v, 1)
	return uint8(clusterVersion), err
}

// The first byte of a snapshot's keys, other than metadata.
const (
	prefixNode    = 'n'
	prefixSession = 's'
)
