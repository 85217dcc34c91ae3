package responder

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

const (
	// maxReplyBytes is the maximum size of a reply. It is a little below the limit of a frame's 31-bit length field.
	maxReplyBytes = math.MaxInt32 - 64<<20
	// longList is the minimum number of children for which a list reply references the children's data instead of
	// copying it, and is cached as a sharedList.
	longList = 1000
)

// sharedList caches the most recent large list of children with Stats or data. Replies to identical requests, whether
// pipelined or from many connections, share it, so that its memory is allocated only once.
//
// Invariant: no znode has changed since it was made.
type sharedList struct {
	query   wire.ListChildren // the list request, with Watch cleared
	auth    []wire.ID
	skipACL bool
	reply   *wire.ChildrenReply
}

// dropSharedList invalidates the cached sharedList if a transaction has changed any znode.
func (rd *reader) dropSharedList(applied *znode.Txn) {
	if len(applied.Changes)+len(applied.DeferredRemovals) > 0 {
		rd.shared = nil
	}
}

// listChildren answers ClickHouse Keeper's filtered list request: it returns all, ephemeral or persistent children,
// optionally with their Stats and data. Filtering, Stats and data require READ permission on every child.
func (rd *reader) listChildren(cn *conn, q *wire.ListChildren, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	count, code := rd.view.readable(q.Path, wire.PermRead, auth, &z)
	if code != wire.OK {
		return nil, code
	}
	r := &wire.ChildrenReply{}
	r.Stat = rd.view.stat(q.Path, &z, count)
	r.Names, r.Bytes = rd.view.children(q.Path)
	if q.Kind != wire.AllChildren || q.Stats || q.Data {
		if r, code = rd.describeOnce(*q, r, auth, pause); code != wire.OK {
			return nil, code
		}
	}
	rd.notifier.watch(cn, q.Watch, q.Path, watch.Child)
	rd.tally.reads.add(q.Path, r.Bytes)
	if !q.More {
		return &r.NamesStatReply, wire.OK
	}
	return r, wire.OK
}

// describeOnce is like describeChildren, but reuses the cached sharedList if it matches the request.
func (rd *reader) describeOnce(q wire.ListChildren, r *wire.ChildrenReply, auth []wire.ID, pause znode.YieldFunc) (*wire.ChildrenReply, wire.ErrorCode) {
	q.Watch = false
	if s := rd.shared; s != nil && s.query == q && s.skipACL == rd.view.skipACL && slices.Equal(s.auth, auth) {
		return s.reply, wire.OK
	}
	code := rd.describeChildren(&q, r, auth, pause)
	if code == wire.OK && len(r.Names) >= longList {
		rd.shared = &sharedList{q, auth, rd.view.skipACL, r}
	}
	return r, code
}

// describeChildren filters the children in r by the requested kind, and adds their Stats and data if requested. A large
// list references the data in the tree's immutable pages instead of copying it. It therefore takes about 100 bytes per
// child regardless of the data's size, and is encoded incrementally as the client reads.
func (rd *reader) describeChildren(q *wire.ListChildren, r *wire.ChildrenReply, auth []wire.ID, pause znode.YieldFunc) wire.ErrorCode {
	all, below := r.Names, strings.TrimSuffix(q.Path, "/")+"/"
	r.Names, r.Bytes = make([]string, 0, len(all)), 0
	if q.Stats && q.Kind == wire.AllChildren {
		r.Stats = make([]wire.Stat, 0, len(all))
	}
	if q.Data && q.Kind == wire.AllChildren {
		r.Data = make([][]byte, 0, len(all))
	}
	for i, name := range all {
		if i%quick == quick-1 && pause != nil {
			pause(1)
		}
		var z schema.Znode
		path := below + name
		count, code := rd.view.readable(path, wire.PermRead, auth, &z)
		if code != wire.OK {
			return code
		}
		if !q.Kind.Fits(z.Kind == wire.Ephemeral) {
			continue
		}
		r.Names, r.Bytes = append(r.Names, name), r.Bytes+len(name)
		if q.Stats {
			r.Stats = append(r.Stats, rd.view.stat(path, &z, count))
		}
		switch {
		case !q.Data:
		case len(all) < longList || rd.view.lists(path, &z):
			r.Data = append(r.Data, rd.view.data(path, &z))
		default:
			r.Data = append(r.Data, z.Data)
		}
	}
	if r.Size() > maxReplyBytes {
		return wire.BadArguments // ClickHouse would keep retrying after most other errors
	}
	return wire.OK
}

// quick is a work ratio for chunked reads: reading this many children costs about as much as changing one znode.
const quick = 4

// listRecursive lists up to q.Limit descendants of a znode, breadth first. It skips the znodes that the client may not
// read, and their subtrees.
func (rd *reader) listRecursive(q *wire.ListRecursive, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	if _, code := rd.view.readable(q.Path, wire.PermRead, auth, &z); code != wire.OK {
		return nil, code
	}
	r := &wire.PathsReply{}
	if znode.IsVirtual(q.Path) {
		return r, wire.OK
	}
	var last *[]wire.ACL
	may := false
	rd.tree.ListRecursive(cmp.Or(q.Path, "/"), pause, func(acl *[]wire.ACL) bool {
		if acl != last {
			last, may = acl, rd.view.mayRead(acl, auth)
		}
		return may
	}, func(l wire.PathList) (more bool) {
		l.Names = l.Names[:min(len(l.Names), int(q.Limit)-r.Count)]
		r.Add(l)
		return r.Count < int(q.Limit)
	})
	rd.tally.reads.add(q.Path, r.Bytes)
	return r, wire.OK
}
