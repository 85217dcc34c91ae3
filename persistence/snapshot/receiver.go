package snapshot

import (
	"fmt"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// Receiver stores the chunks of an Export in an empty snapshot. It collects chunks until they fill a LevelDB table, and
// writes that table directly. Through LevelDB's journal, each byte would be written three times (preallocation, journal
// and table), and each chunk would need an fsync.
type Receiver struct {
	snapshot *Snapshot
	zxid     wire.Zxid
	digest   uint64
	number   uint32 // sequence number of the next expected chunk
	after    []byte // the last key received
	pending  []byte // entries that are not stored yet, encoded as in a chunk
}

// Receive returns a Receiver that fills s with the snapshot at zxid. digest is the tree's digest, which is stored
// unchecked.
func (s *Snapshot) Receive(zxid wire.Zxid, digest uint64) *Receiver {
	s.db.Disk.ThrottleCompactions.Store(false) // no throttling: this server does not serve until it has the snapshot
	return &Receiver{snapshot: s, zxid: zxid, digest: digest}
}

// Put accepts the next chunk, and reports whether the snapshot is complete. Only a complete snapshot is durable, and it
// must be reopened before any other use.
func (r *Receiver) Put(chunk []byte) (complete bool, err error) {
	c, err := decodeChunk(chunk)
	if err != nil {
		return false, err
	}
	if c.number != r.number || r.snapshot.Closed() {
		return false, diskerr.BadBytes("got chunk %d, expected chunk %d", c.number, r.number)
	}
	last, err := c.lastKey(r.after)
	if err != nil {
		return false, err
	}
	// An entry has the same size in a chunk as in LevelDB's write buffer, so the pending entries become one table.
	if len(r.pending)+len(c.entries) > r.snapshot.tableBytes {
		if err := r.flush(); err != nil {
			return false, err
		}
	}
	r.pending, r.after = append(r.pending, c.entries...), append(r.after[:0], last...)
	r.number++
	if !c.last {
		return false, nil
	}
	if err := r.flush(); err != nil {
		return false, err
	}
	err = r.snapshot.store(r.snapshot.entries(&Checkpoint{Zxid: r.zxid, Digest: r.digest, ClusterVersion: c.clusterVersion}))
	return err == nil, err
}

// flush stores the pending entries.
func (r *Receiver) flush() error {
	if len(r.pending) == 0 {
		return nil
	}
	if err := r.snapshot.store(chunkEntries(r.pending)); err != nil {
		return err
	}
	r.pending = r.pending[:0]
	return nil
}

// lastKey checks that the chunk's keys ascend from after, and returns the last of them, or after if there is none.
func (c decodedChunk) lastKey(after []byte) ([]byte, error) {
	for key := range chunkEntries(c.entries) {
		if string(key) <= string(after) {
			return nil, fmt.Errorf("chunk %d: %w", c.number, diskerr.BadBytes("key %x after %x", key, after))
		}
		after = key
	}
	return after, nil
}
