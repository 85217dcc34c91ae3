package explain

import (
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// TestLine_ExplainsEveryErrorCode makes a new code fail until it has a reason, or is listed here.
func TestLine_ExplainsEveryErrorCode(t *testing.T) {
	selfExplanatory := []wire.ErrorCode{wire.NoNode, wire.NodeExists}
	neverSent := []wire.ErrorCode{wire.DataInconsistency, wire.APIError, wire.InvalidCallback, wire.UnknownSession, wire.RequestTimeout, wire.ThrottledOp,
		wire.RuntimeInconsistency} // the last only marks the operations after a multi's failed one
	// These have several causes, so the tree or the connection records which one applies.
	recorded := map[wire.ErrorCode]znode.Cause{
		wire.NoAuth: {ACLPath: "/a", Missing: wire.PermWrite}, wire.BadVersion: {Expected: 1}, wire.InvalidACL: {Position: 1, Reason: "why"},
		wire.SystemError: {Reason: "why"}, wire.OutOfMemory: {Reason: "why"}, wire.BadArguments: {Reason: "why"}, wire.Unimplemented: {Reason: "why"},
		wire.AuthFailed: {Reason: "why"}, wire.NotEmpty: {Reason: "why"}, wire.OperationTimeout: {Reason: "why"},
	}
	walked := 0
	for code := wire.ErrorCode(-1); code > -1000; code-- {
		if strings.HasPrefix(code.Error(), "error -") {
			continue
		}
		walked++
		x := Exchange{Request: &wire.SetData{Path: "/a"}, Reply: reply(code, nil)}
		if cause, ok := recorded[code]; ok {
			x.Failure = &responder.Failure{Auth: bob, Cause: cause}
		}
		l := x.Line(&requesttrace.Filter{})
		needsDetail := !slices.Contains(selfExplanatory, code) && !slices.Contains(neverSent, code)
		if (l.Detail != "") != needsDetail || !strings.Contains(l.Detail, string(recorded[code].Reason)) || strings.Contains(l.Result, " ") {
			t.Errorf("%v: got the result %q and the detail %q; want one word, and a detail: %t", code, l.Result, l.Detail, needsDetail)
		}
	}
	if walked < 30 {
		t.Errorf("found only %d error codes", walked)
	}
}
