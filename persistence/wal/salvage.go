package wal

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/journal"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/table"

	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// A damaged log cannot be opened, but most of it can be read. This file reads every journal and table, ignoring the
// manifests, and skips whatever fails a checksum. Each record has its own checksum and names its predecessor, so the
// resulting chain is a prefix of what the server has logged.

// salvagedData holds the records and metadata that could be read from a damaged log.
type salvagedData struct {
	next               map[wire.Zxid]record // the readable records, by the zxid of their predecessor
	metas              map[string]version
	highest, committed wire.Zxid
	seq                uint64 // sequence number of the operation being read
}

// version is one value of a metadata key with its LevelDB sequence number. The value is nil for a deletion.
type version struct {
	seq   uint64
	value []byte
}

func newSalvagedData() *salvagedData {
	return &salvagedData{next: make(map[wire.Zxid]record), metas: make(map[string]version)}
}

func (d *salvagedData) meta(key []byte) []byte { return d.metas[string(key)].value }

// Put implements leveldb.BatchReplay.
func (d *salvagedData) Put(key, value []byte) {
	d.seq++
	if len(key) > 0 && key[0] == ldb.PrefixMeta {
		if d.seq >= d.metas[string(key)].seq {
			d.metas[string(key)] = version{d.seq, bytes.Clone(value)}
		}
		return
	}
	rec, err := decodeRecord(key, value)
	if err != nil {
		return
	}
	d.highest = max(d.highest, rec.zxid)
	d.committed = max(d.committed, rec.committed)
	if rec.zxid > max(rec.prev, d.next[rec.prev].zxid) { // if two records have the same predecessor, the older one was truncated
		rec.data = bytes.Clone(rec.data)
		d.next[rec.prev] = rec
	}
}

// Delete implements leveldb.BatchReplay. Deleted records are kept, because replaying trimmed records can replace a
// damaged snapshot.
func (d *salvagedData) Delete(key []byte) { d.Put(key, nil) }

// readLog reads a log's base database and its segments. What can't be read is left out.
func (d *salvagedData) readLog(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if e.IsDir() && strings.HasPrefix(e.Name(), segmentName) {
			d.readLog(path) // recurse into a segment; its metadata keys do not matter here
		}
		if !ldb.IsJournalOrTable(e.Name()) {
			continue
		}
		f, err := os.Open(path)
		if err != nil {
			continue
		}
		if filepath.Ext(path) == ".log" {
			d.readJournal(f)
		} else {
			d.readTable(f)
		}
		_ = f.Close() // the file was only read, so a Close error does not matter
	}
}

func (d *salvagedData) readJournal(f io.Reader) {
	for j := journal.NewReader(f, nil, false, true); ; {
		next, err := j.Next()
		if err != nil {
			return
		}
		b, err := io.ReadAll(next)
		var batch leveldb.Batch
		if err == nil && len(b) >= ldb.BatchHeaderSize && batch.Load(b[ldb.BatchHeaderSize:]) == nil {
			d.seq, _ = ldb.ParseBatchHeader(b)
			_ = batch.Replay(d) // cannot fail: Load has validated the batch
		}
	}
}

func (d *salvagedData) readTable(f *os.File) {
	info, err := f.Stat()
	if err != nil {
		return
	}
	t, err := table.NewReader(f, info.Size(), storage.FileDesc{}, nil, nil, &opt.Options{Strict: opt.StrictBlockChecksum})
	if err != nil {
		return
	}
	it := t.NewIterator(nil, nil)
	defer it.Release()
	for it.Next() {
		if n := len(it.Key()) - 8; n > 0 { // LevelDB's internal key ends with 8 bytes: the sequence number, and a type that is 0 for a deletion
			trailer := binary.LittleEndian.Uint64(it.Key()[n:])
			d.seq = trailer >> 8
			if trailer&0xff == 0 {
				d.Delete(it.Key()[:n])
			} else {
				d.Put(it.Key()[:n], it.Value())
			}
		}
	}
}

// contiguousAfter returns the records that follow z without a gap.
func (d *salvagedData) contiguousAfter(z wire.Zxid) (records []record, end wire.Zxid) {
	for rec, ok := d.next[z]; ok; rec, ok = d.next[z] {
		records = append(records, rec)
		z = rec.zxid
	}
	return records, z
}

// SalvagePlan is the longest history that can be rebuilt from damaged files.
type SalvagePlan struct {
	CheckpointZxid    wire.Zxid // zxid of the snapshot that the history starts from; 0 for the empty tree
	LastRecoveredZxid wire.Zxid
	LastLoggedZxid    wire.Zxid // the last zxid that the server is known to have logged
	NothingLost       bool      // the high-watermark file confirms that no write after LastRecoveredZxid was lost
	CommittedZxid     wire.Zxid // the last zxid that the files show to be committed
	WasEmpty          bool      // the log is known to have had no records
	ForeignSnapshot   bool      // the snapshot belongs to another log, and is not used

	initialState InitialState
	records      []record
}

