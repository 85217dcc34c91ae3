package snapshot

// bulkWriter fills an empty snapshot with entries in key order, in one LevelDB transaction per table. Its tables do not
// overlap, so LevelDB moves them to deeper levels without rewriting them. The alternatives cost several times as much:
//
//   - Through LevelDB's journal, each byte is written three times: preallocation, journal and table.
//   - In a single transaction, the last table also has the metadata, whose keys sort first. That table overlaps all
//     others, so LevelDB merges them all, with more tables open than its file cache holds.
type bulkWriter struct {
	snapshot *Snapshot
	pending  []byte // entries that are not stored yet, encoded as in a chunk
}

func (s *Snapshot) newBulkWriter() *bulkWriter {
	s.db.Disk.ThrottleCompactions.Store(false) // somebody waits for the snapshot, and there is little to compact
	return &bulkWriter{snapshot: s}
}

func (w *bulkWriter) add(key, value []byte) error {
	// An entry has the same size in a chunk as in LevelDB's write buffer, so the pending entries become one table.
	if len(w.pending)+chunkEntry+len(key)+len(value) > w.snapshot.tableBytes {
		if err := w.flush(); err != nil {
			return err
		}
	}
	w.pending = appendChunkEntry(w.pending, key, value)
	return nil
}

func (w *bulkWriter) flush() error {
	if len(w.pending) == 0 {
		return nil
	}
	if err := w.snapshot.storeInTransaction(chunkEntries(w.pending)); err != nil {
		return err
	}
	w.pending = w.pending[:0]
	return nil
}

// finish stores the pending entries, and then the zxid, digest and cluster version of c.
func (w *bulkWriter) finish(c *Checkpoint) error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.snapshot.storeInTransaction(w.snapshot.entries(&Checkpoint{Zxid: c.Zxid, Digest: c.Digest, ClusterVersion: c.ClusterVersion}))
}

// Fill stores a complete tree and session table in an empty snapshot, which must be reopened before any other use.
// Unlike Commit it is not atomic: after an error or a crash, the snapshot must be deleted. c.Digest is read after
// c.Nodes has ended, so the iterator may compute it.
func (s *Snapshot) Fill(c *Checkpoint) error {
	w := s.newBulkWriter()
	for key, value := range s.entries(c) {
		if value == nil || !isStateKey(key) { // finish stores the metadata
			continue
		}
		if err := w.add(key, value); err != nil {
			return err
		}
	}
	return w.finish(c)
}
