package responder

import (
	"slices"
	"strings"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/schema"
)

// reader computes the replies to read requests.
type reader struct {
	tree            *znode.Tree
	view            *clientView
	notifier        *notifier
	opCounters      *opCounters
	audit           *auditor
	multiReadCutoff int // maxMultiRead, or more if jute.maxbuffer is raised
	multiReadLimits MultiReadLimits
	cachedList      *sharedList // the cached reply to the last large list request, or nil
	deniedChild     string      // the child at which visitChildren has last failed
}

// read answers a read-only request. A requested watch is set in the same step, so that the client misses no change.
func (rd *reader) read(cn *conn, it QueuedRequest, auth []wire.ID) wire.Reply {
	body, code := rd.answer(cn, it.Request, auth, nil)
	return wire.Reply{Xid: it.Xid, Zxid: rd.tree.AppliedZxid(), Err: code, Body: body}
}

func (rd *reader) answer(cn *conn, req wire.Request, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	if body, code, isQuery := rd.view.answerQuery(req, auth); isQuery {
		return body, code
	}
	if !rd.view.isReadGranted(auth, req) {
		return nil, wire.NoAuth
	}
	switch q := req.(type) {
	case *wire.Ping:
		return nil, wire.OK
	case *wire.Exists:
		return rd.exists(cn, q, auth)
	case *wire.GetData:
		body, code := rd.getData(cn, q, auth)
		cn.isKeeperClient = cn.isKeeperClient || code == wire.OK && q.Path == znode.KeeperFeatureFlagsPath
		return body, code
	case *wire.GetChildren:
		return rd.getChildren(cn, q, auth)
	case *wire.ListChildren:
		return rd.listChildren(cn, q, auth, pause)
	case *wire.ListRecursive:
		return rd.listRecursive(q, auth, pause)
	case *wire.GetACL:
		return rd.getACL(q, auth)
	case *wire.GetNodeKind:
		return rd.getKind(q, auth)
	case *wire.GetAllChildrenNumber:
		return rd.getAllChildrenNumber(q, auth, pause)
	case *wire.GetEphemerals:
		return rd.getEphemerals(cn, q, auth, pause), wire.OK
	case *wire.MultiRead:
		if cn.isKeeperClient {
			return rd.multiReadForKeeper(cn, q, auth, pause)
		}
		return rd.multiRead(q, auth)
	case *wire.SetWatches:
		rd.notifier.setWatches(cn, q, auth)
		return nil, wire.OK
	case *wire.AddWatch:
		return rd.notifier.addWatch(cn, q)
	case *wire.Watches:
		return rd.notifier.checkWatches(cn, q, auth)
	case *wire.WhoAmI:
		cn.knowsAllErrorCodes = true
		return whoAmI(auth), wire.OK
	}
	return nil, wire.Unimplemented
}

// exists answers an exists request. It sets the requested watch even if the znode does not exist. For an existing
// znode, the client needs READ permission.
func (rd *reader) exists(cn *conn, q *wire.Exists, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	if strings.IndexByte(q.Path, 0) >= 0 {
		return nil, wire.BadArguments
	}
	var z schema.Znode
	children, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, &z)
	if code != wire.NoAuth {
		rd.notifier.addOneShotWatch(cn, q.Watch, q.Path, watch.DataWatch)
	}
	if code != wire.OK {
		rd.audit.noteDeclaration(cn.session, q.Path)
		return nil, code
	}
	return &wire.StatReply{Stat: rd.view.stat(q.Path, &z, children)}, wire.OK
}

func (rd *reader) getData(cn *conn, q *wire.GetData, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	children, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, &z)
	if code != wire.OK {
		return nil, code
	}
	rd.notifier.addOneShotWatch(cn, q.Watch, q.Path, watch.DataWatch)
	rd.opCounters.reads.add(q.Path, len(z.Data))
	return &wire.DataReply{Data: rd.view.data(q.Path, &z), Stat: rd.view.stat(q.Path, &z, children)}, wire.OK
}

func (rd *reader) getChildren(cn *conn, q *wire.GetChildren, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	children, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, &z)
	if code != wire.OK {
		return nil, code
	}
	rd.notifier.addOneShotWatch(cn, q.Watch, q.Path, watch.ChildWatch)
	names, bytes := rd.view.children(q.Path)
	rd.opCounters.reads.add(q.Path, bytes)
	if q.WithStat {
		return &wire.NamesStatReply{Names: names, Stat: rd.view.stat(q.Path, &z, children), Bytes: bytes}, wire.OK
	}
	return &wire.NamesReply{Names: names, Bytes: bytes}, wire.OK
}

// getACL answers a getACL request, which needs READ or ADMIN permission. Only clients with ADMIN see the password
// hashes of digest ids.
func (rd *reader) getACL(q *wire.GetACL, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	children, code := rd.view.lookupReadable(q.Path, wire.PermRead|wire.PermAdmin, auth, &z)
	if code != wire.OK {
		return nil, code
	}
	acl := *z.ACL
	if !rd.view.skipACL && !znode.Permitted(acl, wire.PermAdmin, auth) {
		acl = znode.MaskACL(acl)
	}
	return &wire.ACLReply{ACL: acl, Stat: rd.view.stat(q.Path, &z, children)}, wire.OK
}

