package actors

import (
	"net"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/admin/monitor"
	"troupe/actors/internal/telemetry/traces"
)

// traceWarningInterval rate-limits warnings about an unreachable trace collector.
const traceWarningInterval = time.Minute

// exportTraces starts the trace exporter, if the configuration names a collector, and returns a function that stops it.
func exportTraces(f *monitor.ServerInfo, log zerolog.Logger) (end func()) {
	c := f.Config
	if c.Traces.Endpoint == "" {
		return func() {}
	}
	failed := log.Sample(&zerolog.BurstSampler{Burst: 1, Period: traceWarningInterval})
	e, err := traces.New(traces.Options{Endpoint: c.Traces.Endpoint, Version: f.Version,
		ServerName: net.JoinHostPort(c.ClientAddress, strconv.Itoa(c.ClientPort)),
		OnExportError: func(err error) {
			failed.Warn().Str("code", "trace_export_failed").Err(err).Msg("traces could not be exported")
		}})
	if err != nil {
		log.Warn().Str("code", "trace_exporter_failed").Err(err).Msg("cannot start the trace exporter: no traces are exported")
		return func() {}
	}
	f.Metrics.TraceSampler.Start(c.Traces.OneOf, e.Export)
	return func() {
		if err := e.Close(); err != nil {
			log.Warn().Str("code", "trace_flush_failed").Err(err).Msg("cannot flush the remaining traces at shutdown")
		}
	}
}
