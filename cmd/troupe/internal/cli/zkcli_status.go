package cli

import (
	"errors"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// ZkCliFlag names the hidden flag with which zkCli.sh runs the shell, to get the exit status of ZooKeeper's script and its
// reading of IPv6 addresses.
const ZkCliFlag = "as-zkcli"

// ErrUnknownCommand is like output.ErrFailed, for zkCli.sh's exit status 127.
var ErrUnknownCommand error = &output.ExitError{Status: 127}

// severity says what ZooKeeper's shell makes of a command's error.
type severity int

const (
	severityFailed   severity = iota // the status is 1
	severityNone                     // the status is 0
	severityNotFound                 // the status is 127
	severityFatal                    // that shell ends with status 1; this one goes on, and keeps the status
)

// severityError is an error whose severity is not severityFailed.
type severityError struct {
	error
	severity severity
}

func (e severityError) Unwrap() error { return e.error }

// zkCliStatus is the exit status of ZooKeeper's shell: that of the last command before quit.
type zkCliStatus struct {
	err     error // nil, output.ErrFailed or ErrUnknownCommand
	isFinal bool
}

// record takes the error of a command.
func (z *zkCliStatus) record(err error) {
	rated, _ := errors.AsType[severityError](err)
	switch {
	case z.isFinal:
	case err == nil, rated.severity == severityNone:
		z.err = nil
	case rated.severity == severityNotFound:
		z.err = ErrUnknownCommand
	default:
		z.err = output.ErrFailed
		z.isFinal = rated.severity == severityFatal
	}
}
