package snapshot

import (
	"troupe/persistence/internal/ldb"
	"troupe/wire/schema"
)

// These are the snapshot's disk format versions after the first.
const (
	clusterVersionFormat = 3 // used once the cluster version is above 1, so that releases without that version refuse the snapshot
	checkedVersionFormat = 4 // used from cluster version 7 on, so that releases which do not check the cluster version refuse the snapshot
)

// lastUncheckedVersion is the last cluster version whose releases do not check a snapshot's cluster version. Later releases
// do, so further versions need no new disk format.
const lastUncheckedVersion = 6

const (
	// writeBuffer is the size of LevelDB's write buffer for the snapshot database. It is small to save memory.
	writeBuffer = 4 << 20

	// compactAtTables is the number of level-0 tables from which LevelDB compacts them.
	compactAtTables = 192

	// moveAtTables replaces compactAtTables while a new snapshot is filled. Those tables do not overlap, so LevelDB moves
	// them to the next level without rewriting them. If they stayed in level 0, the first checkpoints would trigger a
	// compaction that rewrites them all, because a checkpoint's table overlaps every other.
	moveAtTables = 16

	// maxManifestBytes is the size from which a snapshot's manifest is replaced by a new one.
	maxManifestBytes = 16 << 20
)

// keyApplied holds the snapshot's zxid, and the tree's digest at that zxid.
var keyApplied = ldb.MetaKey("applied")

// keyClusterVersion holds the cluster version that was active at the snapshot's zxid.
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
