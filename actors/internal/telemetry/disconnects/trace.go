package disconnects

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// Traceable is the value of a field that a trace may show, because it cannot have a znode's data or a password.
type Traceable string

// traceableKeys are the fields whose text is always traceable. Others, such as the error of a decoder, may quote the client.
var traceableKeys = []any{"waited", "timeout", "zxid", "last_zxid", "operation", "word", "by", "holder", "resource"}

// WithDetails returns a text followed by the fields that a trace may show, as in "too many connections (maxCnxns=60)".
func (e *Error) WithDetails(text string) string {
	var shown []string
	for i := 0; i+1 < len(e.Fields); i += 2 {
		switch key, value := e.Fields[i], e.Fields[i+1]; value.(type) {
		case Traceable:
			shown = append(shown, fmt.Sprint(value))
		case int, int32, int64:
			shown = append(shown, fmt.Sprintf("%v=%v", key, value))
		default:
			if slices.Contains(traceableKeys, key) {
				shown = append(shown, fmt.Sprintf("%v=%v", key, value))
			}
		}
	}
	if len(shown) == 0 {
		return text
	}
	text = strings.TrimSuffix(text, fmt.Sprintf(" (%v)", e.Fields[0])) // the key is named once
	return text + " (" + strings.Join(shown, ", ") + ")"
}

// Path returns the path of the request that has ended the connection, or "".
func (e *Error) Path() (path string) {
	for i := 0; i+1 < len(e.Fields); i += 2 {
		if e.Fields[i] == "path" {
			path, _ = e.Fields[i+1].(string)
		}
	}
	return path
}

// WithTraces makes Refuse report to a server's traces. It must precede any other call.
func (l *Log) WithTraces(traces *requesttrace.Hub) *Log {
	l.traces = traces
	return l
}

// Refuse logs and traces the end of a connection that no session actor reports.
func (l *Log) Refuse(client netip.AddrPort, e *Error) {
	l.Add(client, e)
	l.traces.AddRefusal(requesttrace.Refusal{Client: client, Result: wire.ConnectionLoss, Reason: string(e.Reason)},
		func() string { return e.WithDetails(string(e.Reason)) })
}
