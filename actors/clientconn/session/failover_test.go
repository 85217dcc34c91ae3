package session

import (
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// findLeader reports a leader, and answers the CatchUp of the given round, whose receiver it checks.
func (f *fixture) findLeader(leader sessions.LeaderInfo, round int, catchUp string) {
	f.Helper()
	f.tell(&LeaderFound{Tree: f.Tree, Role: f.Role, Leader: leader})
	f.expectMessages(catchUp)
	f.tell(&responder.CaughtUp{Round: round})
}

// After the loss of ZooKeeper's leader, the outcome of a write is unknown.
func TestFailover_ResubmitsNoWriteThatWentToZooKeeper(t *testing.T) {
	zooKeeper := sessions.LeaderInfo{IsZooKeeper: true}
	loseWrite := func(f *fixture, round int) {
		f.send(setDataFrame(1))
		f.expectMessages("role Submit")
		f.tell(&LeaderLost{})
		f.expectMessages("tree CatchUp")
		f.tell(&responder.CaughtUp{Round: round})
		f.expectReplies("closed")
		f.expectLog("whose outcome is unknown")
	}
	t.Run("it leads when the client connects", func(t *testing.T) {
		withFixture(t, func(f *fixture) {
			f.Leader = zooKeeper
			f.connect()
			loseWrite(f, 1)
		})
	})
	t.Run("it leads later", func(t *testing.T) {
		withFixture(t, func(f *fixture) {
			f.connect()
			f.tell(&LeaderLost{})
			f.findLeader(zooKeeper, 2, "tree CatchUp")
			loseWrite(f, 3)
		})
	})
}

func TestFailover_ClosesTheSessionOfAClientThatHasHungUp(t *testing.T) {
	withFixture(t, func(f *fixture) {
		slots := 1
		f.ReleaseSlot = func() { slots-- }
		f.connect()
		f.send(requestFrame(1, &wire.CloseSession{}))
		f.hangUp()
		f.tell(&LeaderLost{}, &TurnAway{})
		f.pass(time.Hour)
		f.expectMessages("role Submit")
		expectEqual(t, "the slots in use", slots, 0)
		f.findLeader(sessions.LeaderInfo{}, 2, "role CatchUp")
		expectEqual(t, "the operation", f.expectMessages("role Submit")[0].(*sessions.Submit).Requests[0].Op, wire.OpCloseSession)
		reply := deliverReplies(1)
		reply.AnsweredWrites = 1
		f.tell(reply, &responder.Ended{Cause: responder.EndSessionClosed})
		f.expectMessages(ended)
	})
}

func TestFailover_DisconnectsAfterAFreezeOfSyncLimit(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.tell(&LeaderLost{FrozenFor: f.MaxLeaderWait + 1})
		f.expectReplies("closed")
		f.expectLog("frozen")
	})
}
