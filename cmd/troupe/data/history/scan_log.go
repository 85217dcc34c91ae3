package history

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"os"
	"path/filepath"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/data/backup"
	"troupe/cmd/troupe/data/subtree"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

// maxReadAttempts is the maximum number of times that ReadDataDir reads the files, which a running server may change meanwhile.
const maxReadAttempts = 5

// ReadBackup reads the changes that match a query from a backup.
func ReadBackup(store *backup.Store, q Query) (h *History, err error) {
	s := newScan(q)
	s.committed = math.MaxInt64
	s.history.Gaps, err = store.Replay(func(t *znode.Tree, r *schema.Record) error {
		s.tree, s.previous = t, t.AppliedZxid()
		r.Request, r.DecodeErr = wire.DecodeRequest(r.Op, r.Body)
		s.record(r)
		return nil
	})
	return s.history, err
}

// ReadDataDir reads the changes that match a query from a server's data directories. The server may be running.
func ReadDataDir(dataDir, dataLogDir string, q Query) (h *History, err error) {
	err = withServerLog(dataDir, dataLogDir, q.Path, func(log *serverLog) error {
		s := newScan(q)
		s.tree, s.committed, s.history.ReachesFirstTxn = log.tree, log.committed, log.trimmed == 0
		h, s.history.ReplayableFrom = s.history, log.tree.AppliedZxid()
		window := newUndoWindow(q.SnapCount)
		if !log.isSetAside { // no checkpoint will change those files
			h.undoWindow = window
		}
		return log.scan(func(r *schema.Record) error {
			if r.Zxid > h.ReplayableFrom {
				window.add(r)
			}
			s.record(r)
			return nil
		})
	})
	return h, err
}

// serverLog is the WAL of a server, with the earliest tree on which it can be replayed.
type serverLog struct {
	tree               *znode.Tree // empty if the log is complete, and otherwise the last checkpoint
	trimmed, committed wire.Zxid
	isSetAside         bool // no server uses the files any more
	scan               func(each func(*schema.Record) error) error
}

