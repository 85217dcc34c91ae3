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
	// minPackedListLength is the minimum number of children for which a reply is a PackedList, and is cached as a sharedList.
	minPackedListLength = 1000
)

// sharedList caches the most recent large list of children with Stats or data. Replies to identical requests, whether
// pipelined or from many connections, share it, so that its memory is allocated only once.
//
// Invariant: no znode has changed since it was made.
type sharedList struct {
	query   wire.ListChildren // the list request, with Watch cleared
	auth    []wire.ID
	skipACL bool
	reply   wire.ChunkedBody
	bytes   int // total length of the names
}

// dropSharedList invalidates the cached sharedList if a transaction has changed any znode.
func (rd *reader) dropSharedList(applied *znode.Txn) {
	if len(applied.Changes)+len(applied.DeferredRemovals) > 0 {
		rd.cachedList = nil
	}
}

// listChildren answers ClickHouse Keeper's filtered list request: it returns all, ephemeral or persistent children,
// optionally with their Stats and data. Filtering, Stats and data require READ permission on every child.
func (rd *reader) listChildren(cn *conn, q *wire.ListChildren, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	count, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, &z)
	if code != wire.OK {
		return nil, code
	}
	all := wire.NamesStatReply{Stat: rd.view.stat(q.Path, &z, count)}
	all.Names, all.Bytes = rd.view.children(q.Path)
	reply, bytes, code := rd.describeCached(*q, all, auth, pause)
	if code == wire.NoAuth && cn.deniedChild == "" {
		cn.deniedChild = rd.deniedChild
	}
	if code != wire.OK {
		return nil, code
	}
	rd.notifier.addOneShotWatch(cn, q.Watch, q.Path, watch.ChildWatch)
	rd.opCounters.reads.add(q.Path, bytes)
	return reply, wire.OK
}

// describeCached returns the reply to a list request, and the total length of its names. It reuses the cached sharedList
// if that matches the request.
func (rd *reader) describeCached(
	q wire.ListChildren, r wire.NamesStatReply, auth []wire.ID, pause znode.YieldFunc,
) (reply wire.ChunkedBody, bytes int, code wire.ErrorCode) {
	q.Watch = false
	if s := rd.cachedList; s != nil && s.query == q && s.skipACL == rd.view.skipACL && slices.Equal(s.auth, auth) {
		return s.reply, s.bytes, wire.OK
	}
	long := len(r.Names) >= minPackedListLength
	switch {
	case !q.More:
		reply, code = &r, rd.visitChildren(&q, &r, auth, pause, func(string, *schema.Znode, int) {})
	case long:
		reply, code = rd.packChildren(&q, &r, auth, pause)
	default:
		reply, code = rd.copyChildren(&q, &r, auth, pause)
	}
	switch {
	case code != wire.OK:
		return nil, 0, code
	case reply.Size() > maxReplyBytes:
		return nil, 0, wire.BadArguments // ClickHouse would keep retrying after most other errors
	case long && readsChildren(&q):
		rd.cachedList = &sharedList{q, auth, rd.view.skipACL, reply, r.Bytes}
	}
	return reply, r.Bytes, wire.OK
}

// readsChildren reports whether a list request needs more of the children than their names.
func readsChildren(q *wire.ListChildren) bool { return q.Kind != wire.AllChildren || q.Stats || q.Data }

// copyChildren returns a short list with copies of the children's Stats and small values.
func (rd *reader) copyChildren(q *wire.ListChildren, r *wire.NamesStatReply, auth []wire.ID, pause znode.YieldFunc) (wire.ChunkedBody, wire.ErrorCode) {
	list := &wire.ChildrenReply{}
	code := rd.visitChildren(q, r, auth, pause, func(path string, z *schema.Znode, children int) {
		if q.Stats {
			list.Stats = append(list.Stats, rd.view.stat(path, z, children))
		}
		if q.Data {
			list.Data = append(list.Data, rd.view.data(path, z))
		}
	})
	list.NamesStatReply = *r
	return list, code
}

// packChildren returns a long list as a PackedList.
func (rd *reader) packChildren(q *wire.ListChildren, r *wire.NamesStatReply, auth []wire.ID, pause znode.YieldFunc) (wire.ChunkedBody, wire.ErrorCode) {
	values := 0
	if q.Data && q.Kind == wire.AllChildren {
		values = len(r.Names)
	}
	p := newListPacker(values)
	code := rd.visitChildren(q, r, auth, pause, func(path string, z *schema.Znode, children int) {
		if q.Stats {
			p.addStat(rd.view.stat(path, z, children))
		}
		if !q.Data {
			return
		}
		data := z.Data
		if rd.view.showsStaticConfig(path, z) {
			data = rd.view.data(path, z)
		}
		page, offset := rd.tree.LocateData(path, data)
		p.addValue(data, page, offset)
	})
	return p.finish(*r), code
}

// visitChildren calls visit for each child in r that is of the requested kind, and removes the others from r.
func (rd *reader) visitChildren(
	q *wire.ListChildren, r *wire.NamesStatReply, auth []wire.ID, pause znode.YieldFunc, visit func(path string, z *schema.Znode, children int),
) wire.ErrorCode {
	if !readsChildren(q) {
		return wire.OK
	}
	all, below, filters := r.Names, strings.TrimSuffix(q.Path, "/")+"/", q.Kind != wire.AllChildren
	if filters {
		r.Names, r.Bytes = []string{}, 0
	}
	var z schema.Znode
	for i, name := range all {
		if i%readsPerWorkUnit == readsPerWorkUnit-1 && pause != nil {
			pause(1)
		}
		path := below + name
		count, code := rd.view.lookupReadable(path, wire.PermRead, auth, &z)
		if code != wire.OK {
			rd.deniedChild = path
			return code
		}
		if !q.Kind.Fits(z.Kind == wire.Ephemeral) {
			continue
		}
		if filters {
			r.Names, r.Bytes = append(r.Names, name), r.Bytes+len(name)
		}
		visit(path, &z, count)
	}
	return wire.OK
}

// readsPerWorkUnit is a work ratio for chunked reads: reading this many children costs about as much as changing one znode.
const readsPerWorkUnit = 4

// listRecursive lists up to q.Limit descendants of a znode, breadth first. It skips the znodes that the client may not
// read, and their subtrees.
func (rd *reader) listRecursive(q *wire.ListRecursive, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	if _, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, &z); code != wire.OK {
		return nil, code
	}
	r := &wire.PathsReply{}
	if znode.IsKeeperVirtualPath(q.Path) {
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
	rd.opCounters.reads.add(q.Path, r.Bytes)
	return r, wire.OK
}
