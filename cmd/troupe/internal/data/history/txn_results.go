package history

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
	"troupe/wire/treeedit"
)

// redactedIdentity returns a client's identity without the hash of its password.
func redactedIdentity(id wire.ID) string {
	name := authn.UserName(id)
	if name == "" {
		return id.Scheme
	}
	return id.Scheme + ":" + name
}

// matchingChanges lists the changes of an evaluated record that match the query.
func (q Query) matchingChanges(r *schema.Record, txn *znode.Txn, out *znode.Outcome) (list []Change) {
	switch m := r.Request.(type) {
	case *wire.Multi:
		return q.matchingMultiOps(r, m, txn, out)
	case nil, *wire.DeleteContainer:
		return q.implicitDeletions(r, txn)
	}
	if path, wrote := changedPath(r.Request); wrote && (out.Err != wire.OK || !isOptionalRemove(r.Request)) {
		path = wire.CreatedPath(path, out.Body)
		if q.hasPath(path) {
			list = append(list, changeOf(r, r.Op.String(), path, result(out.Err)))
		}
		return list
	}
	return q.implicitDeletions(r, txn)
}

// implicitDeletions lists the deletions of znodes that the request does not name, such as ephemerals deleted with their session.
func (q Query) implicitDeletions(r *schema.Record, txn *znode.Txn) (list []Change) {
	for _, c := range txn.Changes {
		if (c.Kind == znode.ChangeDelete || c.Kind == znode.ChangeSetData) && q.hasPath(c.Path) {
			list = append(list, changeOf(r, operationName(r), c.Path, "ok"))
		}
	}
	return list
}

// operationName returns the name of a record's operation. A closeSession that the client did not request is named
// "expireSession".
func operationName(r *schema.Record) string {
	if r.Op == wire.OpCloseSession && r.SessionGeneration == 0 {
		return "expireSession"
	}
	return r.Op.String()
}

// nameInRequest returns the name of one of a request's operations. The console guards a single change with a check that the
// znode is as the user has seen it. Only that needs a multi, so the change keeps its plain name.
func nameInRequest(request, op wire.Request) string {
	m, isMulti := request.(*wire.Multi)
	if !isMulti {
		return op.Op().String()
	}
	if len(m.Ops) != 2 || !treeedit.IsCheckUnchanged(m.Ops[0], wire.PathOf(op)) {
		return "multi " + op.Op().String()
	}
	if op.Op() == wire.OpMultiSetACL {
		return wire.OpSetACL.String()
	}
	return op.Op().String()
}

// matchingMultiOps lists the operations of a multi that match the query.
func (q Query) matchingMultiOps(r *schema.Record, m *wire.Multi, txn *znode.Txn, out *znode.Outcome) (list []Change) {
	reply, _ := out.Body.(*wire.MultiReply)
	changes := txn.Changes
	for i, op := range m.Ops {
		path, wrote := changedPath(op)
		paths, res := []string{path}, result(out.Err)
		_, idle := slices.BinarySearch(txn.NoOps, i)
		switch {
		case !wrote || idle:
			continue
		case reply == nil:
		case reply.Results[i].Op == wire.OpError:
			res = result(reply.Results[i].Err)
			if reply.Results[i].Err == wire.OK { // this operation was rolled back because a later one in the multi failed
				res = ResultRolledBack
			}
		case op.Op() == wire.OpDelete || isOptionalRemove(op):
			paths, changes = removedUpTo(changes, path)
		default:
			paths[0] = wire.CreatedPath(path, reply.Results[i].Body)
		}
		for _, path := range paths {
			if q.hasPath(path) {
				list = append(list, changeOf(r, nameInRequest(m, op), path, res))
			}
		}
	}
	return list
}

// removedUpTo splits off, from the start of a multi's changes, the paths that one removal operation has deleted. They
// end with the operation's own path, which a recursive removal deletes last.
func removedUpTo(changes []znode.Change, path string) (paths []string, rest []znode.Change) {
	for i, c := range changes {
		if c.Kind != znode.ChangeDelete {
			continue
		}
		paths = append(paths, c.Path)
		if c.Path == path {
			return paths, changes[i+1:]
		}
	}
	return paths, nil
}

// isOptionalRemove reports whether a request is a removal that also succeeds if there is nothing to remove.
func isOptionalRemove(req wire.Request) bool {
	return req.Op() == wire.OpTryRemove || req.Op() == wire.OpRemoveRecursive
}

func result(err wire.ErrorCode) string {
	if err == wire.OK {
		return "ok"
	}
	return err.Error()
}

// changedPath returns the path that a request changes, if it changes one.
func changedPath(req wire.Request) (path string, changes bool) {
	switch req.(type) {
	case *wire.Create, *wire.Delete, *wire.SetData, *wire.SetACL, *wire.TryRemove, *wire.RemoveRecursive, *wire.RaiseVersions:
		return wire.PathOf(req), true
	}
	return "", false
}

// requestedPath is changedPath, also for the server's own removal of a container or TTL znode.
func requestedPath(req wire.Request) (path string, changes bool) {
	if reap, is := req.(*wire.DeleteContainer); is {
		return reap.Path, true
	}
	return changedPath(req)
}

// unknownSequence stands for the number in the name of a sequential znode whose create cannot be replayed.
const unknownSequence = "??????????"

// matchingRequests lists the operations of a record that cannot be replayed, without results. A recursive removal is listed
// for the descendants of its path too.
func (q Query) matchingRequests(r *schema.Record) (list []Change) {
	for _, op := range operations(r) {
		path, changes := requestedPath(op)
		create, creates := op.(*wire.Create)
		isUnnamed := creates && create.Mode.Sequential()
		if isUnnamed {
			path += unknownSequence
		}
		_, isRecursive := op.(*wire.RemoveRecursive)
		if matches := q.hasPath(path) || isRecursive && subtree.IsWithin(q.Path, path); !changes || !matches {
			continue
		}
		c := changeOf(r, nameInRequest(r.Request, op), path, "")
		c.isUnnamed = isUnnamed
		if q.IncludeValues {
			c.Requested = requestedBy(op)
		}
		list = append(list, c)
	}
	return list
}
