package session

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
)

// Messages from the connection's reader. The messages from the tree are declared in package tree.
type (
	// ConnectFrame is the first frame of a connection: the connect request.
	ConnectFrame struct {
		Frame []byte
		Grant admission.Grant // the admission grant, held until the request is answered
	}
	// FourLetterWord is a four-letter word, sent instead of a connect request. Arg is the argument of stmk.
	FourLetterWord struct {
		FourLetterWord string
		Arg            []byte
	}
	// Frames are the requests of one socket read.
	Frames struct {
		ReceivedAt time.Time
		Frames     []connection.Frame
		LargeBytes int                // size in bytes if this is a single large request, otherwise 0
		ExtraOps   int                // operations beyond one per request, as in multis
		Grants     [2]admission.Grant // admission capacity held until all requests are answered: [0] for the batch, [1] for a large request's bytes
		sample     pathSample
	}
	// ClientAlive keeps the session from expiring while the client's pings cannot be read: its requests wait for admission
	// control or arrive slowly, or it is reading a backlog of replies.
	ClientAlive struct{ At time.Time }
	// ReadFailed reports a read error or EOF.
	ReadFailed struct{ Err error }
	// SocketWritten reports that the background writer has written all pending output to the socket, or has failed.
	SocketWritten struct{ Err error }
)

// Messages from the gateway.
type (
	// Close closes the connection at once.
	Close struct{ Reason error }
	// LeaderLost reports that the server has lost its leader. FrozenFor is how long it was frozen before it noticed.
	LeaderLost struct {
		FrozenFor     time.Duration
		ExpectsLeader bool // a request for a new session may wait for the next leader
	}
	// CutOff reports that the server hears no quorum, or that it hears one again.
	CutOff struct{ IsCutOff bool }
	// TurnAway closes the connection if it waits for a leader.
	TurnAway struct {
		OnlyNew bool // only if it waits for a new session
	}
	// LeaderFound reports that clients can be served again. Role is this server's leader or follower actor.
	LeaderFound struct {
		Tree, Role *actor.PID
		Leader     sessions.LeaderInfo
	}
)

// Messages to the gateway.
type (
	// Ended tells the gateway that a session actor is stopping. Watching the actor (Proto.Actor's death watch) would do
	// the same, but would add 5 % to an idle session's memory.
	Ended struct{ PID *actor.PID }
)

// Messages that the session actor sends to itself.
type (
	// leaderWaitElapsed is the timer message that ends the wait for a new leader (connection.WaitForLeader).
	leaderWaitElapsed struct{ timerID int }
	// authDelayElapsed is the timer message that ends the delay of the reply to a failed authentication
	// (connection.DelayAuthReply).
	authDelayElapsed struct{}
	// resumeRefused is the timer message that closes a connection whose session has an ephemeral outside its grants.
	resumeRefused struct{ verdict *responder.EphemeralsChecked }
	// wordFormatted has the answer to a four-letter word, from the goroutine that has formatted it.
	wordFormatted struct{ answer []byte }
	// pingOverdue is the timer message on which a stuck ping is answered.
	pingOverdue struct{}
	// evicted is admission control's decision to close the connection, and perhaps to end its session.
	evicted struct {
		reason     error
		endSession bool
	}
	// writeTurn is the fair scheduler's permission for the actor to write queued replies to the socket.
	writeTurn struct{ grant admission.Grant }
)
