package monitor

import "troupe/actors/telemetry/metrics"

var requestMetrics = []Metric{
	gauge("num_alive_connections", "connections of clients", func(s *Sample) any { return s.Metrics.OpenConnections() }),
	gauge("outstanding_requests", "outstanding requests", func(s *Sample) any { return s.Metrics.Outstanding() }),
	gauge("packets_received", "packets from clients", func(s *Sample) any { return s.Metrics.PacketsReceived.Load() }),
	gauge("packets_sent", "packets to clients, including watch events", func(s *Sample) any { return s.Metrics.PacketsSent.Load() }),
	gauge("avg_latency", "average request latency, in milliseconds", func(s *Sample) any { return s.RequestLatency.Avg }),
	gauge("min_latency", "minimum request latency, in milliseconds", func(s *Sample) any { return s.RequestLatency.Min.Milliseconds() }),
	gauge("max_latency", "maximum request latency, in milliseconds", func(s *Sample) any { return s.RequestLatency.Max.Milliseconds() }),
	gauge("auth_failed_count", "logins that failed", func(s *Sample) any { return s.Metrics.AuthFailed.Load() }),
	gauge("last_client_response_size", "size of the last reply in bytes, -1 before the first", responseSizeStat(0)),
	gauge("min_client_response_size", "size of the smallest reply in bytes, -1 before the first", responseSizeStat(1)),
	gauge("max_client_response_size", "size of the largest reply in bytes, -1 before the first", responseSizeStat(2)),
	gauge("connection_drop_probability", "always 0: connections are limited, and none is dropped at random", func(*Sample) any { return 0.0 }),
	gauge("global_sessions", "sessions of the ensemble", func(s *Sample) any {
		if s.Tree == nil {
			return 0
		}
		return s.Tree.Sessions
	}),
	gauge("local_sessions", "local sessions on this server", func(s *Sample) any { return s.Metrics.Ensemble.LocalSessions.Load() }),
	durationSummary(QuantileSummary, "readlatency", "read latency from request to reply, in milliseconds",
		func(r *metrics.Registry) *metrics.Timer { return &r.Latency.Reads }),
	durationSummary(QuantileSummary, "updatelatency", "write latency from request to reply, in milliseconds",
		func(r *metrics.Registry) *metrics.Timer { return &r.Latency.Updates }),
	counter("connection_rejected", "connections refused because of a limit (maxClientCnxns, maxCnxns)",
		func(r *metrics.Registry) int64 { return r.RejectedConnections.Load() }),
	counter("stale_sessions_expired", "sessions that have expired", func(r *metrics.Registry) int64 { return r.SessionsExpired.Load() }),
	counter("bytes_received_count", "bytes from clients", func(r *metrics.Registry) int64 { return r.Traffic.BytesIn.Load() }),
	counter("response_bytes", "bytes to clients", func(r *metrics.Registry) int64 { return r.Traffic.BytesOut.Load() }),
	counter("connection_request_count", "sessions created or resumed on this server", func(r *metrics.Registry) int64 { return r.Traffic.Connects.Load() }),
	counter("connection_revalidate_count", "sessions resumed here", func(r *metrics.Registry) int64 { return r.Traffic.SessionResumes.Load() }),
	counter("revalidate_count", "sessions resumed here", func(r *metrics.Registry) int64 { return r.Traffic.SessionResumes.Load() }),
	counter("large_requests_rejected", "requests larger than jute.maxbuffer", func(r *metrics.Registry) int64 { return r.Traffic.OversizedRequests.Load() }),
	counter("sessionless_connections_expired", "connections closed because they established no session in time",
		func(r *metrics.Registry) int64 { return r.Traffic.SessionlessTimeouts.Load() }),
	counter("cnxn_closed_without_zk_server_running", "connections closed because the server was unavailable",
		func(r *metrics.Registry) int64 { return r.Traffic.ClosedWhileUnavailable.Load() }),
	counter("ensemble_auth_success", "clients that asked for this ensemble by its name (scheme ensemble)",
		func(r *metrics.Registry) int64 { return r.Traffic.EnsembleAuthOK.Load() }),
	counter("ensemble_auth_fail", "clients that asked for an ensemble of another name",
		func(r *metrics.Registry) int64 { return r.Traffic.EnsembleAuthFailed.Load() }),
	counter("ensemble_auth_skip", "clients that used the scheme ensemble without a name",
		func(r *metrics.Registry) int64 { return r.Traffic.EnsembleAuthSkipped.Load() }),
	gauge("outstanding_tls_handshake", "TLS handshakes in progress", func(s *Sample) any { return s.Metrics.Traffic.Handshakes.Load() }),
	counter("tls_handshake_exceeded", "TLS handshakes refused because there were too many",
		func(r *metrics.Registry) int64 { return r.Traffic.HandshakesRefused.Load() }),
	counter("unsuccessful_handshake", "TLS handshakes that failed", func(r *metrics.Registry) int64 { return r.Traffic.HandshakesFailed.Load() }),
}

func responseSizeStat(which int) func(*Sample) any {
	return func(s *Sample) any {
		last, least, most := s.Metrics.ResponseSizes.Stats()
		return []int64{last, least, most}[which]
	}
}
