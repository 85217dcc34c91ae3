package checks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// changeZxids returns the sorted zxids of all known changes to watched znodes, keyed by path and kind of watch.
func changeZxids(ops []history.Op) map[string][]wire.Zxid {
	all := make(map[string][]wire.Zxid)
	for i := range ops {
		o := &ops[i]
		if o.Outcome != history.Succeeded || o.Kind != history.CreateWatched && o.Kind != history.WriteWatched && o.Kind != history.DeleteWatched {
			continue
		}
		all[o.Path+history.WatchData] = append(all[o.Path+history.WatchData], o.ReplyZxid)
		if o.Kind != history.WriteWatched {
			above, _ := wire.SplitPath(o.Path)
			all[above+history.WatchChildren] = append(all[above+history.WatchChildren], o.ReplyZxid)
		}
	}
	for _, zxids := range all {
		slices.Sort(zxids)
	}
	return all
}

// removals returns the deletes of watched znodes that were applied or may have been, by path.
func removals(ops []history.Op) map[string][]*history.Op {
	all := make(map[string][]*history.Op)
	for i := range ops {
		if o := &ops[i]; o.Kind == history.DeleteWatched && (o.Outcome == history.Succeeded || o.Outcome == history.Unknown) {
			all[o.Path] = append(all[o.Path], o)
		}
	}
	return all
}

// watcher tracks one session's watches and reads while checkWatchOrder walks through the history.
type watcher struct {
	changed          map[string][]wire.Zxid    // zxids of all known changes, by path and kind of watch
	removals         map[string][]*history.Op  // deletes that were or may have been applied, by path
	disconnected     bool                      // the session has had no reply since it lost its connection
	watchesOnMissing map[string]*history.Op    // the reads that have set watches on znodes that did not exist, by path and kind
	armedAtZxid      map[string]wire.Zxid      // the server's last zxid when each one-time watch was set
	armed            map[string]wire.Zxid      // pending one-time watches, by path and kind: the zxid of the state that the watching read returned
	persistent       []history.Op              // the operations that set persistent watches
	lastRead         map[string]*observedState // the last read of each znode with a persistent watch, on this connection
	setBy            map[string]*history.Op    // the read that has last set each one-time watch
	unfired          *history.Op               // the earlier read that the latest violation contradicts
}

// observedState is the last state of a znode that a session read, and the number of watch events that it has received for
// the znode since.
type observedState struct {
	createdZxid wire.Zxid
	version     int32
	events      int
	read        *history.Op
}

// checkWatchOrder looks for changes that a session saw before it got their watch event.
func checkWatchOrder(e *RunRecord) (found []Violation) {
	watchers, changes, removed := make(map[int]*watcher), changeZxids(e.Ops), removals(e.Ops)
	for i := range e.Ops {
		o := &e.Ops[i]
		y := watchers[o.Session]
		if y == nil {
			y = &watcher{changed: changes, removals: removed, watchesOnMissing: make(map[string]*history.Op), armedAtZxid: make(map[string]wire.Zxid),
				armed: make(map[string]wire.Zxid), lastRead: make(map[string]*observedState), setBy: make(map[string]*history.Op)}
			watchers[o.Session] = y
		}
		if what := cmp.Or(y.handle(o), y.findMissedEvent(o)); what != "" {
			found = append(found, violationf("session %d, %s at %v: %s", o.Session, o.Kind, o.End, what).seenBy(o, y.unfired))
		}
	}
	return found
}

// handle handles the session's next operation or event. It returns a description of the error if there is one.
func (y *watcher) handle(o *history.Op) string {
	switch {
	case o.Kind == history.WatchFired:
		y.fired(o)
	case o.Kind == history.ConnectionLost:
		y.disconnected = true
		clear(y.lastRead) // there are no events for changes while the session has no connection
	case o.Outcome != history.Succeeded:
	case o.Kind == history.AddWatch:
		y.persistent = append(y.persistent, *o)
	case o.Kind == history.Watch || o.Kind == history.ReadWatched:
		return y.observe(o)
	case o.Kind == history.CreateWatched || o.Kind == history.WriteWatched:
		o := *o // a write's reply shows the znode's new stat, so treat it as a read
		o.Value = history.WatchData
		return y.observe(&o)
	}
	return ""
}

