package connection

import (
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// Effect is an action that the caller must perform for the connection, in order. It reports the result by calling the
// method in parentheses:
//
//	*responder.Connect               ask the tree whether the client may attach (Verified)
//	*responder.Requests              send requests to the tree (SyncsAnswered)
//	Identities                       tell the tree the client's identities
//	CountAnswered                    ask the tree how many requests the lost leader has answered (AnswersCounted)
//	*sessions.Admit                  ask the leader for a session (AttachSession, Refused, Redirected or Closed),
//	                                 with a password for a new one
//	*sessions.Submit                 send writes to the leader
//	*responder.Sync, DryRun          send them to the leader; then the tree answers (SyncsAnswered or DryRunPassed)
//	*responder.Revalidate            send it to the leader; then the tree answers (Verified)
//	*sessions.Touch                  tell the leader that the client is alive
//	*wire.ConnectResponse            send it to the client
//	WaitForLeader                    start a timer (LeaderWaitElapsed)
//	Delay                            start a timer (AuthDelayElapsed)
//	Dropped                          forget the last requests, which get no answer
//	Finish                           end the connection when everything that was written has been sent
//	Stop                             end the connection at once
type Effect any

type (
	// Identities is the complete list of the client's identities.
	Identities []wire.ID
	// CountAnswered asks the tree to discard the connection's pending syncs, and to count its answered requests.
	CountAnswered struct{}
	// WaitForLeader starts the timer that bounds how long the client waits for a new leader.
	WaitForLeader struct {
		Number int
		For    time.Duration
	}
	// Delay postpones the reply to a failed authentication.
	Delay struct{ Duration time.Duration }
	// Dropped is the number of requests that get no reply because an earlier one closes the connection.
	Dropped int
	// Finish ends the connection once everything that was written has been sent.
	Finish struct{ *End }
	// Stop ends the connection at once.
	Stop struct{ *End }
)

// End says why the server ends a connection. It is nil if the client has closed the connection or its session.
type End struct {
	Reason Reason
	Fields []any // alternating keys and values for the log
}

// Reason is the log message for a refused or closed connection.
type Reason string

// Reasons why a connection is refused or closed.
const (
	NotServing            Reason = "connection refused: this server is not serving clients"
	ReadOnlyNotAccepted   Reason = "connection refused: this server has no leader and serves only reads, and the client does not accept a read-only server"
	GlobalSessionReadOnly Reason = "connection refused: this server has no leader and is read-only, so it cannot resume a global session"
	ReadOnlyModeEnded     Reason = "connection closed: this server has left read-only mode"
	LaterZxidSeen         Reason = "connection refused: the client has seen a later zxid than this server"
	WrongPassword         Reason = "connection refused: wrong password for the session"
	SessionExpired        Reason = "connection refused: the session has expired"
	BadRequest            Reason = "connection closed: malformed request"
	UnknownOperation      Reason = "connection closed: unknown operation"
	AuthRequired          Reason = "connection closed: the client has not authenticated, and this server requires authentication"
	TooManyIdentities     Reason = "connection closed: the client's authenticated identities exceed the size limit"
	LostLeader            Reason = "connection closed: this server has lost its leader"
	OutcomeUnknown        Reason = "connection closed: the leader was lost during a write, whose outcome is unknown"
	NoLeader              Reason = "connection closed: no leader was elected in time"
)

func because(r Reason, fields ...any) *End { return &End{r, fields} }

// Authenticator authenticates clients.
type Authenticator interface {
	// Identify handles a request to authenticate, a *wire.Auth or a *wire.Sasl.
	Identify(q wire.Request) AuthResult
}

// AuthResult is the result of an authentication attempt.
type AuthResult struct {
	IDs    []wire.ID              // the authenticated identities
	Answer *responder.PresetReply // nil: the connection ends without an answer
	End    *End                   // why the connection is closed; nil if it stays open
	Delay  time.Duration          // time before the answer; other requests wait meanwhile
}
