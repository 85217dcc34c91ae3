package apache

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/apache"
)

// heartbeatsPerPeerTimeout is how often the Follower's timer fires within one peerTimeout.
const heartbeatsPerPeerTimeout = 4

func (f *Follower) heartbeatInterval() time.Duration {
	return f.o.OldEnsemble.config.PeerTimeout / heartbeatsPerPeerTimeout
}

func (f *Follower) scheduleHeartbeat(c actor.Context) {
	self := c.Self()
	root := c.ActorSystem().Root
	time.AfterFunc(f.heartbeatInterval(), func() { root.Send(self, &heartbeat{}) })
}

// onHeartbeat enforces all time limits, and reports whether any is left to enforce.
func (f *Follower) onHeartbeat(c actor.Context) (again bool) {
	elapsed := f.heartbeatInterval()
	f.step(c, apache.Heartbeat{Elapsed: elapsed})
	f.limitLeaderlessTime(c, elapsed)
	if f.cutoverDone {
		return f.serving && f.newRole == nil
	}
	f.leaveRetiredLeader(c, elapsed)
	f.repeatRefusedAdmissionCheck(c, elapsed)
	if !f.handoverRequested && f.result != nil && time.Now().After(f.deadline) {
		f.failTakeover("the old ensemble was not ready to hand over in time; see the log, and try again")
	}
	f.publishFindings(elapsed)
	return true
}

// limitLeaderlessTime tells the clients if they have been without a leader for too long. They are not told at once when
// this server rejoins as a voter, or after the cutover, because their writes then get an answer without a reconnect.
func (f *Follower) limitLeaderlessTime(c actor.Context, elapsed time.Duration) {
	if !f.serving || f.newRole != nil || f.hasOldLeader() {
		f.leaderlessFor = 0
		return
	}
	f.leaderlessFor += elapsed
	switch {
	case f.leaderlessFor <= f.learner.LeaderTimeout():
	case f.cutoverDone:
		f.serving = false
		c.Send(c.Parent(), &NoLeaderAfterCutover{})
	default:
		f.o.OldEnsemble.log.Warn().Str("code", "takeover_rejoin_failed").
			Msg("takeover: the old ZooKeeper leader did not accept this server as a voter in time; " +
				"this server's clients must wait until there is a leader again")
		f.suspend(c)
	}
}

// hasOldLeader reports whether this server is synchronized with an old leader that orders writes.
func (f *Follower) hasOldLeader() bool {
	return f.leaderConn != nil && f.learner.Serving() && !f.handingOver
}

// leaveRetiredLeader disconnects from the old leader if the other new servers have gone on without it, and this one does
// not see the cutover soon. A retired leader may keep a connection open, but the new leader expires the sessions.
func (f *Follower) leaveRetiredLeader(c actor.Context, elapsed time.Duration) {
	e := f.o.OldEnsemble
	position := apache.Options{UnappliedTxns: f.learner.UnappliedTxns(), LastZxid: f.learner.LastZxid()}
	if f.leaderConn == nil || !e.anyPeer(func(p Peer) bool { return position.MayJoinNewEnsemble(p.Migration) }) {
		f.retiredFor = 0
		return
	}
	f.retiredFor += elapsed
	if f.retiredFor > e.config.PeerTimeout {
		f.onLost(c, &leaderLost{f.leaderConn, ErrTakenOver})
	}
}
