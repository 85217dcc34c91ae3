// Package role defines the messages between the peer and its role actor, a leader or a follower, and the Outbox by
// which roles send to other servers. A role actor lives from one election to the next.
//
//	peer --Received, PeerDisconnected, Shutdown--> role --Serving, TurnAwayClients, Ended--> peer
package role

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Messages to a leader or follower.
type (
	// Received carries a message from another server.
	Received struct {
		From    wire.ServerID
		Message peermsg.PeerMessage
	}
	// PeerDisconnected says that another server is no longer reachable. If a leader receives it with its own id, it
	// means that a quorum follows another leader.
	PeerDisconnected struct{ Peer wire.ServerID }
	// Shutdown asks the leader or follower to end gracefully; answered by Ended. With Handover, a leader first
	// commits its proposals, so that no write in flight fails.
	Shutdown struct {
		Handover bool
		Cause    peermsg.LeaveCause
	}
	// RequestLeadership tells a follower to ask the current leader to transfer leadership to it.
	RequestLeadership struct{}
	// TransferLeadership requests a leadership transfer to the voter To.
	TransferLeadership struct {
		To        wire.ServerID
		Automatic bool // the server has decided it, not an operator
	}
)

// Messages from a leader or follower.
type (
	// Serving says that the role is ready to serve clients.
	Serving struct {
		Role        *actor.PID
		LogPosition peermsg.LogPosition
	}
	// Ended says that the leader or follower role is over, and why. It is the role's last message to the peer.
	Ended struct {
		Role             *actor.PID
		Cause            peermsg.LeaveCause
		Reason           string
		NeedSnapshot     bool // this server's tree has to be replaced
		Halt             bool // stop serving: there is a digest mismatch, and no quorum has the same tree
		SuspendCandidacy bool // this server should stay out of elections for a while
		Lagged           bool // the leader has dismissed this server, whose reads are already syncLimit old
		CarryOver        zab.RetainedState
		Deadlines        Deadlines
		// CreatedSessions lists the sessions whose createSession was committed before the role had received the table
		// of local sessions. The peer later marks them as global in that table.
		CreatedSessions []wire.SessionID
	}
	// LogDiverged says that this server has committed records that the ensemble lacks, so that its data will be
	// replaced.
	LogDiverged struct {
		Zxid   wire.Zxid // the last committed record of this server
		Role   *actor.PID
		Reason string
	}
	// StepDown tells the peer that another server should lead next. A leader steps down, and a follower stays out of
	// the next election.
	StepDown struct{ Role *actor.PID }
	// TurnAwayClients disconnects the clients that wait for a leader, because this server will not serve them soon. It
	// reaches the gateway by the same path as Serving and Suspended, so that the three stay in order.
	TurnAwayClients struct {
		OnlyNew bool // only the clients that wait for a new session
	}
	// CutOff says that the server goes on serving although it hears no quorum, or that it hears one again. The peer sends it
	// to the gateway, by the same path as TurnAwayClients.
	CutOff struct{ IsCutOff bool }
	// ConfigChanged says that a reconfiguration was committed.
	ConfigChanged struct{ zab.ConfigChanged }
	// QuorumRulesChanged says that other quorum rules of a static membership are active.
	QuorumRulesChanged struct{ zab.SetQuorumRules }
	// SnapshotReceived says that the leader's snapshot is on disk. Finish installs it, and may be called only after all
	// actors have stopped using the current state.
	SnapshotReceived struct{ Finish func() error }
)

// Deadlines are a leader's session timeouts as of the end of its role. They are the zero value for any other role.
type Deadlines struct {
	Sessions *sessions.Deadlines
	TakenAt  time.Time
}

// ServerIDsForLog converts server ids to int64 for log fields.
func ServerIDsForLog(ids []wire.ServerID) []int64 {
	all := make([]int64, len(ids))
	for i, id := range ids {
		all[i] = int64(id)
	}
	return all
}
