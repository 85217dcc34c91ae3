package connection

import (
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// Effect is an action that the caller must perform for the connection, in order. The caller reports the result by
// calling the method in parentheses:
//
//	*responder.Connect               ask the tree whether the client may attach (OnSessionVerified)
//	*responder.Requests              send requests to the tree
//	SetIdentities                    tell the tree the client's identities
//	CatchUp                          send a responder.CatchUp to the tree or the leader; then the tree answers (OnCaughtUp)
//	*sessions.Admit                  ask the leader for a session (AttachSession, OnSessionRefused, OnRedirectToOtherServer or
//	                                 OnSessionEnded)
//	*sessions.Submit                 send writes to the leader; then the tree answers (OnWritesAnswered)
//	*responder.Sync, DryRun          send them to the leader; then the tree answers (OnSyncsAnswered or DryRunPassed)
//	*responder.Revalidate            send it to the leader; then the tree answers (OnSessionVerified)
//	*sessions.Touch                  tell the leader that the client is alive
//	*wire.ConnectResponse            send it to the client
//	WaitForLeader                    start a timer (LeaderWaitElapsed)
//	DelayAuthReply                   start a timer (AuthDelayElapsed)
//	DroppedRequests                  forget the last requests, which get no answer
//	FlushAndClose                    end the connection when everything that was written has been sent
//	CloseSocket                      close the socket, but go on with the connection, and discard its output
//	CloseNow                         end the connection at once
type Effect any

type (
	// SetIdentities is the complete list of the client's identities.
	SetIdentities []wire.ID
	// CatchUp waits until the connection has all that the tree has sent it so far. With WithLeader, the tree first applies
	// all that the leader has accepted.
	CatchUp struct {
		Round      int
		WithLeader bool
	}
	// WaitForLeader starts the timer that bounds how long the client waits for a new leader.
	WaitForLeader struct {
		TimerID int
		Timeout time.Duration
	}
	// DelayAuthReply postpones the reply to a failed authentication.
	DelayAuthReply struct{ Duration time.Duration }
	// DroppedRequests is the number of requests that get no reply because an earlier one closes the connection.
	DroppedRequests int
	// FlushAndClose ends the connection once everything that was written has been sent.
	FlushAndClose struct{ *CloseReason }
	// CloseSocket disconnects the client. The connection goes on until its closeSession is carried out.
	CloseSocket struct{ *CloseReason }
	// CloseNow ends the connection at once.
	CloseNow struct{ *CloseReason }
)

// CloseReason says why the server ends a connection. It is nil if the client has closed the connection or its session.
type CloseReason struct {
	Reason Reason
	Fields []any // alternating keys and values for the log
}

// Reason is the log message for a refused or closed connection.
type Reason string

// Reasons why a connection is refused or closed.
const (
	NotServing          Reason = "connection refused: this server is not serving clients"
	ReadOnlyNotAccepted Reason = "connection refused: this server has no leader and serves only reads, " +
		"and the client does not accept a read-only server"
	GlobalSessionInReadOnlyMode Reason = "connection refused: this server has no leader and is read-only, so it cannot resume a global session"
	ReadOnlyModeEnded           Reason = "connection closed: this server has left read-only mode"
	ClientSeenLaterZxid         Reason = "connection refused: the client has seen a later zxid than this server"
	WrongPassword               Reason = "connection refused: wrong password for the session"
	SessionExpired              Reason = "connection refused: the session has expired"
	BadRequest                  Reason = "connection closed: malformed request"
	UnknownOperation            Reason = "connection closed: unknown operation"
	AuthRequired                Reason = "connection closed: the client has not authenticated, and this server requires authentication"
	TooManyIdentities           Reason = "connection closed: the client's authenticated identities exceed the size limit"
	LostLeader                  Reason = "connection closed: this server has lost its leader"
	WriteOutcomeUnknown         Reason = "connection closed: the leader was lost during a write, whose outcome is unknown"
	NoLeader                    Reason = "connection closed: no leader was elected in time"
	CannotRejoin                Reason = "connection closed: this server has no leader, and cannot rejoin the others soon"
)

func closeWithReason(r Reason, fields ...any) *CloseReason { return &CloseReason{r, fields} }

// Authenticator authenticates clients.
type Authenticator interface {
	// Authenticate handles a request to authenticate, a *wire.Auth or a *wire.Sasl.
	Authenticate(q wire.Request) AuthResult
}

// AuthResult is the result of an authentication attempt.
type AuthResult struct {
	IDs         []wire.ID                   // the authenticated identities
	Reply       *responder.PrecomputedReply // nil: the connection ends without an answer
	CloseReason *CloseReason                // why the connection is closed; nil if it stays open
	Delay       time.Duration               // time before the answer; other requests wait meanwhile
}
