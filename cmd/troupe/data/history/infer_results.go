package history

import (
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
	ops, prefix := []wire.Request{r.Request}, ""
	if m, ok := r.Request.(*wire.Multi); ok {
		ops, prefix = m.Ops, "multi "
	}
	for _, op := range ops {
		path, changes := changedPath(op)
		if _, is := op.(*wire.DeleteContainer); is {
			path, changes = wire.PathOf(op), true
		}
		_, recursive := op.(*wire.RemoveRecursive)
		if above := recursive && strings.HasPrefix(j.Path, path+"/"); !above && (!changes || !j.hasPath(path)) {
			continue
		}
		if q, ok := op.(*wire.Create); ok && q.Mode.Sequential() {
			continue // skip it: the log has only the prefix of a sequential znode's name
		} else if ok && q.Mode.Ephemeral() {
			j.ephemeralsBySession[r.Session] = append(j.ephemeralsBySession[r.Session], path)
		}
		list = append(list, changeOf(r, prefix+op.Op().String(), path, resultFrom(op, r.Zxid, j.node(path))))
	}
	return list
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
		return "failed"
	}
	return ResultUnknown
}
