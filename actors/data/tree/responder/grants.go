package responder

import (
	"slices"
	"strconv"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/schema"
)

// EphemeralsChecked is the reply to a QueuedRequest with ChecksEphemerals.
type EphemeralsChecked struct {
	// UngrantedPath is an ephemeral of the session outside the connection's writable grants, or "".
	UngrantedPath string
}

// RefusedWrite is a write that was not ordered, because the client lacks a grant.
type RefusedWrite struct {
	Record schema.Record
	grants.Refusal
}

// SetGrants sets the function that returns the current grants. Call it before any other method.
func (c *Responder) SetGrants(current func() *grants.Table) { c.view.currentGrants = current }

func (vw *clientView) grants() *grants.Table {
	if vw.currentGrants == nil {
		return nil
	}
	return vw.currentGrants()
}

// isGranted reports whether the grants let a client read a path. Keeper's virtual znodes show only the server's settings.
func (vw *clientView) isGranted(auth []wire.ID, path string, needed grants.Rights) bool {
	return vw.grants().Allows(auth, path, needed) || znode.IsKeeperVirtualPath(path)
}

func (vw *clientView) isReadGranted(auth []wire.ID, q wire.Request) bool {
	if vw.currentGrants == nil {
		return true
	}
	path, needed := grants.Requirement(q)
	return vw.isGranted(auth, path, needed)
}

func missingGrant(path string, needed grants.Rights) znode.Cause {
	return znode.Cause{ACLPath: path, MissingGrant: needed}
}

// mayBeTold reports whether a client gets a watch event.
func (vw *clientView) mayBeTold(t wire.EventType, path string, acl *[]wire.ACL, auth []wire.ID) bool {
	return vw.isGranted(auth, path, grants.EventRequirement(t)) && vw.mayRead(acl, auth)
}

// answerQuery answers a getData of one of the paths by which Troupe's commands ask what the server enforces. Its Stat has
// no zxid, unlike that of a znode that a client has created at that path on another server.
func (vw *clientView) answerQuery(request wire.Request, auth []wire.ID) (body wire.Body, code wire.ErrorCode, isQuery bool) {
	q, isGetData := request.(*wire.GetData)
	switch {
	case !isGetData:
		return nil, wire.OK, false
	case q.Path == znode.OwnGrantsPath:
		if table := vw.grants(); table.Confines(auth) {
			return &wire.DataReply{Data: grants.Format(table.Of(auth))}, wire.OK, true
		}
	case q.Path == znode.EnforceQuotaPath:
		if vw.flags&schema.FlagFromZooKeeper == 0 {
			return &wire.DataReply{Data: strconv.AppendBool(nil, vw.flags&schema.FlagEnforceQuota != 0)}, wire.OK, true
		}
	default:
		return nil, wire.OK, false
	}
	return nil, wire.NoNode, true
}

func (rd *reader) checkEphemerals(cn *conn, auth []wire.ID, pause znode.YieldFunc) *EphemeralsChecked {
	paths, table := rd.tree.EphemeralsUnder(cn.session, "", pause), rd.view.grants()
	if i := slices.IndexFunc(paths, func(path string) bool { return !table.Allows(auth, path, grants.Write) }); i >= 0 {
		return &EphemeralsChecked{UngrantedPath: paths[i]}
	}
	return &EphemeralsChecked{}
}

// recordRefusal gives a refused write the audit event, the metric and the trace of a write that has failed in the log.
func (c *Responder) recordRefusal(cn *conn, reply *PrecomputedReply) {
	w := reply.RefusedWrite
	out := znode.Outcome{Err: reply.Err, Body: reply.Body, Cause: missingGrant(w.Path, w.Needed)}
	c.audit.recordTxn(&w.Record, new(znode.Txn), &out)
	c.opCounters.operations.addWrite(w.Record.Op, out.Err)
	c.noteWrite(cn, &w.Record, &out)
}
