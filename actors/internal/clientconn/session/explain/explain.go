// Package explain turns a request and its reply into a line of a trace.
//
// It is the only code that reads requests for a trace, and so decides what a trace may show: paths, versions, modes and user
// names. It never reads a value, an ACL, a credential or the text of a decoding error.
package explain

import (
	"fmt"
	"strings"

	"troupe/actors/data/tree/responder"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// Exchange is a request with its reply.
type Exchange struct {
	Op      wire.OpCode
	Request wire.Request // nil if it is malformed, or was not retained
	Reply   *wire.Reply
	Failure *responder.Failure // nil if the tree has explained nothing
	Note    string             // what the connection adds to the detail
}

// Result returns the error of a reply. For a multi or a multiRead, it also returns the index of the operation that has
// failed, and otherwise -1. Several operations of a multiRead may fail, and a NoNode then hides no other error.
func Result(r *wire.Reply) (code wire.ErrorCode, part int) {
	var results []wire.Result
	switch body := r.Body.(type) {
	case *wire.MultiReply:
		if len(body.Results) > 0 && body.Results[0].Op == wire.OpError {
			results = body.Results
		}
	case *wire.MultiReadReply:
		results = body.Results
	}
	code, part = r.Err, -1
	for i := range results {
		switch err := results[i].Err; {
		case err == wire.OK, err == wire.RuntimeInconsistency: // the latter marks the operations after the failed one
		case err != wire.NoNode:
			return err, i
		case part < 0:
			code, part = err, i
		}
	}
	return code, part
}

// Line describes the exchange. Of several paths it shows the one that has failed, or else the first that the filter selects.
func (x *Exchange) Line(f *requesttrace.Filter) requesttrace.Line {
	code, part := Result(x.Reply)
	path, _ := x.SelectedPath(f)
	l := requesttrace.Line{Op: x.Op.String(), Result: requesttrace.ResultName(code)}
	switch parts := partsOf(x.Request); {
	case part >= 0 && part < len(parts):
		failed := parts[part]
		path = PathOf(failed)
		l.FailedOp = failed.Op().String()
		l.FailedIndex = part + 1
		addDetail(&l, fmt.Sprintf("operation %d of %d failed: %s", l.FailedIndex, len(parts), l.FailedOp))
		explainFailure(&l, failed, code, x.Failure)
	case code != wire.OK:
		explainFailure(&l, x.Request, code, x.Failure)
	case len(parts) > 0:
		addDetail(&l, listParts(parts))
	}
	l.Path = requesttrace.Shorten(path)
	switch q := x.Request.(type) {
	case *wire.Auth:
		if authn.IsKnownScheme(q.Scheme) { // a client that swaps the arguments sends its password as the scheme
			addDetail(&l, "scheme "+q.Scheme)
		} else {
			addDetail(&l, "unknown scheme")
		}
	case *wire.Create:
		if code == wire.OK && q.IsEphemeral() {
			addDetail(&l, "ephemeral")
		}
	default:
		x.describeWatches(&l, code)
	}
	addDetail(&l, x.Note)
	return l
}

func addDetail(l *requesttrace.Line, text string) {
	if l.Detail != "" && text != "" {
		l.Detail += "; "
	}
	l.Detail += text
}

// maxListed is how many operations of a multi a line names.
const maxListed = 8

func listParts(parts []wire.Request) string {
	var names []string
	for _, q := range parts[:min(len(parts), maxListed)] {
		names = append(names, q.Op().String()+" "+requesttrace.Shorten(PathOf(q)))
	}
	if len(parts) > maxListed {
		names = append(names, fmt.Sprintf("and %d more", len(parts)-maxListed))
	}
	return strings.Join(names, ", ")
}