// findMissedEvent looks for a watch that should have fired before this reply, because the reply's zxid is past the change.
func (y *watcher) findMissedEvent(o *history.Op) (wrong string) {
	if y.disconnected && o.ReplyZxid != 0 {
		y.reconnected(o)
	}
	for key, since := range y.armedAtZxid {
		zxids := y.changed[key]
		if i, _ := slices.BinarySearch(zxids, since+1); i < len(zxids) && zxids[i] <= o.ReplyZxid {
			wrong = fmt.Sprintf("the server was at zxid %v, and the watch for %s, set at %v, has not fired for the change at %v",
				o.ReplyZxid, key, since, zxids[i])
			y.unfired = y.setBy[key]
			delete(y.armedAtZxid, key)
			delete(y.watchesOnMissing, key)
		}
	}
	if o.Kind == history.Watch && o.Outcome == history.Succeeded {
		key := o.Path + o.Value
		y.armedAtZxid[key] = o.ReplyZxid
		y.setBy[key] = o
		if o.Czxid == 0 {
			y.watchesOnMissing[key] = o
		}
	}
	return wrong
}

// reconnected handles the first reply on a new connection, after the client has set its watches again. If a missing
// znode was created and deleted meanwhile, the server sees no change; ZooKeeper documents this as the one case in which
// a watch is missed. Such a watch counts from this reply on.
func (y *watcher) reconnected(reply *history.Op) {
	y.disconnected = false
	for key, read := range y.watchesOnMissing {
		if slices.ContainsFunc(y.removals[read.Path], func(r *history.Op) bool {
			if r.Outcome == history.Unknown {
				return r.Start < reply.End && read.Start < r.End+maxLateApply
			}
			return y.armedAtZxid[key] < r.ReplyZxid && r.ReplyZxid <= reply.ReplyZxid
		}) {
			y.armedAtZxid[key] = reply.ReplyZxid
		}
	}
}

// fired records a watch event: it clears the one-time watches that the event triggers, and counts the event for
// persistent watches.
func (y *watcher) fired(o *history.Op) {
	if o.Value == history.WatchEventNames[wire.EventNodeChildrenChanged] {
		y.disarm(o.Path + history.WatchChildren)
		return
	}
	y.disarm(o.Path + history.WatchData)
	if o.Value == history.WatchEventNames[wire.EventNodeDeleted] {
		y.disarm(o.Path + history.WatchChildren)
	}
	if g := y.lastRead[o.Path]; g != nil {
		g.events++
	}
}

// disarm removes a one-time watch from the session's tracked watches.
func (y *watcher) disarm(key string) {
	delete(y.armed, key)
	delete(y.armedAtZxid, key)
	delete(y.watchesOnMissing, key)
}

// observe records a znode state that the session has observed. It returns a description of the violation if the state has
// changed without the watch event that should have come first.
func (y *watcher) observe(o *history.Op) (wrong string) {
	key := o.Path + o.Value
	was, armed := y.armed[key]
	if armed && was != o.Zxid {
		wrong = fmt.Sprintf("%s of %s has zxid %v, but the watch that was set at zxid %v has not fired", o.Value, o.Path, o.Zxid, was)
		y.unfired = y.setBy[key]
		y.disarm(key)
	}
	if o.Kind == history.Watch {
		y.armed[key] = o.Zxid
	}
	if !y.hasPersistentWatch(o.Path) {
		return wrong
	}
	now := &observedState{createdZxid: o.Czxid, version: o.Version, read: o}
	if g := y.lastRead[o.Path]; g != nil {
		changes := 0
		switch {
		case g.createdZxid == now.createdZxid:
			changes = int(now.version - g.version)
		default:
			changes = 1 // the znode was deleted or recreated, which is at least one change
		}
		if g.events < changes {
			wrong = fmt.Sprintf("%s went from version %d (created at %v) to %d (%v) with only %d events",
				o.Path, g.version, g.createdZxid, now.version, now.createdZxid, g.events)
			y.unfired = g.read
		}
	}
	y.lastRead[o.Path] = now
	return wrong
}

// hasPersistentWatch reports whether a persistent watch covers a znode.
func (y *watcher) hasPersistentWatch(path string) bool {
	for i := range y.persistent {
		s := &y.persistent[i]
		if s.Path == path || s.Value == "recursive" && strings.HasPrefix(path, s.Path+"/") {
			return true
		}
	}
	return false
}
