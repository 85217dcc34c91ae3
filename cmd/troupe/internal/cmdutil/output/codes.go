package output

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"

	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/client"
)

// ErrorCode identifies the cause of a failure in JSON output. It is one of the constants below, or ZooKeeper's
// name of an error that a server has returned, such as NoNode. Codes never change; messages may.
type ErrorCode string

// These are the codes that commands produce themselves. AuthFailed and NoAuth are also ZooKeeper's names.
const (
	Usage              ErrorCode = "Usage"         // the command line is wrong
	InvalidConfig      ErrorCode = "InvalidConfig" // a configuration, certificate or credentials file is wrong or unreadable
	NotRunning         ErrorCode = "NotRunning"    // no server runs on the data directory
	Unreachable        ErrorCode = "Unreachable"   // no connection could be established
	Unavailable        ErrorCode = "Unavailable"   // the server answers, but does not serve clients
	Degraded           ErrorCode = "Degraded"      // a quorum serves clients, but not all members do
	AuthFailed         ErrorCode = "AuthFailed"    // the credentials were refused
	NoAuth             ErrorCode = "NoAuth"        // the identity lacks a permission
	PreconditionFailed ErrorCode = "Refused"       // a precondition does not hold, and nothing was changed
	Timeout            ErrorCode = "Timeout"       // the command timed out, and its outcome is unknown
	Interrupted        ErrorCode = "Interrupted"   // a signal ended the command
	Failed             ErrorCode = "Failed"        // any other cause
)

// usageReporter is an error of a command outside cmd, which cannot import this package.
type usageReporter interface {
	error
	IsUsageError() bool
}

type codedError struct {
	error
	code ErrorCode
}

func (c *codedError) Unwrap() error { return c.error }

// WithCode returns err with a code, or nil if err is nil.
func WithCode(code ErrorCode, err error) error {
	if err == nil {
		return nil
	}
	return &codedError{err, code}
}

// Errorf is fmt.Errorf with a code.
func Errorf(code ErrorCode, format string, args ...any) error {
	return WithCode(code, fmt.Errorf(format, args...))
}

// zooKeeperNames maps error codes to their ZooKeeper names, for those codes whose wire.ErrorCode text differs.
var zooKeeperNames = map[wire.ErrorCode]ErrorCode{
	wire.NotEmpty: "NotEmpty", wire.SessionExpired: "SessionExpired", wire.SessionMoved: "SessionMoved",
	wire.NoWatcher: "NoWatcher", wire.QuotaExceeded: "QuotaExceeded", wire.ThrottledOp: "ThrottledOp",
	wire.EphemeralOnLocal: "EphemeralOnLocalSession", wire.SessionClosedSasl: "SessionClosedRequireSaslAuth",
	wire.ReconfigDisabled: "ReconfigDisabled",
}

// CodeOf returns the code of an error: the outermost one that WithCode attached, or else a code derived from its cause.
func CodeOf(err error) ErrorCode {
	if c, ok := errors.AsType[*codedError](err); ok {
		return c.code
	}
	if u, ok := errors.AsType[usageReporter](err); ok && u.IsUsageError() {
		return Usage
	}
	if errors.Is(err, client.ErrLogin) {
		return AuthFailed
	}
	if code, ok := errors.AsType[wire.ErrorCode](err); ok {
		if name, renamed := zooKeeperNames[code]; renamed {
			return name
		}
		return ErrorCode(code.Error())
	}
	switch {
	case errors.Is(err, client.ErrSessionExpired):
		return CodeOf(wire.SessionExpired)
	case errors.Is(err, client.ErrConnectionLost):
		return CodeOf(wire.ConnectionLoss)
	case errors.Is(err, context.Canceled):
		return Interrupted
	case errors.Is(err, client.ErrNotSent), isErrorType[*net.OpError](err), isErrorType[*net.DNSError](err),
		isErrorType[*tls.CertificateVerificationError](err), isErrorType[x509.UnknownAuthorityError](err):
		return Unreachable
	case errors.Is(err, context.DeadlineExceeded):
		return Timeout
	}
	return Failed
}

func isErrorType[E error](err error) bool {
	_, found := errors.AsType[E](err)
	return found
}

// WithConfigCode attaches the error code for --json output to configuration errors.
func WithConfigCode(err error) error {
	if _, wrong := errors.AsType[config.Problems](err); wrong && CodeOf(err) == Failed {
		return WithCode(InvalidConfig, err)
	}
	return err
}
