package apache

import (
	"net"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/apache"
	"troupe/cluster/startup"
	"troupe/wire"
)

// Messages that the Follower accepts, besides the session messages that every leader and follower receives (see package
// leader).
type (
	// StartTakeover asks this server to take over from the Apache ZooKeeper ensemble that it follows.
	StartTakeover struct {
		// Reconfigure selects a cutover by dynamic reconfiguration, which removes the old ZooKeeper servers so that
		// they stop serving by themselves.
		Reconfigure bool
		// Resumed is true if the takeover was started before this actor restarted, so that only its result has to be
		// found out. If the takeover's reconfiguration has had no effect, it is retried.
		Resumed bool
		// Deadline is when automatic retries of the takeover stop.
		Deadline time.Time
		// Result receives the result. It must be buffered.
		Result chan<- takeoverResult
	}
	// CancelTakeover aborts the takeover in progress, unless it is too late for that.
	CancelTakeover struct{}
	// RoleStarted names the leader or follower of this server's own ensemble, which gets clients' requests
	// from now on. Sent by the replica.
	RoleStarted struct{ Role *actor.PID }
)

// Messages that the Follower sends to the replica, besides those that package peer also sends.
type (
	// TakeoverDone reports that this server's ensemble now orders writes. Zxid is the old ensemble's last transaction,
	// and SessionTimeouts has its sessions at that zxid.
	TakeoverDone struct {
		Zxid            wire.Zxid
		SessionTimeouts SessionTimeouts
		Plan            startup.CutoverPlan // the Follower has queued its epochs
	}
	// NoLeaderAfterCutover reports that the clients have waited for too long for the first RoleStarted.
	NoLeaderAfterCutover struct{}
)

// Messages that the Follower sends to itself.
type (
	// caughtUp reports that this server has applied everything that the old ensemble had committed when the sync was
	// sent.
	caughtUp struct {
		requestedAt time.Time
		dryRun      *dryRun // nil for a takeover
	}
	// heartbeat is the timer for all time limits.
	heartbeat struct{}
	// outcomeKnown reports that a sync with the old leader has returned. If an earlier cutover request was committed,
	// this server has now applied it.
	outcomeKnown struct{}
	// testSessionOpened reports that the old leader has created the session for the check of the old client ports.
	testSessionOpened struct{}
	// retryReconfig is the timer for asking the old ensemble to reconfigure again.
	retryReconfig struct{}
)

// Messages from the Follower's own goroutines.
type (
	packetReceived struct {
		from   *leaderConn
		packet apache.Received
	}
	leaderLost struct {
		from *leaderConn
		err  error
	}
	joinFinished struct {
		*LeaderHandshake
		err  error
		keep func() bool // returns false if the actor has abandoned this connection; nil after an error
	}
	// voterConnDialed carries a second connection to the leader of from, on which this server can rejoin as a voter. It is
	// nil if there is none.
	voterConnDialed struct {
		from *leaderConn
		conn net.Conn
	}
	// checkAdmissionAgain asks for another check under the same leader.
	checkAdmissionAgain struct{}
	// admissionChecked carries the result of checkAdmission under the leader of a connection.
	admissionChecked struct {
		from   *leaderConn
		result admission
	}
	// electionPortsChecked carries a result of checkElectionPorts.
	electionPortsChecked struct{ finding string }
	// dryRun asks for this server's own part of a Preflight. There is no result if the old leader does not answer.
	dryRun struct {
		request TakeoverRequest
		result  chan<- Preflight // buffered
	}
)
