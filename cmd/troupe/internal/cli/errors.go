package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
)

// errNoServer means that no server could be reached. It ends a script.
var errNoServer = errors.New("no connection to a server")

// commandError is a command's error, with the text that zkCli prints.
type commandError struct {
	text string
	code output.ErrorCode
}

func (f *commandError) Error() string { return f.text }

// usageErrorf returns a usage error for a command that the shell rejects without sending it.
func usageErrorf(format string, args ...any) error {
	return &commandError{fmt.Sprintf(format, args...), output.Usage}
}

// failedAtServer returns an error for a valid command that has failed without a ZooKeeper error code.
func failedAtServer(format string, args ...any) error {
	return &commandError{fmt.Sprintf(format, args...), output.Failed}
}

// zkCliMessages has zkCli's own texts for error codes.
var zkCliMessages = map[wire.ErrorCode]string{
	wire.NoNode:                  "Node does not exist: %s",
	wire.NoChildrenForEphemerals: "Ephemerals cannot have children: %s",
	wire.NodeExists:              "Node already exists: %s",
	wire.NotEmpty:                "Node not empty: %s",
	wire.NotReadOnly:             "Not a read-only call: %s",
	wire.InvalidACL:              "Acl is not valid : %s",
	wire.NoAuth:                  "Insufficient permission : %s",
	wire.BadArguments:            "Arguments are not valid : %s",
	wire.BadVersion:              "version No is not valid : %s",
	wire.QuotaExceeded:           "Quota has exceeded : %s",
	wire.ReconfigInProgress:      "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)",
	wire.NewConfigNoQuorum: "No quorum of new config is connected and up-to-date with the leader of last committed config" +
		" - try invoking reconfiguration after new servers are connected and synced",
}

// outcomeNote returns a note for the user if a request may have succeeded in spite of its error.
func outcomeNote(err error) string {
	if client.OutcomeUnknown(err) {
		return "; the request may still have been applied"
	}
	return ""
}

func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// zkCliError turns the error of a request for path into one with zkCli's text.
func zkCliError(err error, path string) error {
	if err == nil {
		return nil
	}
	if known, ok := errors.AsType[*commandError](err); ok {
		return known
	}
	if code, ok := errors.AsType[wire.ErrorCode](err); ok && errors.Is(err, client.ErrACLNotCopied) {
		const remedy = "Give the znode an ACL, after the data of create or with put --acl, or authenticate as a user who has all permissions there"
		return &commandError{fmt.Sprintf("%v; %v. %s", zkCliError(code, path), err, remedy), output.CodeOf(code)}
	}
	code := wire.ConnectionLoss
	detail := ""
	switch {
	case errors.As(err, &code):
	case errors.Is(err, client.ErrSessionExpired):
		code = wire.SessionExpired
	case errors.Is(err, context.Canceled):
		return &commandError{"Interrupted" + outcomeNote(err), output.Interrupted}
	case errors.Is(err, client.ErrConnectionLost), errors.Is(err, client.ErrNotSent):
		detail = " (" + oneLine(err) + ")" + outcomeNote(err)
	default:
		return &commandError{oneLine(err), output.CodeOf(err)}
	}
	name := output.CodeOf(code)
	if w, ok := zkCliMessages[code]; ok {
		return &commandError{strings.TrimRight(strings.Replace(w, "%s", path, 1), " :"), name}
	}
	text := "KeeperErrorCode = " + code.Error()
	if path != "" {
		text += " for " + path
	}
	return &commandError{text + detail, name}
}
