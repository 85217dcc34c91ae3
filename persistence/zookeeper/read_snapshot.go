package zookeeper

import (
	"io"

	"troupe/wire"
)

// SnapshotInfo describes a snapshot that was read without logs.
type SnapshotInfo struct {
	Zxid             wire.Zxid // the last transaction that the snapshot may contain; 0 if the snapshot does not record it
	ConsistentAtZxid bool      // the snapshot's digest shows that it is exactly the tree at Zxid
}

// ReadSnapshot reads one snapshot into an empty tree, up to its end.
func ReadSnapshot(in io.Reader, t Tree) (SnapshotInfo, error) {
	r := newReplay(t)
	found, _, err := r.load(in, func(int64, int) {})
	return SnapshotInfo{found.fuzzyUntil, found.digest != 0 && r.digest.Matches(found.digest)}, err
}
