package snapshot

import (
	"fmt"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// Receiver stores the chunks of an Export in an empty snapshot.
type Receiver struct {
	tables          *bulkWriter
	zxid            wire.Zxid
	digest          uint64
	nextChunkNumber uint32 // sequence number of the next expected chunk
	lastKey         []byte // the last key received
}

// Receive returns a Receiver that fills s with the snapshot at zxid. digest is the tree's digest, which is stored
// unchecked.
func (s *Snapshot) Receive(zxid wire.Zxid, digest uint64) *Receiver {
	return &Receiver{tables: s.newBulkWriter(), zxid: zxid, digest: digest}
}

// PutChunk accepts the next chunk, and reports whether the snapshot is complete. Only a complete snapshot is durable, and it
// must be reopened before any other use.
func (r *Receiver) PutChunk(chunk []byte) (complete bool, err error) {
	c, err := decodeChunk(chunk)
	if err != nil {
		return false, err
	}
	if c.number != r.nextChunkNumber || r.tables.snapshot.Closed() {
		return false, diskerr.Corruptf("got chunk %d, expected chunk %d", c.number, r.nextChunkNumber)
	}
	last, err := c.lastKey(r.lastKey)
	if err != nil {
		return false, err
	}
	for key, value := range chunkEntries(c.entries) {
		if err := r.tables.add(key, value); err != nil {
			return false, err
		}
	}
	r.lastKey = append(r.lastKey[:0], last...)
	r.nextChunkNumber++
	if !c.last {
		return false, nil
	}
	err = r.tables.finish(&Checkpoint{Zxid: r.zxid, Digest: r.digest, ClusterVersion: c.clusterVersion})
	return err == nil, err
}

// lastKey checks that the chunk's keys ascend from after, and returns the last of them, or after if there is none.
func (c decodedChunk) lastKey(after []byte) ([]byte, error) {
	for key := range chunkEntries(c.entries) {
		if string(key) <= string(after) {
			return nil, fmt.Errorf("chunk %d: %w", c.number, diskerr.Corruptf("keys are out of order: key %x comes after %x", key, after))
		}
		after = key
	}
	return after, nil
}
