package session

import "troupe/wire"

// failedCreates counts a connection's latest writes, as long as each was a lone create that failed with NodeExists. Clients do
// that when they poll for a lock, or make sure that many paths exist.
//
// The next create of such a client gets a dry run. If it fails again, it has cost a sync, and no server has written to its
// disk. If it would succeed, it has waited for a sync in vain. A create is lone if no other request is outstanding: a dry run
// holds up the requests behind it, so it would slow down a client that pipelines.
type failedCreates uint8

// minFailedCreates is high, because a create that fails in its dry run consumes no zxid, which differs from ZooKeeper.
const minFailedCreates = 32

// onWrites notes requests among which is a write, and reports whether that write is likely to fail.
func (n *failedCreates) onWrites(isLoneCreate bool) bool {
	if !isLoneCreate {
		*n = 0
	}
	return *n == minFailedCreates
}

// onReply notes the result of a lone create.
func (n *failedCreates) onReply(code wire.ErrorCode) {
	if code == wire.NodeExists {
		*n = min(*n+1, minFailedCreates)
	} else {
		*n = 0
	}
}
