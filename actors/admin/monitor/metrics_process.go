package monitor

import (
	"troupe/actors/telemetry/metrics"
)

var processMetrics = []Metric{
	gauge("uptime", "uptime of the server, in milliseconds", func(s *Sample) any { return s.Uptime().Milliseconds() }),
	gauge("open_file_descriptor_count", "open file descriptors", func(s *Sample) any { return s.Host.OpenFiles }),
	gauge("max_file_descriptor_count", "the maximum number of open file descriptors", func(s *Sample) any { return s.Host.MaxOpenFiles }),
	unlabeledMetric(QuantileSummary, "jvm_pause_time_ms", "garbage collector pauses, in milliseconds", func(s *Sample) any { return s.Host.GCPauses }),
	counter("unrecoverable_error_count", "reloads of the data from disk after an internal failure",
		func(r *metrics.Registry) int64 { return max(r.ReplicaStarts.Load()-1, 0) }),
}

// ownMetrics are metrics that Apache ZooKeeper does not have.
var ownMetrics = []Metric{
	gauge("connections_closed_unread", "connections closed because the client did not read its replies",
		func(s *Sample) any { return s.Metrics.SlowReadersClosed.Load() }),
	gauge("connections_closed_bad_frame", "connections closed because of malformed requests", func(s *Sample) any { return s.Metrics.BadFrames.Load() }),
	gauge("large_replies", "replies larger than jute.maxbuffer", func(s *Sample) any { return s.Metrics.LargeReplies.Load() }),
	gauge("records_applied", "transactions applied since startup", func(s *Sample) any { return s.Metrics.RecordsApplied.Load() }),
	gauge("replica_incarnations", "loads of the data from disk; 1 unless there was an internal failure",
		func(s *Sample) any { return s.Metrics.ReplicaStarts.Load() }),
	gauge("memory_needed_percent", "memory use as a percentage of the limit. The server warns from 80, and is full from memory.fullAt",
		func(s *Sample) any { return s.Host.MemoryUsedPercent }),
	gauge("goroutines", "goroutines", func(s *Sample) any { return s.Host.Goroutines }),
	gauge("data_dir_size", "bytes in dataDir", func(s *Sample) any { return s.Host.DataDirSize }),
	gauge("log_dir_size", "bytes in dataLogDir", func(s *Sample) any { return s.Host.LogDirSize }),
	{Name: "certificate_expiry_seconds", Kind: Gauge,
		Help: "the earliest expiry among the server's own certificates and the trusted CAs in use, as Unix time", read: func(s *Sample, give func(string, any)) {
			if at := s.Host.CertificateExpiry; at > 0 {
				give("", at)
			}
		}},
}
