package tree

import (
	"troupe/actors/data/memory"
	"troupe/wire"
	"troupe/wire/schema"
)

// largestSession identifies the session with the most ephemerals. Closing a session needs temporary memory for each of its
// ephemerals, and the server must keep that much in reserve even when its memory is full.
type largestSession struct {
	id         wire.SessionID
	ephemerals int // the peak number of ephemerals that the session has owned
}

// minTrackedEphemerals is the number of ephemerals up to which a session needs no memory reserve. It keeps the expiry
// of ordinary sessions from triggering a scan by findLargest.
const minTrackedEphemerals = 1000

// findLargest scans all sessions for the one with the most ephemerals.
func (t *Tree) findLargest() {
	t.largest = largestSession{}
	t.o.Tree.Sessions(func(id wire.SessionID, _ schema.Session, ephemerals int) {
		if ephemerals > max(minTrackedEphemerals, t.largest.ephemerals) {
			t.largest = largestSession{id, ephemerals}
		}
	})
	memory.ReserveForEphemerals(t.largest.ephemerals)
}

// trackLargestSession updates which session has the most ephemerals after a record has been applied.
func (t *Tree) trackLargestSession(r *schema.Record) {
	switch r.Op {
	case wire.OpSetData, wire.OpCreateSession: // these operations neither create nor delete ephemerals
		return
	}
	switch n := t.o.Tree.EphemeralCount(r.Session); {
	case n > max(minTrackedEphemerals, t.largest.ephemerals):
		t.largest = largestSession{r.Session, n}
		memory.ReserveForEphemerals(n)
	case r.Session == t.largest.id && n < t.largest.ephemerals/2:
		t.findLargest()
	}
}
