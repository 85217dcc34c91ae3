package client

import (
	"context"
	"errors"
	"io"
	"syscall"
)

// These are the errors of calls and connections, besides the wire.ErrorCode of a reply.
var (
	// ErrConnectionLost is the error of calls that had no reply when the connection ended. The server
	// may have carried them out or not.
	ErrConnectionLost = errors.New("connection lost")
	// ErrNotSent is the error of calls made without a connection. The server has certainly not carried
	// them out.
	ErrNotSent = errors.New("not sent: no connection")
	// ErrSessionExpired reports that the server does not know the session, or not
	// with this password.
	ErrSessionExpired = errors.New("session expired")
	// ErrProtocol reports that the server broke the protocol. The connection is closed.
	ErrProtocol = errors.New("protocol violation")
	// ErrTooLong is returned by Keeper's list operations if the reply exceeds Options.MaxFrame. The connection stays
	// open, so that the caller can retry with a lower limit.
	ErrTooLong = errors.New("the server's reply exceeds the client's size limit")
	// ErrClosed is the reason when the client itself has closed the connection.
	ErrClosed = errors.New("connection closed by the application")
)

// loginError is any failure between the handshake and the end of the authentication.
type loginError struct{ error }

func (e loginError) Unwrap() error { return e.error }

// LoginInDoubt reports whether an attempt to connect has failed with ErrLogin, or while it waited for the verdict on its
// credentials. Troupe delays a refusal, perhaps beyond Options.ConnectTimeout. See CheckLogin.
func LoginInDoubt(err error) bool { return errors.Is(err, ErrLogin) || errors.As(err, new(loginError)) }

// ClosedByServer reports whether the server has closed the connection without an answer. That is how it refuses a client for
// most reasons.
func ClosedByServer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}

// OutcomeUnknown reports whether a call that failed with err may have been applied nevertheless, because the connection
// was lost or the caller stopped waiting.
func OutcomeUnknown(err error) bool {
	if errors.Is(err, ErrNotSent) {
		return false
	}
	return errors.Is(err, ErrConnectionLost) || errors.Is(err, context.Canceled) ||
		errors.Is(err, context.DeadlineExceeded)
}
