// Package peer is the actor that makes a server a member of its ensemble, like ZooKeeper's QuorumPeer. It keeps a link
// to every other server, runs an election, leads or follows until that role ends, and then runs the next election.
// Records that a role has logged but not applied are carried over to the next role. A standalone server is an ensemble
// of one.
//
//	peer                    receives the links' messages, except those delivered directly to the role
//	|- elector              lives as long as the peer
//	|- leader | follower    the role; lives from one election to the next
//	|- reader               serves reads while there is no leader, if read-only mode is enabled
//	'- link x k             one per other server
//
//	link --up, down, heard--> peer
//	peer --PeerConnected, PeerDisconnected, Received, StartElection--> elector --Elected, LeaderLost--> peer
//	peer --Received, PeerDisconnected, Shutdown, OwnLocalSessions--> role --Serving, Ended, SnapshotReceived--> peer
//	peer --Serving, ServingReadOnly, Unavailable, Suspended, CutOff, TurnAwayClients, RestartFromSnapshot, Stopped--> replica
package peer

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Messages from links and probes.
type (
	// linkUp says that the link to another server is connected.
	linkUp struct {
		hello      peermsg.Hello
		peer       wire.ServerID
		processID  uint64
		isLeader   bool                    // the other server led the ensemble during the handshake
		checksACLs bool                    // the other server is configured to check ACLs
		lineage    *peermsg.SplitBrainInfo // from the handshake
	}
	// bandwidthProbed has the argument of node.Machine.OnBandwidthProbe.
	bandwidthProbed struct{ passed bool }
	// silenceChanged says that the state of link.Silences has changed.
	silenceChanged struct{}
	// linkDown says that the link to another server is disconnected.
	linkDown struct {
		peer               wire.ServerID
		shutDown           bool          // the other server has closed the link, and did not time out
		notified           *actor.PID    // the leader or follower actor that the link has already notified, or nil
		pendingDisconnects *atomic.Int32 // the link's count of disconnects that the peer actor has yet to handle
	}
	// helloReceived carries another server's handshake message (Hello). It is sent even if the link is then refused.
	helloReceived struct {
		peer  wire.ServerID
		hello peermsg.Hello
	}
	// rejectedAsNonMember says that another server refuses this one because it is not in that server's membership.
	rejectedAsNonMember struct{ peer wire.ServerID }
	// portStatus reports whether another server's quorum port accepts connections.
	portStatus struct {
		peer wire.ServerID
		open bool
	}
	// clientPortProbed is the result of probing a voter's client port before a bootstrap: whether it has data, and whether it runs
	// standalone.
	clientPortProbed struct {
		peer                wire.ServerID
		hasData, standalone bool
	}
	// standaloneChecked is the result of checking whether a disconnected member runs standalone.
	standaloneChecked struct {
		peer       wire.ServerID
		standalone bool
	}
	// probeReceived carries the history summary (lineage) from another server's split-brain probe. trusted is true if that
	// server has authenticated.
	probeReceived struct {
		lineage peermsg.SplitBrainInfo
		trusted bool
	}
	// messageReceived carries a message from another server.
	messageReceived struct {
		from    wire.ServerID
		message peermsg.PeerMessage
	}
)

// Messages that the peer sends to itself.
type (
	// checkStandalone starts the periodic check for members that run standalone, and for peers that no member lists.
	checkStandalone struct{}
	// timer delivers an event that the node state machine has scheduled.
	timer struct{ event func() []node.Effect }
	// probeAnswered is the result of a split-brain probe sent to address. lineage is nil if no member answered.
	probeAnswered struct {
		address string
		lineage *peermsg.SplitBrainInfo
	}
	// queryAnswered is the result of a query of a linked member. lineage is nil if nobody answered.
	queryAnswered struct {
		member  wire.ServerID
		lineage *peermsg.SplitBrainInfo
	}
	// addressesDiscovered carries the resolved discovery addresses; none if the lookup failed.
	addressesDiscovered struct{ addresses []string }
	// requestedLinkDue is the timeout of a link that another server has asked for. The link is dropped if it is still down.
	requestedLinkDue struct{ id wire.ServerID }
	// statusReportDue triggers the periodic report of why this server is unavailable.
	statusReportDue struct {
		since    time.Time     // when this period of unavailability began
		logAfter time.Duration // the reason is also logged once the period has lasted this long
	}
)

// Messages from the parent, the replica actor.
type (
	// Shutdown asks the peer to end its role gracefully and close its links; answered by Stopped.
	Shutdown struct{}
	// StepDown asks a leader to step down and follow another server. Sent by the server.
	StepDown struct{}
	// RequestLeadership makes a follower ask the leader to transfer leadership to it. Sent by the server.
	RequestLeadership struct{}
	// UnknownPeer says that a server outside the membership asks for a link.
	UnknownPeer struct {
		ID      wire.ServerID
		Address string
	}
	// LinkRequested says that a known server has begun the handshake of a link that it needs.
	LinkRequested struct{ ID wire.ServerID }
)

// Messages to the parent, the replica actor.
type (
	// Unavailable says why this server is unavailable. It is repeated until the server serves.
	Unavailable struct{ Why health.Reason }
	// Serving says that this server's leader or follower actor, Role, is ready to serve clients.
	Serving struct {
		Role   *actor.PID
		Leader sessions.LeaderInfo
	}
	// Suspended says that there is no leader. Clients stay connected and wait for the next one.
	Suspended struct{}
	// RestartFromSnapshot asks the replica to stop all actors, call Finish to install a new snapshot, and restart from it.
	RestartFromSnapshot struct{ Finish func() error }
	// Stopped reports that a graceful Shutdown is complete.
	Stopped struct{}
)