// ClusterID returns the log's cluster id, or "" if it has none or that cannot be read.
func (s *SalvagePlan) ClusterID() string { return s.initialState.ClusterID }

// History returns the part of the log's epoch history that can be read.
func (s *SalvagePlan) History() peermsg.EpochHistory {
	return s.initialState.History.ValidUpToEpoch(max(s.initialState.CurrentEpoch, s.LastLoggedZxid.Epoch()))
}

// SalvagedSnapshot describes the snapshot beside a damaged log.
type SalvagedSnapshot struct {
	Usable bool
	Zxid   wire.Zxid
	PairID string
}

// PlanSalvage reads the damaged log in dir, and changes nothing. w is the log's high watermark, which may be nil.
func PlanSalvage(dir string, snapshot SalvagedSnapshot, w *Watermark) *SalvagePlan {
	s := new(SalvagePlan)
	r := newSalvagedData()
	r.readLog(dir)
	s.records, s.LastRecoveredZxid = r.contiguousAfter(0)
	pairID := string(r.meta(keyPairID))
	s.ForeignSnapshot = pairID != "" && snapshot.PairID != "" && pairID != snapshot.PairID
	if records, end := r.contiguousAfter(snapshot.Zxid); snapshot.Usable && !s.ForeignSnapshot && end >= s.LastRecoveredZxid {
		s.CheckpointZxid = snapshot.Zxid
		s.records = records
		s.LastRecoveredZxid = end
	}
	// A watermark below the readable records has missed writes, as after a power loss, so it proves nothing about later ones.
	s.NothingLost = w != nil && w.LastZxid == s.LastRecoveredZxid
	hasWatermark := w != nil
	w = cmp.Or(w, new(Watermark))
	low, _ := decodePosition(r.meta(keyLow)) // in this function, an unreadable metadata value counts as missing
	committed, _ := decodeZxid(r.meta(keyCommitted))
	s.LastLoggedZxid = max(w.LastZxid, r.highest, low.zxid, s.LastRecoveredZxid)
	s.NothingLost = s.NothingLost && s.LastRecoveredZxid == s.LastLoggedZxid
	s.CommittedZxid = max(w.Committed, min(r.highest, max(committed, r.committed)))
	s.WasEmpty = hasWatermark && s.LastLoggedZxid == 0 && s.CommittedZxid == 0

	b := &s.initialState
	b.AcceptedEpoch, _ = decodeEpoch(r.meta(keyAccepted))
	b.CurrentEpoch, _ = decodeEpoch(r.meta(keyCurrent))
	b.History, _ = decodeHistory(r.meta(keyHistory))
	b.Runs, _ = decodeRuns(r.meta(keyRuns))
	b.ImportState, _ = decodeImportState(r.meta(keyImported))
	b.Integrity, _ = decodeIntegrity(r.meta(keyIntegrity))
	b.SnapshotZxid = s.CheckpointZxid
	b.ClusterID = cmp.Or(w.Cluster(), string(r.meta(keyEnsemble)))
	b.CurrentEpoch = max(b.CurrentEpoch, w.CurrentEpoch)
	b.AcceptedEpoch = max(b.AcceptedEpoch, w.AcceptedEpoch)
	b.since = r.meta(keySince)
	b.Emptied = r.meta(keyEmptied) != nil
	if b.Integrity == IntegrityUnset && b.ClusterID == "" && b.AcceptedEpoch > b.CurrentEpoch {
		b.Integrity = LogIncomplete // the server was being synchronized for the first time
	}
	if b.ImportState == notImported {
		b.Committed = s.CheckpointZxid
	}
	return s
}

// Rebuild writes the salvaged records as a new log in dir. The new log is marked as intact even if records may be
// lost, so that the server can vote.
func (s *SalvagePlan) Rebuild(dir string, member bool) error {
	begin := s.initialState
	if !s.NothingLost && (member || begin.Integrity == LogIncomplete) {
		begin.Integrity = LogIntact
	}
	if member && !s.NothingLost {
		begin.AcceptedEpoch = max(begin.AcceptedEpoch, s.LastLoggedZxid.Epoch())
		begin.CurrentEpoch = s.LastRecoveredZxid.Epoch() // with a later epoch, this server would win elections against servers that still have the lost records
	}
	if err := Create(dir, ldb.Options{}, begin); err != nil {
		return err
	}
	return s.appendTo(dir)
}

func (s *SalvagePlan) appendTo(dir string) error {
	l, _, err := Open(dir, ldb.Options{})
	if err != nil {
		return err
	}
	var batch []schema.Entry
	size := 0
	for i, r := range s.records {
		batch = append(batch, schema.Entry{Zxid: r.zxid, Data: r.data})
		size = size + len(r.data)
		if size < ldb.MaxReusedBatchBytes && i < len(s.records)-1 {
			continue
		}
		if err := l.Append(batch, min(r.committed, r.zxid)); err != nil {
			return errors.Join(err, l.Close())
		}
		batch = batch[:0]
		size = 0
	}
	return l.Close()
}
