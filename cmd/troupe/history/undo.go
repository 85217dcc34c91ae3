package history

import (
	"strings"
	"time"

	"troupe/cmd/troupe/subtree"
	"troupe/wire"
)

// Undo is the latest deletion that a query has found, and the state from which it can be restored.
type Undo struct {
	Path string `json:"path"` // the lowest znode that all deleted ones are at or below
	Zxid string `json:"zxid"` // zxid of the last transaction before the first delete
	// Command restores the subtree. The caller sets it.
	Command string `json:"command"`
}

// maxPause is the longest time between two deletes of a session that count as one recursive deletion.
const maxPause = time.Minute

// deletion is a series of deletes by one session. Clients delete a subtree leaf by leaf, so the state before the delete of its
// top has hardly any of it.
type deletion struct {
	Undo
	last time.Time
}

// deletions finds the Undo of a query.
type deletions struct {
	open   map[string]*deletion // by session
	latest *Undo
	whole  bool // latest includes the path of the query itself
}

// add notes a change at or below the path of a query. before is the transaction before it.
func (d *deletions) add(q Query, c *Change, before wire.Zxid) {
	operation := strings.TrimPrefix(c.Operation, "multi ")
	if c.Result != "ok" && c.Result != Unknown || c.ephemeral || before == 0 {
		return
	}
	if operation != wire.OpDelete.String() && operation != wire.OpTryRemove.String() && operation != wire.OpRemoveRecursive.String() {
		delete(d.open, c.Session) // any other write ends the series
		return
	}
	one := d.open[c.Session]
	if one == nil || c.Time.Sub(one.last) > maxPause {
		one = &deletion{Undo: Undo{Path: c.Path, Zxid: before.String()}}
		d.open[c.Session] = one
	}
	for one.last = c.Time; !subtree.IsWithin(c.Path, one.Path); {
		one.Path, _ = wire.SplitPath(one.Path)
	}
	if whole := subtree.IsWithin(q.Path, c.Path); q.hasTime(c.Time) && (whole || q.Recursive && !d.whole) {
		undo := one.Undo
		d.latest, d.whole = &undo, whole
	}
	if subtree.IsWithin(q.Path, c.Path) {
		delete(d.open, c.Session) // a later deletion concerns a new znode
	}
}
