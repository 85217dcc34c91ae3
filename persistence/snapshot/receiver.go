package snapshot

import (
	"fmt"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// Receiver stores the chunks of an Export in an empty snapshot.
type Receiver struct {
	snapshot *Snapshot
	zxid     wire.Zxid
	digest   uint64
	number   uint32 // sequence number of the next expected chunk
	after    []byte // the last key received
}

// Receive returns a Receiver that fills s with the snapshot at zxid. digest is the tree's digest, which is stored
// unchecked.
func (s *Snapshot) Receive(zxid wire.Zxid, digest uint64) *Receiver {
	s.db.Disk.ThrottleCompactions.Store(false) // no throttling: this server does not serve until it has the snapshot
	return &Receiver{snapshot: s, zxid: zxid, digest: digest}
}

// Put stores and syncs the next chunk, and reports whether the snapshot is complete. A complete snapshot must be
// reopened before any other use.
func (r *Receiver) Put(chunk []byte) (complete bool, err error) {
	c, err := decodeChunk(chunk)
	if err != nil {
		return false, err
	}
	if c.number != r.number || r.snapshot.Closed() {
		return false, diskerr.BadBytes("got chunk %d, expected chunk %d", c.number, r.number)
	}
	last, err := r.snapshot.put(c, r.after)
	if err != nil {
		return false, err
	}
	r.after = append(r.after[:0], last...)
	r.number++
	if !c.last {
		return false, nil
	}
	err = r.snapshot.setApplied(r.zxid, r.digest, c.clusterVersion)
	return err == nil, err
}

// setApplied stores the zxid, digest and cluster version of a received snapshot, once all its
// entries are stored.
func (s *Snapshot) setApplied(zxid wire.Zxid, digest uint64, clusterVersion uint8) error {
	s.batch.Reset()
	for key, value := range s.entries(&Checkpoint{Zxid: zxid, Digest: digest, ClusterVersion: clusterVersion}) {
		s.batch.Put(key, value)
	}
	return s.db.Commit(s.batch)
}

// put atomically stores the entries of a chunk. Their keys must ascend from the given key, which is the last one stored
// so far. It returns the new last key.
func (s *Snapshot) put(p decodedChunk, after []byte) (last []byte, err error) {
	s.batch.Reset()
	for rest := p.entries; len(rest) > 0; {
		key, value, behind, _ := cutEntry(rest)
		if string(key) <= string(after) {
			return nil, fmt.Errorf("chunk %d: %w", p.number, diskerr.BadBytes("key %x after %x", key, after))
		}
		s.batch.Put(key, value)
		after, rest = key, behind
	}
	return after, s.db.Commit(s.batch)
}
