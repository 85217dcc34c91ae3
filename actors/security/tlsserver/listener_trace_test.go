package tlsserver

import (
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/telemetry/requesttrace"
)

func TestListener_TracesAFailedHandshakeWithItsCause(t *testing.T) {
	p := open(t, false, nil)
	id, err := p.traces.Start(requesttrace.Filter{OnlyErrors: true})
	require.NoError(t, err)
	defer p.traces.Stop(id)
	if conn, err := p.dial(p.client(nil)); err == nil { // with TLS 1.3, the client finishes before the server checks it
		defer conn.Close()
	}
	wait.Until(t, "the trace says that the client has no certificate", func() bool {
		b, _ := p.traces.Read(id)
		return slices.ContainsFunc(b.Lines, func(l requesttrace.Line) bool {
			return strings.HasPrefix(l.Detail, string(failedHandshake)) && strings.Contains(l.Detail, "certificate") &&
				strings.HasPrefix(l.Client, "127.0.0.1:")
		})
	})
}
