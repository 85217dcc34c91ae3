package znode

import "troupe/wire"

// Cause says why an operation has failed with NoAuth or BadVersion, which the reply does not. Only the evaluation can tell:
// in a multi, the ACL or the version may be one that an earlier operation has set, and that was never stored.
type Cause struct {
	ACLPath          string    // NoAuth: the znode whose ACL has decided
	Missing          wire.Perm // NoAuth: the permissions of which one was needed
	Expected, Actual int64     // BadVersion
}

// checkVersion reports whether a request's version fits, and otherwise records the cause.
func (e *evaluation) checkVersion(have, want int32) bool {
	if versionFits(have, want) {
		return true
	}
	e.cause = Cause{Expected: int64(want), Actual: int64(have)}
	return false
}
