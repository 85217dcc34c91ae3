package follower

import (
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/role"
	"troupe/wire/peermsg"
)

// newSyncedFixture returns a follower that its leader has declared up to date, and whose tree has yet to catch up.
func newSyncedFixture(t *testing.T) *fixture {
	b := newFixture(t)
	b.receive(2, &peermsg.NewLeader{JoinAttemptID: join, Epoch: 3})
	b.receive(2, &peermsg.UpToDate{JoinAttemptID: join})
	actortest.NextMessage[*responder.AwaitZxid](b.tree)
	return b
}

func TestFollower_ServesOnceTheBacklogIsApplied(t *testing.T) {
	b := newSyncedFixture(t)
	b.SendToActor(&tree.Drained{})
	if got := actortest.NextMessage[*role.Serving](b.Parent); got.LogPosition.CurrentEpoch != 3 {
		t.Errorf("got %+v; want the follower to serve in epoch 3", got)
	}
}

func TestFollower_DoesNotServeWithABacklog(t *testing.T) {
	b := newSyncedFixture(t)
	b.SendToActor(&role.PeerDisconnected{Peer: 2})
	actortest.NextMessage[*role.Ended](b.Parent) // fails if a Serving has come first
}
