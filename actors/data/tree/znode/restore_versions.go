package znode

import "troupe/wire"

// isRestoreOp reports whether an operation needs cluster version schema.ClusterVersionSubtreeRestore.
func isRestoreOp(op wire.Request) bool {
	return op.Op() == wire.OpRaiseVersions || op.Op() == wire.OpMultiSetACL
}

// raiseCounters raises a znode's version, ACL version and sequence counter, so that a znode restored from a backup
// continues from the values that it had before it was deleted.
func (e *evaluation) raiseCounters(q *wire.RaiseVersions) wire.ErrorCode {
	if !e.validPath(q.Path) || e.isReservedPath(q.Path) || q.Path == ConfigPath || min(q.Version, q.Aversion, q.NextSequence) < 0 {
		return e.fail(wire.BadArguments, "the path cannot be written, or a counter is negative")
	}
	z, children := e.lookup(q.Path)
	if z == nil {
		return wire.NoNode
	}
	if z.Czxid != e.rec.Zxid { // no ADMIN permission is needed in the multi that creates the znode
		if code := e.checkACL(q.Path, z, wire.PermAdmin); code != wire.OK {
			return code
		}
	}
	next := *z
	next.Version, next.Aversion, next.ChildrenCreated = MaxVersionCounter(z.Version, q.Version),
		MaxVersionCounter(z.Aversion, q.Aversion), MaxVersionCounter(z.ChildrenCreated, q.NextSequence)
	if next.Version != z.Version || next.Aversion != z.Aversion || next.ChildrenCreated != z.ChildrenCreated {
		e.emit(Change{ChangeMetadata, q.Path, &next}, children)
	}
	return wire.OK
}

// MaxVersionCounter returns the more advanced of two counter values. It compares them as unsigned, so a counter that has
// overflowed to a negative value is ahead of any positive one.
func MaxVersionCounter(a, b int32) int32 { return int32(max(uint32(a), uint32(b))) }
