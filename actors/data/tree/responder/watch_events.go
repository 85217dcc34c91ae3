package responder

import (
	"slices"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/schema"
)

// notifier sets and fires watches, and queues their events for the connections that may read the znode.
type notifier struct {
	tree              *znode.Tree
	watches           *watch.Table
	view              *clientView
	table             *connTable
	chunker           *chunker
	opCounters        *opCounters
	fired             []watch.ConnID   // scratch buffer for the connections that an event notifies
	lastEvent         *wire.WatchEvent // the most recent event's body, shared by all its watchers
	announcedFeatures wire.Features    // the Keeper feature flags that were last announced to ClickHouse clients
}

// heldEvents buffers a connection's watch events while a record is applied in chunks. at[i] is the position of events[i]
// among all events of the record, and is sorted.
type heldEvents struct {
	positions []int32
	events    []wire.Reply
}

// noZxid is the zxid of an event that setWatches triggers, since the transaction that caused it is unknown.
const noZxid = ^wire.Zxid(0)

// eventBytes is the size of an event's frame without its path.
const eventBytes = 32

// fire calls notify for the connections that watch a node, if they may read it.
func (nt *notifier) fire(e *znode.Event, notify func(*conn)) {
	if !znode.IsKeeperVirtualPath(e.Path) { // stored znodes at Keeper's virtual paths are hidden from clients
		nt.tellWatchers(e, notify)
	}
}

func (nt *notifier) tellWatchers(e *znode.Event, notify func(*conn)) {
	nt.fired = nt.watches.Fire(e.Type, e.Path, nt.fired[:0])
	nt.opCounters.countEvent(e, len(nt.fired))
	for _, id := range nt.fired {
		if cn := nt.table.conns[id]; nt.view.mayBeTold(e.Type, e.Path, e.ACL, cn.auth) {
			notify(cn)
		} else {
			nt.noteWithheld(cn, e.Type, e.Path, *e.ACL, cn.auth)
		}
	}
}

func (nt *notifier) notify(cn *conn, t wire.EventType, path string, z wire.Zxid) {
	nt.table.sendEvent(cn, nt.buildEvent(t, path, z))
}

// buildEvent builds the notification for a watch event, and counts its bytes. All watchers of an event share one body.
func (nt *notifier) buildEvent(t wire.EventType, path string, z wire.Zxid) wire.Reply {
	nt.opCounters.watchBytes += int64(eventBytes + len(path))
	if nt.lastEvent == nil || nt.lastEvent.Type != t || nt.lastEvent.Path != path {
		nt.lastEvent = &wire.WatchEvent{Type: t, State: wire.StateSyncConnected, Path: path}
	}
	return wire.Reply{Xid: wire.XidWatchEvent, Zxid: z, Body: nt.lastEvent}
}

// setWatches restores the watches of a client that has reconnected. If a znode has changed since the client's last seen
// zxid, the watch is not set; instead the client gets the event at once, provided that it may read the znode.
func (nt *notifier) setWatches(cn *conn, q *wire.SetWatches, auth []wire.ID) {
	_, bytesBefore := nt.watches.ConnUsage(cn.id)
	nt.restoreWatches(cn, q.Data, watch.DataWatch, q.Relative, auth)
	for _, path := range q.Exist {
		if z := nt.view.lookup(path); z != nil && nt.view.isGranted(auth, path, grants.Stat) {
			nt.sendMissedEvent(cn, wire.EventNodeCreated, path, z, auth)
		} else {
			nt.watches.Add(cn.id, path, watch.DataWatch)
		}
	}
	nt.restoreWatches(cn, q.Child, watch.ChildWatch, q.Relative, auth)
	for _, path := range q.Persistent {
		nt.watches.Add(cn.id, path, watch.PersistentWatch)
	}
	for _, path := range q.Recursive {
		nt.watches.Add(cn.id, path, watch.RecursiveWatch)
	}
	_, bytes := nt.watches.ConnUsage(cn.id)
	cn.restoredWatchBytes += bytes - bytesBefore
}

// restoreWatches restores the watches on the znodes that have not changed after zxid since, and sends events for the others.
// After a failover it runs for millions of paths, so it allocates nothing per path.
func (nt *notifier) restoreWatches(cn *conn, paths []string, k watch.Kind, since wire.Zxid, auth []wire.ID) {
	var stored schema.Znode
	needed := grants.Stat
	if k == watch.ChildWatch {
		needed = grants.Read
	}
	for _, path := range paths {
		z := &stored
		if znode.IsKeeperVirtualPath(path) {
			z = nt.view.lookup(path)
		} else if _, exists := nt.tree.Read(path, z); !exists {
			z = nil
		}
		switch {
		case !nt.view.isGranted(auth, path, needed): // the client may authenticate next, so it keeps the watch
			nt.watches.Add(cn.id, path, k)
		case z == nil:
			nt.notify(cn, wire.EventNodeDeleted, path, noZxid)
		case k == watch.DataWatch && zxidAfter(z.Mzxid, since):
			nt.sendMissedEvent(cn, wire.EventNodeDataChanged, path, z, auth)
		case k == watch.ChildWatch && zxidAfter(z.Pzxid, since):
			nt.sendMissedEvent(cn, wire.EventNodeChildrenChanged, path, z, auth)
		default:
			nt.watches.Add(cn.id, path, k)
		}
	}
}