// withServerLog opens a server's files, and calls use. It tries again if the running server removes a file meanwhile.
// Of a checkpoint, it loads only what the subtree at root and the later records need.
func withServerLog(dataDir, dataLogDir, root string, use func(*serverLog) error) (err error) {
	isSetAside := false
	if backup.HasServerFiles(dataDir) {
		isSetAside = filepath.Base(dataDir) != metadata.DirName
		parent, state, log, err := backup.SymlinkDataDirs(dataDir, dataLogDir)
		if err != nil {
			return err
		}
		defer func() { _ = os.RemoveAll(parent) }() // the temporary directory holds only symlinks, so no data are removed
		dataDir, dataLogDir = state, log
	}
	for range maxReadAttempts {
		err = openServerLog(dataDir, dataLogDir, root, isSetAside, use)
		if !errors.Is(err, persistence.ErrDamaged) && !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

func openServerLog(dataDir, dataLogDir, root string, isSetAside bool, use func(*serverLog) error) (err error) {
	o := unlocked.New().Options()
	standing, err := persistence.InspectDataDirs(dataDir, dataLogDir, o)
	if err != nil {
		return err
	}
	if !standing.HasData {
		return fmt.Errorf("there is no server data in %s", dataDir)
	}
	state, log, _, err := persistence.Open(dataDir, dataLogDir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close(), state.Close()) }()
	l := &serverLog{tree: znode.New(), trimmed: log.TrimmedZxid(), committed: log.CommittedZxid(), isSetAside: isSetAside}
	if log.ClusterID() == "" {
		l.committed = log.LastZxid() // in the log of a standalone server, everything is committed
	}
	if err := log.CheckSnapshotZxid(snapshotZxid(state)); err != nil {
		return err
	}
	scanFrom := func(first wire.Zxid, each func(*schema.Record) error) error {
		return log.Scan(first, func(e schema.Entry) error {
			r, err := logreplay.DecodeRecord(e)
			if err != nil {
				return err
			}
			r.Request, r.DecodeErr = wire.DecodeRequest(r.Op, r.Body)
			return each(r)
		})
	}
	l.scan = func(each func(*schema.Record) error) error { return scanFrom(0, each) }
	if l.trimmed != 0 {
		needed := newNeededZnodes(root)
		if err := scanFrom(snapshotZxid(state)+1, func(r *schema.Record) error { needed.addRecord(r); return nil }); err != nil {
			return err
		}
		if l.tree, err = loadSnapshotTree(state, needed); err != nil {
			return err
		}
	}
	return use(l)
}

func snapshotZxid(s *snapshot.Snapshot) wire.Zxid {
	z, _ := s.ZxidAndDigest()
	return z
}

// loadSnapshotTree builds the needed part of the tree of the last checkpoint.
func loadSnapshotTree(state *snapshot.Snapshot, needed *neededZnodes) (*znode.Tree, error) {
	l := znode.NewLoader()
	sessions := make(map[wire.SessionID]*schema.Session)
	err := state.Load(func(path string, value []byte) error {
		z, err := schema.UnpackZnode(value)
		if err == nil && needed.includes(path, z) && !l.AddNode(path, z) {
			err = errors.New("the znode's parent is missing from the checkpoint")
		}
		if err != nil {
			return fmt.Errorf("%w: cannot load the znode %q from the checkpoint: %w", persistence.ErrDamaged, path, err)
		}
		return nil
	}, func(id int64, value []byte) (err error) {
		sessions[wire.SessionID(id)], err = schema.UnpackSession(value)
		return err
	})
	if err != nil {
		return nil, err
	}
	for id, s := range sessions {
		l.AddSession(id, *s)
	}
	return l.Tree(snapshotZxid(state), state.ClusterVersion()), nil
}

// logScan collects the matching changes while it replays a log.
type logScan struct {
	Query
	inferrer  inferrer
	history   *History
	tree      *znode.Tree
	committed wire.Zxid
	events    []znode.Event
	previous  wire.Zxid // zxid of the preceding record
	deletions deletions
}

func newScan(q Query) *logScan {
	s := &logScan{Query: q, history: &History{Path: q.Path, Changes: []Change{}, hasTimeRange: !q.Since.IsZero() || !q.Until.IsZero(), values: q.IncludeValues}}
	s.history.hasZxidRange = q.FromZxid != 0 || q.ToZxid != 0
	s.deletions.open = make(map[string]*deleteSeries)
	s.inferrer = inferrer{Query: s.subtreeQuery(), node: s.node, ephemeralsBySession: make(map[wire.SessionID][]string)}
	s.inferrer.names.znodes = func() iter.Seq2[string, *schema.Znode] { return s.tree.All() }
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
	if r.Zxid <= s.tree.AppliedZxid() {
		found = s.inferrer.infer(r)
	} else {
		txn, out := znode.Evaluate(s.tree, r)
		found = s.subtreeQuery().matchingChanges(r, &txn, &out)
		for i := range found {
			z := s.node(found[i].Path)
			found[i].ephemeral = z != nil && z.Kind == wire.Ephemeral
			if s.showsValues(&found[i]) {
				found[i].Old = valueOf(z)
			}
		}
		s.events = s.tree.ApplyTxn(r, &txn, s.events[:0])
		for i := range found {
			if s.showsValues(&found[i]) {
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
		if s.hasTime(c.Time) && s.hasZxid(r.Zxid) && (above || s.hasPath(c.Path)) {
			s.history.Changes = append(s.history.Changes, c)
		}
	}
	s.previous, s.history.UndoHint = r.Zxid, s.deletions.latest
	if r.Op == wire.OpCloseSession {
		delete(s.deletions.open, r.Session.String())
	}
}

func (s *logScan) showsValues(c *Change) bool {
	return s.IncludeValues && c.Result == "ok" && s.hasPath(c.Path)
}
