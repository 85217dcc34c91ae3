package history

import (
	"math"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/wire"
	"troupe/wire/schema"
)

// ReadBackup reads the changes that match a query from a backup. It reads the backup a second time if a record turns out to
// need details of earlier znodes.
func ReadBackup(store *backup.Store, q Query) (h *History, err error) {
	d, maxRecords := newDetails(q, 0), math.MaxInt
	for {
		replay := &backupReplay{logScan: newScan(q), details: d, maxRecords: maxRecords}
		replay.committed, d.grew = math.MaxInt64, false
		if replay.history.Gaps, err = store.Replay(replay); err != nil || !d.grew {
			return replay.finish(), err
		}
		maxRecords = replay.records // what a continuous backup adds meanwhile could need yet another reading
	}
}

// backupReplay implements backup.Replayer.
type backupReplay struct {
	*logScan
	details             *details
	records, maxRecords int
}

func (b *backupReplay) BeginSnapshot(at wire.Zxid) {
	b.tree, b.previous = newCompactTree(b.details, at), at
	b.hints.startAfter(at)
}

func (b *backupReplay) AddZnode(path string, z *schema.Znode) { b.tree.load(path, z) }
func (b *backupReplay) AddSession(id wire.SessionID)          { b.tree.sessions[id] = struct{}{} }

func (b *backupReplay) Apply(r *schema.Record) {
	if b.records == b.maxRecords {
		return
	}
	b.records++
	r.Request, r.DecodeErr = wire.DecodeRequest(r.Op, r.Body)
	if b.details.addRecord(r); !b.details.grew {
		b.record(r)
	}
}

// ReadDataDir reads the changes that match a query from a server's data directories. The server may be running.
func ReadDataDir(dataDir, dataLogDir string, q Query) (h *History, err error) {
	err = withServerLog(dataDir, dataLogDir, func(log *serverLog) (err error) {
		h, err = log.readHistory(q)
		return err
	})
	return h, err
}

func (l *serverLog) readHistory(q Query) (*History, error) {
	tree, err := l.loadTree(newDetails(q, l.start))
	if err != nil {
		return nil, err
	}
	s := newScan(q)
	s.tree, s.committed = tree, l.committed
	s.history.ReachesFirstTxn = l.trimmed == 0
	s.history.UnusableCheckpoint = l.unusable
	s.hints.isSetAside = l.isSetAside
	s.hints.startAfter(l.trimmed)
	err = l.scan(func(r *schema.Record) error {
		s.record(r)
		return nil
	})
	return s.finish(), err
}

// logScan collects the matching changes while it replays a log.
type logScan struct {
	Query
	history   *History
	tree      *compactTree
	committed wire.Zxid
	previous  wire.Zxid // zxid of the preceding record
	hints     *hintFinder
}

func newScan(q Query) *logScan {
	h := &History{Path: q.Path, Changes: []Change{}}
	h.hasTimeRange = !q.Since.IsZero() || !q.Until.IsZero()
	h.hasZxidRange = q.FromZxid != 0 || q.ToZxid != 0
	return &logScan{Query: q, history: h, hints: newHintFinder(q)}
}

// record adds a record's matching changes to the history. It applies the record to the tree, unless the checkpoint
// already contains it.
func (s *logScan) record(r *schema.Record) {
	if s.history.FirstZxid == "" {
		s.history.FirstZxid = r.Zxid.String()
		s.history.hasFromZxid = r.Zxid <= s.FromZxid
	}
	if s.history.Since.IsZero() && r.Time > 0 { // a new leader's first record has no timestamp
		s.history.Since = time.UnixMilli(r.Time).UTC()
	}
	var found []Change
	if r.Zxid > s.tree.applied {
		found = s.replay(r)
	} else {
		s.hints.addRequested(r, s.previous)
		if s.hasRecord(r) {
			found = s.matchingRequests(r)
		}
	}
	for _, c := range found {
		c.Committed = r.Zxid <= s.committed
		s.history.Changes = append(s.history.Changes, c)
	}
	s.previous = r.Zxid
}

// replay applies a record to the tree, and returns its matching changes.
func (s *logScan) replay(r *schema.Record) (found []Change) {
	txn, out := znode.Evaluate(s.tree, r)
	s.hints.addEvaluated(r, s.previous, s.tree, &txn)
	if s.hasRecord(r) {
		found = s.matchingChanges(r, &txn, &out)
	}
	value := func(c *Change) *ZnodeValue {
		if !s.IncludeValues || c.Result != "ok" {
			return nil
		}
		z, _ := s.tree.Lookup(c.Path)
		return valueOf(z)
	}
	for i := range found {
		found[i].Old = value(&found[i])
	}
	s.tree.ApplyTxn(r, &txn, nil)
	for i := range found {
		found[i].New = value(&found[i])
	}
	return found
}

// finish returns the history after the last record.
func (s *logScan) finish() *History {
	if s.history.FirstZxid != "" {
		s.history.LastZxid = s.previous.String()
	}
	s.hints.addTo(s.history)
	return s.history
}
