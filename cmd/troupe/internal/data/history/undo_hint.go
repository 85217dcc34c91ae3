package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
	"troupe/wire/treeedit"
)

// UndoHint describes a change that 'troupe restore --undo' can revert.
type UndoHint struct {
	Path   string `json:"path"`   // the deepest common ancestor of the znodes that the change has touched
	Zxid   string `json:"zxid"`   // zxid of the last transaction before the change
	Change string `json:"change"` // the value for --undo
	// Command prints the plan of the undo. The caller sets it.
	Command string `json:"command"`
	// NeedsBackup means that the log cannot replay the change.
	NeedsBackup bool `json:"-"`
	// MayBePartial means that the change is a series of deletes that may have begun before the log.
	MayBePartial bool `json:"may_be_partial,omitempty"`

	change     backup.ChangeRange
	before     wire.Zxid
	session    wire.SessionID // of the last request
	isDeletion bool           // the change only deletes
	lacksStart bool           // the change began before the log
	isEnded    bool           // the marker of its end is logged
}

// write is a request that has written persistent znodes or, if it cannot be replayed, that has asked to.
type write struct {
	*schema.Record
	before     wire.Zxid // zxid of the preceding transaction
	paths      []string
	isDeletion bool // by a client
	isExpiry   bool // of a TTL znode
	isReplayed bool
}

// extend adds a request to the change.
func (h *UndoHint) extend(w *write) {
	if h.change.First == 0 {
		h.change.First, h.before, h.isDeletion = w.Zxid, w.before, true
	}
	h.change.Last, h.session = w.Zxid, w.Session
	h.isDeletion = h.isDeletion && w.isDeletion
	h.NeedsBackup = h.NeedsBackup || !w.isReplayed
	for _, path := range w.paths {
		for h.Path = cmp.Or(h.Path, path); !subtree.IsWithin(path, h.Path); {
			h.Path, _ = wire.SplitPath(h.Path)
		}
	}
}

// maxDeleteGap is the longest time between two deletes of a session that count as one recursive deletion.
const maxDeleteGap = time.Minute

// deleteSeries are the latest deletes of a session. Clients delete a subtree leaf by leaf, so its undo must begin at the first
// delete of the series, not at the delete of its root.
type deleteSeries struct {
	// within has the deletes at or below each of hintFinder.roots, since the session's last other write there.
	within     []UndoHint
	lastMillis int64
	lastOther  wire.Zxid // the session's last write that is no deletion, anywhere
	offered    *UndoHint // the latest hint that the series has given
}

// hintFinder groups a log's requests into changes, and finds the latest change that a query lists. A change is what a
// session does between two treeedit.ChangeMarkers, or else a deleteSeries, or else one request.
type hintFinder struct {
	Query
	isSetAside bool                         // the ensemble does not continue this log
	roots      []string                     // the query's path, and then its ancestors
	marked     map[wire.SessionID]*UndoHint // each session's latest marked change, which another session may continue
	series     map[wire.SessionID]*deleteSeries
	paths      []string // a buffer for write.paths

	// earlySessions are those that have a request within maxDeleteGap of startMillis, the time of the first request after a
	// missing part of the log. The map is nil if the log is complete.
	earlySessions map[wire.SessionID]bool
	startMillis   int64

	latest, latestDeletion *UndoHint
}

func newHintFinder(q Query) *hintFinder {
	f := &hintFinder{Query: q, roots: []string{q.Path}, marked: map[wire.SessionID]*UndoHint{}, series: map[wire.SessionID]*deleteSeries{}}
	for up, _ := wire.SplitPath(q.Path); len(up) > 1; up, _ = wire.SplitPath(up) {
		f.roots = append(f.roots, up)
	}
	return f
}

// startAfter notes that the requests up to a zxid are missing.
func (f *hintFinder) startAfter(missing wire.Zxid) {
	clear(f.series)
	if missing != 0 && missing >= f.FromZxid {
		f.earlySessions = map[wire.SessionID]bool{}
		f.startMillis = 0
	}
}

// resumeSeries assumes that a session that is older than the log was deleting when the log began. If the log begins at 14:00:00,
// a delete at 14:00:59 may continue that series. One at 14:01:01 does not, nor one after the session's other write.
func (f *hintFinder) resumeSeries(r *schema.Record) {
	if f.earlySessions == nil || f.earlySessions[r.Session] {
		return
	}
	f.startMillis = cmp.Or(f.startMillis, r.Time) // a new leader's first record has no timestamp
	if r.Time-f.startMillis > maxDeleteGap.Milliseconds() {
		return
	}
	f.earlySessions[r.Session] = true
	if r.Op != wire.OpCreateSession && r.Session != 0 {
		f.series[r.Session] = &deleteSeries{within: slices.Repeat([]UndoHint{{MayBePartial: true}}, len(f.roots)), lastMillis: f.startMillis}
	}
}

// addEvaluated takes a record that the tree does not have yet.
func (f *hintFinder) addEvaluated(r *schema.Record, before wire.Zxid, tree znode.View, txn *znode.Txn) {
	w := write{Record: r, before: before, paths: f.paths[:0], isDeletion: true, isReplayed: true}
	for i := range txn.Changes {
		if c := &txn.Changes[i]; c.Node.Kind != wire.Ephemeral && backup.TouchesContent(tree, c) {
			w.paths = append(w.paths, c.Path)
			w.isExpiry = r.Op == wire.OpDeleteContainer && c.Node.Kind == wire.TTL
			w.isDeletion = w.isDeletion && c.Kind == znode.ChangeDelete && !w.isExpiry
		}
	}
	f.add(&w)
}

