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
	// maxReplyBytes is about the most that the 31 bits of a frame's length allow.
	maxReplyBytes = math.MaxInt32 - 64<<20
	// longList is the number of children from which on a list refers to their data in the tree, and is shared between replies.
	longList = 1000
)

// sharedList is the last long list with Stats or data. Invariant: no znode has changed since it was made. Replies share it, so that
// requests which are pipelined, or come from many connections, take its memory once.
type sharedList struct {
	query   wire.ListChildren // the list request, with Watch cleared
	auth    []wire.ID
	skipACL bool
	reply   *wire.ChildrenReply
}

// dropSharedList keeps the invariant of sharedList.
func (rd *reader) dropSharedList(applied *znode.Txn) {
	if len(applied.Changes)+len(applied.DeferredRemovals) > 0 {
		rd.shared = nil
	}
}

// listChildren lists the children of one kind, and their Stats and data if the client wants them. For anything but their names, the
// client must be allowed to read each of them.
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

// describeOnce is like describeChildren, but returns the shared list if that answers the request.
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

// describeChildren leaves out the names of children of other kinds, and adds Stats and data. A long list does not copy the data, which
// never changes in the tree's pages. It takes about 100 bytes per child, whatever the size of the data, and is encoded as the client reads.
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
		return wire.BadArguments // ClickHouse would ask again and again after most other errors
	}
	return wire.OK
}

// quick is the number of children that can be read for the cost of one znode change.
const quick = 4

// listRecursive lists the paths below a znode, level by level, up to a number. It leaves out what the client may not read, and all below
// that.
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
