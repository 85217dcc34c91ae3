package responder

import "troupe/wire"

// maxBatchEphemerals is the maximum number of ephemerals in one batch of expired sessions, unless a single session has more.
// Clients' writes wait about ten milliseconds for such a batch.
const maxBatchEphemerals = 2000

type (
	// SizeExpiryBatch asks the tree how many of these expired sessions the leader should close in its next batch. The
	// answer is at least one.
	SizeExpiryBatch struct{ Sessions []wire.SessionID }
	// ExpiryBatch is the reply to SizeExpiryBatch: the number of expired sessions to close in the next batch.
	ExpiryBatch struct{ Sessions int }
)

// SizeExpiryBatch returns how many of the expired sessions, counted from the first, can be closed in one batch without
// deleting more than about maxBatchEphemerals ephemerals. The batch always includes the first session.
func (ins *inspector) SizeExpiryBatch(m *SizeExpiryBatch) *ExpiryBatch {
	work := 0
	for i, id := range m.Sessions {
		work += 1 + ins.tree.EphemeralCount(id)
		if work > maxBatchEphemerals {
			return &ExpiryBatch{max(1, i)}
		}
	}
	return &ExpiryBatch{len(m.Sessions)}
}