// addRequested takes a record that cannot be replayed. Whatever its result, an undo of it needs a backup.
func (f *hintFinder) addRequested(r *schema.Record, before wire.Zxid) {
	w := write{Record: r, before: before, paths: f.paths[:0], isDeletion: true}
	for _, op := range operations(r) {
		path, changes := changedPath(op)
		create, creates := op.(*wire.Create)
		_, raises := op.(*wire.RaiseVersions)
		if !changes || raises || !strings.HasPrefix(path, "/") || subtree.IsSystemPath(path) || creates && create.Mode.Ephemeral() {
			continue
		}
		if creates && create.Mode.Sequential() {
			path, _ = wire.SplitPath(path + unknownSequence)
		}
		w.paths = append(w.paths, path)
		w.isDeletion = w.isDeletion && (op.Op() == wire.OpDelete || isOptionalRemove(op))
	}
	f.add(&w)
}

func (f *hintFinder) add(w *write) {
	f.paths = w.paths
	f.resumeSeries(w.Record)
	if m, isMarker := treeedit.ParseChangeMarker(w.Request); isMarker {
		f.addMarker(w.Session, m)
	}
	if w.Op == wire.OpCloseSession {
		delete(f.series, w.Session)
	}
	// The server would remove an empty container again. The undo of its last child's deletion brings it back.
	if len(w.paths) == 0 || w.Session == 0 && !w.isExpiry {
		return
	}
	isListed := f.hasRecord(w.Record) && slices.ContainsFunc(w.paths, f.hasPath)
	change := f.marked[w.Session]
	if change == nil || change.isEnded {
		f.addUnmarked(w, isListed)
		return
	}
	if change.extend(w); isListed {
		f.offer(change)
	}
}

func (f *hintFinder) addMarker(session wire.SessionID, m treeedit.ChangeMarker) {
	delete(f.series, session)
	switch change := f.marked[session]; {
	case m.IsEnd && change == nil:
		if f.latest != nil && f.latest.session == session {
			f.latest.lacksStart = true
		}
	case m.IsEnd:
		change.isEnded = true
	case m.Continues == 0:
		f.marked[session] = new(UndoHint)
	default:
		f.marked[session] = cmp.Or(f.marked[m.Continues], &UndoHint{lacksStart: true})
	}
}

func (f *hintFinder) addUnmarked(w *write, isListed bool) {
	s := f.series[w.Session]
	if w.isDeletion && w.Zxid >= f.FromZxid {
		if s == nil || w.Time-s.lastMillis > maxDeleteGap.Milliseconds() {
			s = &deleteSeries{within: make([]UndoHint, len(f.roots))}
			f.series[w.Session] = s
		}
		f.addDeletion(s, w, isListed)
		return
	}
	if s != nil {
		s.lastOther = w.Zxid
		for i, root := range f.roots {
			if w.isWithin(root) {
				s.within[i] = UndoHint{}
			}
		}
	}
	if isListed {
		change := new(UndoHint)
		change.extend(w)
		f.offer(change)
	}
}

func (w *write) isWithin(root string) bool {
	return slices.ContainsFunc(w.paths, func(path string) bool { return subtree.IsWithin(path, root) })
}

// extend adds a deletion to the series of a root. An undo reverts all of the session's requests at or below the hint's path. So
// if a multi widens that path beyond the root, the series must not span a write that the session has made elsewhere.
func (s *deleteSeries) extend(h *UndoHint, root string, w *write) {
	h.extend(w)
	if !subtree.IsWithin(h.Path, root) && s.lastOther > h.change.First {
		*h = UndoHint{}
		h.extend(w)
	}
}

// addDeletion offers a series once it deletes a listed znode. If the series goes on to delete an ancestor, the hint grows to
// that whole subtree: a znode cannot come back without its parent.
func (f *hintFinder) addDeletion(s *deleteSeries, w *write, isListed bool) {
	s.lastMillis = w.Time
	top := -1 // the index of the highest root that the request deletes
	for i, root := range f.roots {
		if w.isWithin(root) {
			s.extend(&s.within[i], root, w)
		}
		if slices.Contains(w.paths, root) {
			top = i
		}
	}
	switch {
	case isListed:
		s.offered = new(s.within[max(top, 0)])
		f.offer(s.offered)
	case top >= 0 && s.offered != nil && s.within[top].change.Has(s.offered.change.Last):
		*s.offered = s.within[top]
	}
	clear(s.within[:top+1]) // these znodes are gone, so any later delete concerns new ones
}

func (f *hintFinder) offer(change *UndoHint) {
	if change.isDeletion {
		f.latestDeletion = change
	}
	f.latest = change
}

// addTo completes a history with the hints.
func (f *hintFinder) addTo(h *History) {
	hint := f.latest
	if f.isSetAside {
		// Its writes are not the ensemble's, but it may have a znode as it was before a deletion. A range lists lost
		// writes, which are wanted.
		if hint = f.latestDeletion; h.hasZxidRange {
			return
		}
	}
	if d := f.latestDeletion; d != nil && d != hint && d.isDeletion {
		h.earlierDeletion = d
	}
	if hint == nil {
		return
	}
	if h.lacksChangeStart = hint.lacksStart; !hint.lacksStart {
		hint.Zxid, hint.Change = hint.before.String(), hint.change.String()
		h.UndoHint = hint
	}
}
