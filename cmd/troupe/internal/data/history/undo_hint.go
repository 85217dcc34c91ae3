package history

import (
	"strings"
	"time"

	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

// UndoHint describes how to restore the latest deletion that a query has found: the subtree, and the zxid to restore it
// from.
type UndoHint struct {
	Path string `json:"path"` // the deepest common ancestor of the deleted znodes
	Zxid string `json:"zxid"` // zxid of the last transaction before the first delete
	// Command restores the subtree. The caller sets it.
	Command string `json:"command"`

	zxid wire.Zxid
}

// maxDeleteGap is the longest time between two deletes of a session that count as one recursive deletion.
const maxDeleteGap = time.Minute

// deleteSeries is a series of deletes by one session. Clients delete a subtree leaf by leaf, so it must be restored from
// before the first delete of the series, not from before the delete of its root.
type deleteSeries struct {
	UndoHint
	last time.Time
}

// deletions groups deletes into series, to find the latest deletion that a query can offer to undo.
type deletions struct {
	open                map[string]*deleteSeries // the unfinished series of deletes of each session
	latest              *UndoHint
	includesQueriedPath bool // the latest deletion includes the queried path itself, not only descendants
}

// add records a change at or below the query's path. before is the zxid of the preceding transaction.
func (d *deletions) add(q Query, c *Change, before wire.Zxid) {
	operation := strings.TrimPrefix(c.Operation, "multi ")
	if c.Result != "ok" && c.Result != ResultUnknown || c.ephemeral || before == 0 {
		return
	}
	if operation != wire.OpDelete.String() && operation != wire.OpTryRemove.String() && operation != wire.OpRemoveRecursive.String() {
		delete(d.open, c.Session) // any other write of the session ends its series of deletes
		return
	}
	one := d.open[c.Session]
	if one == nil || c.Time.Sub(one.last) > maxDeleteGap {
		one = &deleteSeries{UndoHint: UndoHint{Path: c.Path, Zxid: before.String(), zxid: before}}
		d.open[c.Session] = one
	}
	for one.last = c.Time; !subtree.IsWithin(c.Path, one.Path); {
		one.Path, _ = wire.SplitPath(one.Path)
	}
	if whole := subtree.IsWithin(q.Path, c.Path); q.hasTime(c.Time) && (whole || q.Recursive && !d.includesQueriedPath) {
		undo := one.UndoHint
		d.latest, d.includesQueriedPath = &undo, whole
	}
	if subtree.IsWithin(q.Path, c.Path) {
		delete(d.open, c.Session) // the queried znode is gone, so any later delete concerns a recreated znode and starts a new series
	}
}
