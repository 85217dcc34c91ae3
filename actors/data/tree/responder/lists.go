package responder

import (
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// Lists is a set of the lists in TreeStats. Each can have millions of entries, so a command asks only for what it prints.
type Lists uint8

// The lists, with the fields of TreeStats that they fill.
const (
	ListSessions         Lists = 1 << iota // SessionTimeouts and SessionEphemerals
	ListWatchesBySession                   // WatchesBySession
	ListWatchesByPath                      // WatchesByPath
	ListWatchesByKind                      // WatchesByKind

	// AllLists are the lists of ZooKeeper's commands.
	AllLists = ListSessions | ListWatchesBySession | ListWatchesByPath
)

// List returns the tree's statistics with some lists. Records may be applied, and watches set, during each call of pause.
// The lists have all that exists from beginning to end, in no order and possibly more than once.
func (ins *inspector) List(lists Lists, pause znode.YieldFunc) *TreeStats {
	l := &lister{inspector: ins, d: ins.Stats(), pause: pause}
	l.d.RestrictiveACLs = make(map[string][][]wire.ACL)
	if lists&ListSessions != 0 {
		l.listSessions()
	}
	if lists&ListWatchesBySession != 0 {
		bySession := make(map[wire.SessionID][]string)
		l.eachWatch(func(id wire.SessionID, path string) { bySession[id] = append(bySession[id], path) })
		l.d.WatchesBySession = bySession
	}
	if lists&ListWatchesByPath != 0 {
		byPath := make(map[string][]wire.SessionID)
		l.eachWatch(func(id wire.SessionID, path string) { byPath[path] = append(byPath[path], id) })
		l.d.WatchesByPath = byPath
	}
	if lists&ListWatchesByKind != 0 {
		l.d.WatchesByKind = make(map[WatchGroup][]string)
		l.watches.EachWatch(func(e watch.Entry) {
			if l.addWatch(l.d.WatchesByKind, e) {
				l.noteACLs(e.Path)
			}
			l.pause(1)
		})
	}
	return l.d
}

// WatchGroup identifies a session's watches of one kind.
type WatchGroup struct {
	Session wire.SessionID
	Kind    watch.Kind
}

// addWatch adds a watch's path to its group, unless its connection has ended.
func (ins *inspector) addWatch(paths map[WatchGroup][]string, e watch.Entry) (added bool) {
	cn := ins.table.conns[e.Conn]
	if cn == nil {
		return false
	}
	group := WatchGroup{Session: cn.session, Kind: e.Kind}
	paths[group] = append(paths[group], e.Path)
	return true
}

// Watchers are the watches that cover one path, which need not exist.
type Watchers struct {
	Paths     map[WatchGroup][]string // the path itself or, for a recursive watch, an ancestor
	Truncated bool
	// RestrictiveACLs are those of the path and of its ancestors. They must not be modified.
	RestrictiveACLs [][]wire.ACL
}

// watchersOf needs no scan, because watches are indexed by path.
func (ins *inspector) watchersOf(path string, limit int) Watchers {
	found := Watchers{Paths: make(map[WatchGroup][]string), RestrictiveACLs: ins.tree.RestrictingACLs(path)}
	for e := range ins.watches.Covering(path) {
		if limit == 0 {
			found.Truncated = true
			break
		}
		limit--
		ins.addWatch(found.Paths, e)
	}
	return found
}

// lister fills the lists of one TreeStats.
type lister struct {
	*inspector
	d     *TreeStats
	pause znode.YieldFunc
}

func (l *lister) listSessions() {
	l.d.SessionTimeouts = make(map[wire.SessionID]int32)
	l.tree.Sessions(func(id wire.SessionID, s schema.Session, _ int) {
		l.d.SessionTimeouts[id] = s.Timeout
		l.pause(1)
	})
	l.d.SessionEphemerals = make(map[wire.SessionID][]string)
	l.tree.ScanEphemerals(l.pause, func(id wire.SessionID, path string) {
		l.d.SessionEphemerals[id] = append(l.d.SessionEphemerals[id], path)
		l.noteACLs(path)
	})
}

func (l *lister) eachWatch(f func(id wire.SessionID, path string)) {
	l.watches.EachDataWatch(func(w watch.ConnID, path string) {
		if cn := l.table.conns[w]; cn != nil {
			f(cn.session, path)
			l.noteACLs(path)
		}
		l.pause(1)
	})
}

// noteACLs records the ACLs that restrict who may see a path. It does not rely on HasPrivateZnodes, because the first
// private znode may have been created during a pause.
func (l *lister) noteACLs(path string) {
	if acls := l.tree.RestrictingACLs(path); len(acls) > 0 {
		l.d.RestrictiveACLs[path] = acls
		l.d.HasPrivateZnodes = true
	}
}
