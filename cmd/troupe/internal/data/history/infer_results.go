package history

import (
	"cmp"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// inferrer determines the results of requests from before the last checkpoint. They cannot be replayed, so it infers
// what it can from the checkpoint's znodes.
type inferrer struct {
	Query
	node func(path string) *schema.Znode // returns a znode of the checkpoint, or nil
	// ephemeralsBySession has the paths of the ephemeral znodes that each session tried to create within the available log.
	ephemeralsBySession map[wire.SessionID][]string
	names               sequentialNames
}

// infer lists the changes of a record that match the query.
func (j *inferrer) infer(r *schema.Record) (list []Change) {
	if r.Op == wire.OpCloseSession {
		for _, path := range j.ephemeralsBySession[r.Session] {
			if z := j.node(path); z == nil || z.Czxid > r.Zxid {
				list = append(list, changeOf(r, operationName(r), path, ResultUnknown))
			}
		}
		delete(j.ephemeralsBySession, r.Session)
		return list
	}
	ops := operations(r)
	names := j.names.of(r.Zxid, ops)
	for _, op := range ops {
		path, changes := changedPath(op)
		create, creates := op.(*wire.Create)
		isUnnamed := creates && create.Mode.Sequential() && names[create] == ""
		if creates && create.Mode.Sequential() {
			path = cmp.Or(names[create], path+unknownSequence)
		}
		if _, is := op.(*wire.DeleteContainer); is {
			path, changes = wire.PathOf(op), true
		}
		_, recursive := op.(*wire.RemoveRecursive)
		if above := recursive && strings.HasPrefix(j.Path, path+"/"); !above && (!changes || !j.hasPath(path)) {
			continue
		}
		if creates && create.Mode.Ephemeral() && !isUnnamed {
			j.ephemeralsBySession[r.Session] = append(j.ephemeralsBySession[r.Session], path)
		}
		c := changeOf(r, nameInRequest(r.Request, op), path, resultFrom(op, r.Zxid, j.node(path)))
		c.isUnnamed = isUnnamed
		if j.IncludeValues && j.hasZxid(r.Zxid) && c.Result != resultFailed {
			c.New, c.Requested = inferValue(op, r.Zxid, j.node(path))
		}
		list = append(list, c)
	}
	return list
}

// inferValue returns the checkpoint's znode z if an operation with the given zxid has left it so, and otherwise what the
// operation has asked for. A change of the ACL leaves no zxid in a znode.
func inferValue(op wire.Request, at wire.Zxid, z *schema.Znode) (*ZnodeValue, *RequestedValue) {
	requested := requestedBy(op)
	if requested != nil && z != nil && z.Mzxid == at && z.Aversion == 0 {
		return valueOf(z), nil
	}
	return nil, requested
}

// resultFrom infers whether an operation with the given zxid succeeded. z is the checkpoint's znode at the operation's
// path, or nil.
func resultFrom(op wire.Request, at wire.Zxid, z *schema.Znode) string {
	_, creates := op.(*wire.Create)
	_, sets := op.(*wire.SetData)
	_, deletes := op.(*wire.Delete)
	switch {
	case z == nil || at < z.Czxid:
		return ResultUnknown
	case at == z.Czxid, sets && at == z.Mzxid: // the znode has this transaction's zxid, so the operation succeeded; a multi is atomic
		return "ok"
	case creates || deletes || sets && at > z.Mzxid:
		return resultFailed
	}
	return ResultUnknown
}
