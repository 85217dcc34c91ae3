package history

import (
	"iter"
	"maps"
	"math"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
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
			return replay.history, err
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
	d := newDetails(q, l.start)
	if err := l.scan(func(r *schema.Record) error { d.addRecord(r); return nil }); err != nil {
		return nil, err
	}
	s := newScan(q)
	s.tree, s.committed = newCompactTree(d, l.start), l.committed
	if l.trimmed != 0 {
		err := l.loadCheckpoint(func(path string, z *schema.Znode) bool { s.tree.load(path, z); return true },
			func(id wire.SessionID, _ schema.Session) { s.tree.sessions[id] = struct{}{} })
		if err != nil {
			return nil, err
		}
	}
	h := s.history
	h.ReachesFirstTxn, h.ReplayableFrom = l.trimmed == 0, l.start
	window := newUndoWindow(q.SnapCount)
	if !l.isSetAside { // no checkpoint will change those files
		h.undoWindow = window
	}
	return h, l.scan(func(r *schema.Record) error {
		if r.Zxid > h.ReplayableFrom {
			window.add(r)
		}
		s.record(r)
		return nil
	})
}

// logScan collects the matching changes while it replays a log.
type logScan struct {
	Query
	inferrer  inferrer
	history   *History
	tree      *compactTree
	committed wire.Zxid
	previous  wire.Zxid // zxid of the preceding record
	deletions deletions
}

func newScan(q Query) *logScan {
	s := &logScan{Query: q, history: &History{Path: q.Path, Changes: []Change{}, hasTimeRange: !q.Since.IsZero() || !q.Until.IsZero(), values: q.IncludeValues}}
	s.history.hasZxidRange = q.FromZxid != 0 || q.ToZxid != 0
	s.deletions.open = make(map[string]*deleteSeries)
	s.inferrer = inferrer{Query: s.subtreeQuery(), ephemeralsBySession: make(map[wire.SessionID][]string)}
	s.inferrer.node = func(path string) *schema.Znode { return s.tree.detailed[path] }
	s.inferrer.names.znodes = func() iter.Seq2[string, *schema.Znode] { return maps.All(s.tree.detailed) }
	return s
}

// subtreeQuery returns the query widened to all descendants of its path, whose deletes may belong to a recursive deletion.
func (s *logScan) subtreeQuery() Query {
	q := s.Query
	q.Recursive = true
	return q
}

func (s *logScan) node(path string) *schema.Znode {
	z, _ := s.tree.Lookup(path)
	return z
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
	s.history.LastZxid = r.Zxid.String()
	var found []Change
	if r.Zxid <= s.tree.applied {
		found = s.inferrer.infer(r)
	} else {
		txn, out := znode.Evaluate(s.tree, r)
		found = s.subtreeQuery().matchingChanges(r, &txn, &out)
		for i := range found {
			z := s.node(found[i].Path)
			found[i].ephemeral = z != nil && z.Kind == wire.Ephemeral
			if found[i].Result == "ok" && s.showsValues(r, found[i].Path) {
				found[i].Old = valueOf(z)
			}
		}
		s.tree.apply(r, &txn)
		for i := range found {
			if found[i].Result == "ok" && s.showsValues(r, found[i].Path) {
				found[i].New = valueOf(s.node(found[i].Path))
			}
		}
	}
	for _, c := range found {
		if !s.history.hasZxidRange { // a range lists writes that are wanted, such as lost ones, and no deletion to undo
			s.deletions.add(s.Query, &c, s.previous)
		}
		above := !subtree.IsWithin(c.Path, s.Path) // the change is a recursive removal of an ancestor of the queried path
		c.Committed = r.Zxid <= s.committed
		if s.hasRecord(r) && (above || s.hasPath(c.Path)) {
			s.history.Changes = append(s.history.Changes, c)
		}
	}
	s.previous, s.history.UndoHint = r.Zxid, s.deletions.latest
	if r.Op == wire.OpCloseSession {
		delete(s.deletions.open, r.Session.String())
	}
}
