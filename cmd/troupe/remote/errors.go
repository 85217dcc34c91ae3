package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"

	"troupe/wire"
	"troupe/wire/client"
)

// Code identifies the cause of a failure in JSON output. It is one of the constants below, or ZooKeeper's
// name of an error that a server has returned, such as NoNode. Codes never change; messages may.
type Code string

// These are the codes that commands produce themselves. AuthFailed and NoAuth are also ZooKeeper's names.
const (
	Usage              Code = "Usage"         // the command line is wrong
	InvalidConfig      Code = "InvalidConfig" // a configuration, certificate or credentials file is wrong or unreadable
	NotRunning         Code = "NotRunning"    // no server runs on the data directory
	Unreachable        Code = "Unreachable"   // no connection could be established
	Unavailable        Code = "Unavailable"   // the server answers, but does not serve clients
	Degraded           Code = "Degraded"      // a quorum serves clients, but not all members do
	AuthFailed         Code = "AuthFailed"    // the credentials were refused
	NoAuth             Code = "NoAuth"        // the identity lacks a permission
	PreconditionFailed Code = "Refused"       // a precondition does not hold, and nothing was changed
	Timeout            Code = "Timeout"       // the command timed out, and its outcome is unknown
	Interrupted        Code = "Interrupted"   // a signal ended the command
	Failed             Code = "Failed"        // any other cause
)

type coded struct {
	error
	code Code
}

func (c *coded) Unwrap() error { return c.error }

// WithCode returns err with a code, or nil if err is nil.
func WithCode(code Code, err error) error {
	if err == nil {
		return nil
	}
	return &coded{err, code}
}

// Errorf is fmt.Errorf with a code.
func Errorf(code Code, format string, args ...any) error {
	return WithCode(code, fmt.Errorf(format, args...))
}

// zooKeeperNames maps error codes to their ZooKeeper names, for those codes whose wire.ErrorCode text differs.
var zooKeeperNames = map[wire.ErrorCode]Code{
	wire.NotEmpty: "NotEmpty", wire.SessionExpired: "SessionExpired", wire.SessionMoved: "SessionMoved",
	wire.NoWatcher: "NoWatcher", wire.QuotaExceeded: "QuotaExceeded", wire.ThrottledOp: "ThrottledOp",
	wire.EphemeralOnLocal: "EphemeralOnLocalSession", wire.SessionClosedSasl: "SessionClosedRequireSaslAuth",
	wire.ReconfigDisabled: "ReconfigDisabled",
}

// CodeOf returns the code of an error: the outermost one that WithCode attached, or else a code derived from its cause.
func CodeOf(err error) Code {
	if c, ok := errors.AsType[*coded](err); ok {
		return c.code
	}
	if errors.Is(err, client.ErrLogin) {
		return AuthFailed
	}
	if code, ok := errors.AsType[wire.ErrorCode](err); ok {
		if name, renamed := zooKeeperNames[code]; renamed {
			return name
		}
		return Code(code.Error())
	}
	switch {
	case errors.Is(err, client.ErrSessionExpired):
		return CodeOf(wire.SessionExpired)
	case errors.Is(err, client.ErrConnectionLost):
		return CodeOf(wire.ConnectionLoss)
	case errors.Is(err, context.Canceled):
		return Interrupted
	case errors.Is(err, client.ErrNotSent), is[*net.OpError](err), is[*net.DNSError](err), is[*tls.CertificateVerificationError](err), is[x509.UnknownAuthorityError](err):
		return Unreachable
	case errors.Is(err, context.DeadlineExceeded):
		return Timeout
	}
	return Failed
}

func is[E error](err error) bool {
	_, found := errors.AsType[E](err)
	return found
}

// Result is the part that the JSON output of commands has in common. Embed it.
type Result struct {
	OK    bool   `json:"ok"`
	Error string `json:"error,omitempty"`
	Code  Code   `json:"code,omitempty"`
}

// ResultOf returns the result of a command that has ended with err, which may be nil.
func ResultOf(err error) Result {
	if err == nil {
		return Result{OK: true}
	}
	return Result{Error: err.Error(), Code: CodeOf(err)}
}
