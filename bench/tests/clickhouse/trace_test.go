//go:build integration

package clickhouse

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// TestTrace_RequestBecomesSpanOfClientTrace: a request that carries a ClickHouse trace context becomes a span of that
// trace. The embedded engine starts no traces, so the test encodes the context itself, as ClickHouse's source does.
func TestTrace_RequestBecomesSpanOfClientTrace(t *testing.T) {
	sent := make(chan []byte, 100)
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		sent <- body
	}))
	t.Cleanup(endpoint.Close)
	t.Setenv("OTEL_BSP_SCHEDULE_DELAY", "50") // export spans after 50 ms
	s := startStandalone(t, "traces.endpoint="+endpoint.URL)
	c, err := net.Dial("tcp", s.Addr)
	require.NoError(t, err)
	defer c.Close()
	var hello, request wire.Encoder
	hello.ConnectRequestFrame(&wire.ConnectRequest{Protocol: wire.ProtocolTraced, Timeout: 40000, Password: make([]byte, wire.PasswordSize), HasReadOnly: true})
	request.RequestFrame(1, &wire.Create{Kind: wire.OpCreate, Path: "/traced", ACL: wire.OpenACL})
	for _, frame := range [][]byte{hello.Bytes(), append(request.Bytes(), "\x0101020304-0506-0708-090a-0b0c0d0e0f10\n258\n\n1\n"...)} {
		_, written := c.Write(frame)
		require.NoError(t, errors.Join(written, c.SetDeadline(time.Now().Add(waitTimeout))))
		_, err := readFrame(c)
		require.NoError(t, err)
	}
	for ctx := wait.Context(t); ; {
		var export collector.ExportTraceServiceRequest
		select {
		case body := <-sent:
			require.NoError(t, proto.Unmarshal(body, &export))
		case <-ctx.Done():
			t.Fatal("timed out waiting for a span in the client's trace")
		}
		for _, span := range export.ResourceSpans[0].ScopeSpans[0].Spans {
			if span.Name == "create" && bytes.Equal(span.TraceId, []byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}) &&
				bytes.Equal(span.ParentSpanId, []byte{0, 0, 0, 0, 0, 0, 1, 2}) {
				return
			}
		}
	}
}
