// Package traces exports requests as OpenTelemetry traces, by OTLP over HTTP. A trace has a span for the whole request, and a
// child span for each stage of a write.
package traces

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// Exporter sends traces to a collector. No request waits for it: if the collector is too slow, traces are dropped.
type Exporter struct {
	provider *sdk.TracerProvider
	tracer   trace.Tracer
}

// Options configure an Exporter.
type Options struct {
	Endpoint      string // URL of the collector; the default path is /v1/traces
	ServerName    string // the name of this server in exported traces
	Version       string
	OnExportError func(error) // called when traces could not be sent
}

// flushTimeout limits how long Close waits for the collector.
const flushTimeout = 2 * time.Second

// New returns an Exporter. It does not connect to the collector before there is a trace.
func New(o Options) (*Exporter, error) {
	otel.SetErrorHandler(otel.ErrorHandlerFunc(o.OnExportError))
	u, err := url.Parse(o.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("export traces: %w", err)
	}
	if strings.Trim(u.Path, "/") == "" {
		u.Path = "/v1/traces"
	}
	client, err := otlptracehttp.New(context.Background(), otlptracehttp.WithEndpointURL(u.String()))
	if err != nil {
		return nil, fmt.Errorf("export traces: %w", err)
	}
	about := resource.NewSchemaless(attribute.String("service.name", cmp.Or(os.Getenv("OTEL_SERVICE_NAME"), "troupe")),
		attribute.String("service.version", o.Version),
		attribute.String("service.instance.id", o.ServerName))
	p := sdk.NewTracerProvider(sdk.WithBatcher(client), sdk.WithResource(about), sdk.WithSampler(sdk.AlwaysSample()))
	return &Exporter{provider: p, tracer: p.Tracer("troupe")}, nil
}

// Export exports a request.
func (e *Exporter) Export(r metrics.TracedRequest) {
	about := []attribute.KeyValue{attribute.String("zookeeper.session", r.Session), attribute.String("client.address", r.Client)}
	if r.Path != "" {
		about = append(about, attribute.String("zookeeper.path", spanPath(r.Path)))
	}
	if r.BatchSize > 1 {
		about = append(about, attribute.Int("zookeeper.sent_together", r.BatchSize))
	}
	if r.Write {
		about = append(about, attribute.Stringer("zookeeper.zxid", r.Zxid))
	}
	ctx, request := e.tracer.Start(contextWithParent(r.Parent), r.Op, trace.WithTimestamp(r.Began), trace.WithSpanKind(trace.SpanKindServer),
		trace.WithAttributes(about...))
	last := r.Began
	stage := func(name string, at time.Time) {
		_, s := e.tracer.Start(ctx, name, trace.WithTimestamp(last))
		s.End(trace.WithTimestamp(at))
		last = at
	}
	for _, p := range r.WriteStages {
		stage("until "+p.WriteStage.String(), p.At)
	}
	if len(r.WriteStages) > 0 {
		stage("until answered", r.Ended)
	}
	request.End(trace.WithTimestamp(r.Ended))
}

// contextWithParent returns a context whose parent span is the client's span p, or a context without a parent if p is nil.
func contextWithParent(p *wire.TraceParent) context.Context {
	if p == nil {
		return context.Background()
	}
	c := trace.SpanContextConfig{TraceID: p.Trace, TraceFlags: trace.FlagsSampled, Remote: true}
	binary.BigEndian.PutUint64(c.SpanID[:], p.Span)
	return trace.ContextWithRemoteSpanContext(context.Background(), trace.NewSpanContext(c))
}

// maxPath is where a path is truncated in a span. A path may have a megabyte, and thousands of spans may be queued.
const maxPath = 200

// spanPath returns a path for a span: truncated, valid UTF-8 as OTLP requires, and copied so that it does not retain the
// request's buffer.
func spanPath(path string) string {
	if len(path) > maxPath {
		path = path[:maxPath] + "..."
	}
	return strings.ToValidUTF8(strings.Clone(path), "?")
}

// Close sends the remaining traces. It waits for the collector up to flushTimeout.
func (e *Exporter) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	return e.provider.Shutdown(ctx)
}