// zxidAfter reports whether zxid a is greater than b. It compares them as signed numbers, as Java does, because clients may
// send -1.
func zxidAfter(a, b wire.Zxid) bool { return int64(a) > int64(b) }

func (nt *notifier) sendMissedEvent(cn *conn, t wire.EventType, path string, z *schema.Znode, auth []wire.ID) {
	if nt.view.mayRead(z.ACL, auth) {
		nt.notify(cn, t, path, noZxid)
	} else {
		nt.noteWithheld(cn, t, path, *z.ACL, auth)
	}
}

// holdEvent buffers a watch event for a connection until the record that is being applied in chunks is complete.
func (nt *notifier) holdEvent(cn *conn, at int32, event wire.Reply) {
	k := &cn.heldEvents
	if len(k.positions) == 0 {
		nt.chunker.incremental.withEvents = append(nt.chunker.incremental.withEvents, cn)
	}
	if i, known := slices.BinarySearch(k.positions, at); !known {
		k.positions, k.events = slices.Insert(k.positions, i, at), slices.Insert(k.events, i, event)
	}
}

// alreadyFired reports whether the record that is being applied in chunks has already fired the event that a new watch would
// wait for. If so, it buffers that event for the connection, and the caller must not set the watch.
func (nt *notifier) alreadyFired(cn *conn, path string, k watch.Kind) bool {
	p, missed := nt.tree.MissedEvent(path, k == watch.ChildWatch)
	if missed && nt.view.mayBeTold(p.Type, path, p.ACL, cn.auth) {
		nt.holdEvent(cn, p.Position, nt.buildEvent(p.Type, path, nt.chunker.incremental.record.Zxid))
	}
	return missed
}

// fireKeeperFeatureWatches fires the watches on ClickHouse Keeper's virtual znodes, such as /keeper/feature_flags, if a record has
// changed their content.
func (nt *notifier) fireKeeperFeatureWatches(r *schema.Record) {
	now, before := nt.view.features(), nt.announcedFeatures
	if r.Op == wire.OpChangeServers && now != 0 {
		nt.tellOf(wire.EventNodeDataChanged, znode.KeeperConfigPath)
	}
	if now == before {
		return
	}
	nt.announcedFeatures = now
	event := wire.EventNodeDataChanged
	switch {
	case before == 0:
		event = wire.EventNodeCreated
	case now == 0:
		event = wire.EventNodeDeleted
	}
	for _, path := range znode.KeeperVirtualPaths {
		if _, there := nt.view.virtualData(path); there || now == 0 {
			nt.tellOf(event, path)
		}
	}
}

func (nt *notifier) tellOf(event wire.EventType, path string) {
	nt.tellWatchers(&znode.Event{Type: event, Path: path, ACL: &wire.ReadACL}, func(cn *conn) { nt.notify(cn, event, path, nt.tree.AppliedZxid()) })
}

func (nt *notifier) addOneShotWatch(cn *conn, wanted bool, path string, k watch.Kind) {
	if wanted && !(nt.chunker.incremental != nil && nt.alreadyFired(cn, path, k)) {
		nt.watches.Add(cn.id, path, k)
	}
}

func (nt *notifier) addWatch(cn *conn, q *wire.AddWatch) (wire.Body, wire.ErrorCode) {
	switch q.Mode {
	case wire.WatchPersistent:
		nt.watches.Add(cn.id, q.Path, watch.PersistentWatch)
	case wire.WatchPersistentRecursive:
		nt.watches.Add(cn.id, q.Path, watch.RecursiveWatch)
	default:
		return nil, wire.MarshallingError
	}
	return &wire.CodeReply{}, wire.OK
}

func (nt *notifier) checkWatches(cn *conn, q *wire.Watches, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	if !q.Type.Valid() {
		return nil, wire.MarshallingError
	}
	found := false
	if q.Kind == wire.OpRemoveWatches {
		// Outside the grants, NoWatcher would show that the watch has fired.
		found = nt.watches.Remove(cn.id, q.Path, q.Type) || !nt.view.isGranted(auth, q.Path, grants.Stat)
	} else {
		found = nt.watches.Has(cn.id, q.Path, q.Type)
	}
	if !found {
		return nil, wire.NoWatcher
	}
	return nil, wire.OK
}
