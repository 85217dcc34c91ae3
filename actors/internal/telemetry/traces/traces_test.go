package traces

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// TestExporter_SendsWriteSpanWithStages: a collector gets the trace of a write, with the write's stages and the service's name.
func TestExporter_SendsWriteSpanWithStages(t *testing.T) {
	t.Setenv("OTEL_SERVICE_NAME", "orders")
	got := make(chan *collector.ExportTraceServiceRequest, 1)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		m := &collector.ExportTraceServiceRequest{}
		if err == nil {
			err = proto.Unmarshal(body, m)
		}
		if err != nil || r.URL.Path != "/v1/traces" {
			t.Errorf("request to %s (%v), want /v1/traces", r.URL, err)
		}
		got <- m
	}))
	defer s.Close()
	e, err := New(Options{Endpoint: s.URL, ServerName: "127.0.0.1:2181", Version: "1", OnExportError: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	at := time.Unix(1_700_000_000, 0)
	e.Export(metrics.TracedRequest{Op: "setData", Write: true, Path: "/a\n<b>\xff" + strings.Repeat("é", 1<<19), Session: "0x1",
		Client: "127.0.0.1:5", Zxid: 9, Began: at, Ended: at.Add(9 * time.Millisecond),
		Parent: &wire.TraceParent{Trace: [16]byte{1, 2}, Span: 0x0300, Sampled: true},
		WriteStages: []metrics.StageTime{{WriteStage: metrics.StageLogged, At: at.Add(5 * time.Millisecond)},
			{WriteStage: metrics.StageApplied, At: at.Add(8 * time.Millisecond)}}})
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	about := (<-got).ResourceSpans[0]
	if !strings.Contains(about.Resource.String(), `"service.name"`) || !strings.Contains(about.Resource.String(), `"orders"`) {
		t.Errorf("resource = %v, want the service.name \"orders\"", about.Resource)
	}
	spans := about.ScopeSpans[0].Spans
	took := map[string]time.Duration{}
	for _, s := range spans {
		took[s.Name] = time.Duration(s.EndTimeUnixNano - s.StartTimeUnixNano)
		for _, a := range s.Attributes {
			if text := a.Value.GetStringValue(); a.Key == "zookeeper.path" && (len(text) > 2*maxPath || !strings.HasPrefix(text, "/a\n<b>?é")) {
				t.Errorf("path attribute = %q, want it truncated and valid UTF-8", text)
			}
		}
		if within := string(s.ParentSpanId) == "\x00\x00\x00\x00\x00\x00\x03\x00"; within != (s.Name == "setData") || s.TraceId[0] != 1 || s.TraceId[1] != 2 {
			t.Errorf("span %s has parent %x in trace %x, want the client's trace, and the client's span as the parent of setData only",
				s.Name, s.ParentSpanId, s.TraceId)
		}
	}
	for name, want := range map[string]time.Duration{"setData": 9, "until logged": 5, "until applied": 3, "until answered": 1} {
		if took[name] != want*time.Millisecond {
			t.Errorf("%s took %v, want %d ms", name, took[name], want)
		}
	}
	if len(spans) != 4 {
		t.Errorf("got %d spans, want 4", len(spans))
	}
}
