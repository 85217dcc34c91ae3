package tree

import (
	"fmt"
	"testing"

	"troupe/actors/data/memory"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestLargestSession_ReservesMemoryForDeletingItsEphemerals: the tree tracks the session with the most ephemerals,
// whose close needs the most memory, and finds the next largest when it ends.
func TestLargestSession_ReservesMemoryForDeletingItsEphemerals(t *testing.T) {
	defer memory.ReserveForEphemerals(0)
	tree := New(Options{Tree: znode.New()})
	zxid := wire.Zxid(0)
	apply := func(session wire.SessionID, q wire.Request) {
		zxid++
		r := &schema.Record{Zxid: zxid, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Session: session, Request: q}
		tree.Apply(r)
		tree.trackLargestSession(r)
	}
	for id, n := range []int{minTrackedEphemerals, 2 * minTrackedEphemerals, 3 * minTrackedEphemerals} {
		apply(wire.SessionID(id), &wire.CreateSession{Timeout: 1000})
		for i := range n {
			apply(wire.SessionID(id), &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/%d-%d", id, i), ACL: wire.OpenACL, Mode: wire.ModeEphemeral})
		}
	}
	if tree.largest != (largestSession{2, 3 * minTrackedEphemerals}) {
		t.Errorf("got %+v; want the size of the largest session", tree.largest)
	}
	apply(2, &wire.CloseSession{})
	if tree.largest != (largestSession{1, 2 * minTrackedEphemerals}) {
		t.Errorf("after the largest session was closed: largest = %+v, want session 1", tree.largest)
	}
	apply(1, &wire.CloseSession{})
	if tree.largest != (largestSession{}) {
		t.Errorf("with few ephemerals left: largest = %+v, want none", tree.largest)
	}
	before := memory.UsedBytes()
	memory.ReserveForEphemerals(1 << 30)
	if memory.UsedBytes()-before < 1<<36 {
		t.Error("no memory is reserved for closing the largest session")
	}
}
