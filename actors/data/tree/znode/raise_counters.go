package znode

import "troupe/wire"

// isRestoreOp reports whether an operation needs cluster version schema.ClusterVersionRestore.
func isRestoreOp(op wire.Request) bool {
	return op.Op() == wire.OpRaiseCounters || op.Op() == wire.OpMultiSetACL
}

// raiseCounters raises a znode's version, ACL version and sequence counter, so that a znode restored from a backup
// continues from the values that it had before it was deleted.
func (e *evaluation) raiseCounters(q *wire.RaiseCounters) wire.ErrorCode {
	if !e.validPath(q.Path) || e.reserved(q.Path) || q.Path == ConfigPath || min(q.Version, q.Aversion, q.Sequence) < 0 {
		return wire.BadArguments
	}
	z, children := e.lookup(q.Path)
	if z == nil {
		return wire.NoNode
	}
	if z.Czxid != e.rec.Zxid { // no ADMIN permission is needed in the multi that creates the znode
		if code := e.permit(z, wire.PermAdmin); code != wire.OK {
			return code
		}
	}
	next := *z
	next.Version, next.Aversion, next.ChildrenCreated = MaxCounter(z.Version, q.Version), MaxCounter(z.Aversion, q.Aversion), MaxCounter(z.ChildrenCreated, q.Sequence)
	if next.Version != z.Version || next.Aversion != z.Aversion || next.ChildrenCreated != z.ChildrenCreated {
		e.emit(Change{ChangePut, q.Path, &next}, children)
	}
	return wire.OK
}

// MaxCounter returns the more advanced of two counter values. It compares them as unsigned, so a counter that has
// overflowed to a negative value is ahead of any positive one.
func MaxCounter(a, b int32) int32 { return int32(max(uint32(a), uint32(b))) }