func (rd *reader) getAllChildrenNumber(q *wire.GetAllChildrenNumber, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	if _, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, new(schema.Znode)); code != wire.OK {
		return nil, code
	}
	if znode.IsKeeperVirtualPath(q.Path) {
		return &wire.CountReply{}, wire.OK
	}
	n := rd.tree.CountDescendants(q.Path, pause)
	covered, _ := rd.tree.CountHiddenByVirtualPaths(q.Path)
	n -= covered
	if q.Path == "" {
		n++ // as in ZooKeeper, the root counts itself if the path is ""
	}
	return &wire.CountReply{Count: int32(n)}, wire.OK
}

// maxMultiRead limits the total size of a multiRead's results, in bytes. Without it, a 1 MB request could produce a
// reply of gigabytes, which no client accepts.
const maxMultiRead = 16 << 20

// multiRead executes each operation independently: if one fails, the others still get their results. It sets no
// watches. Any operation other than getData or getChildren invalidates the whole request. Once the results reach
// multiReadCutoff bytes, the remaining operations get MarshallingError.
func (rd *reader) multiRead(q *wire.MultiRead, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	if !rd.multiReadLimits.allowsOps(len(q.Ops)) {
		return nil, wire.BadArguments
	}
	r := &wire.MultiReadReply{Results: make([]wire.Result, 0, len(q.Ops))}
	bytes, payload := 0, int64(0)
	for _, op := range q.Ops {
		var body wire.Body
		code := wire.MarshallingError
		switch m := op.(type) {
		case *wire.GetData:
			if !rd.view.isReadGranted(auth, m) {
				code = wire.NoAuth
			} else if bytes < rd.multiReadCutoff {
				body, code = rd.getData(nil, &wire.GetData{Path: m.Path}, auth)
			}
		case *wire.GetChildren:
			if m.WithStat {
				return nil, wire.MarshallingError
			}
			if !rd.view.isReadGranted(auth, m) {
				code = wire.NoAuth
			} else if bytes < rd.multiReadCutoff {
				body, code = rd.getChildren(nil, &wire.GetChildren{Path: m.Path}, auth)
			}
		default:
			return nil, wire.MarshallingError
		}
		if p, ok := body.(wire.ChunkedBody); ok {
			bytes += p.Size()
		}
		if limit := rd.multiReadLimits.MaxPayloadBytes; limit > 0 {
			payload += payloadSize(body)
			if payload > limit {
				return nil, wire.BadArguments
			}
		}
		r.Results = append(r.Results, wire.Result{Op: op.Op(), Err: code, Body: body})
	}
	return r, wire.OK
}

// multiReadForKeeper answers ClickHouse Keeper's variant of multiRead. Unlike ZooKeeper's, it allows any read
// operation, such as exists or a filtered list, and sets watches.
func (rd *reader) multiReadForKeeper(cn *conn, q *wire.MultiRead, auth []wire.ID, pause znode.YieldFunc) (wire.Body, wire.ErrorCode) {
	// These limits apply to the sum of a multiRead's results: maxBytes to their encoded size, and maxWeight to their
	// memory. A single result may have any size.
	const maxBytes, maxWeight = 32 * maxMultiRead, 4 * maxMultiRead
	r := &wire.MultiReadReply{Results: make([]wire.Result, 0, len(q.Ops)), ForKeeper: true}
	bytes, weight := 0, 0
	for _, op := range q.Ops {
		if op.Op().IsWrite() {
			return nil, wire.MarshallingError
		}
		var body wire.Body
		code := wire.BadArguments
		if bytes < maxBytes && weight < maxWeight {
			body, code = rd.answer(cn, op, auth, pause)
		}
		if p, ok := body.(wire.ChunkedBody); ok {
			bytes += p.Size()
		}
		switch body.(type) {
		case *wire.ChildrenReply, *PackedList:
			weight += body.(wire.ChunkedBody).Weight()
		}
		r.Results = append(r.Results, wire.Result{Op: op.Op(), Err: code, Body: body})
	}
	if bytes > maxReplyBytes {
		return nil, wire.BadArguments
	}
	return r, wire.OK
}

// getEphemerals lists the ephemerals of the client's session whose paths begin with the prefix. A prefix that is empty,
// blank or "/" matches all of them.
func (rd *reader) getEphemerals(cn *conn, q *wire.GetEphemerals, auth []wire.ID, pause znode.YieldFunc) wire.Body {
	prefix := q.Prefix
	space := func(r rune) bool { return r <= ' ' } // as Java's trim does
	if trimmed := strings.TrimFunc(prefix, space); trimmed == "" || trimmed == "/" {
		prefix = ""
	}
	isHidden := func(path string) bool { return !rd.view.isGranted(auth, path, grants.Read) }
	return &wire.NamesReply{Names: slices.DeleteFunc(rd.tree.EphemeralsUnder(cn.session, prefix, pause), isHidden)}
}

// whoAmI lists a connection's identities, without the password hashes of digest ids.
func whoAmI(auth []wire.ID) *wire.WhoAmIReply {
	r := &wire.WhoAmIReply{Clients: make([]wire.ID, len(auth))}
	for i, id := range auth {
		user, _, _ := strings.Cut(id.ID, ":")
		if id.Scheme == "ip" {
			user = id.ID
		}
		r.Clients[i] = wire.ID{Scheme: id.Scheme, ID: user}
	}
	return r
}
