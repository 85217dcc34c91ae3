package monitor

import (
	"troupe/actors/data/memory"
	"troupe/actors/data/tree/responder"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// keeperMetrics have the names that ClickHouse Keeper's dashboards use, and are exported only to Prometheus. Keeper's
// log index maps to the zxid, and its Raft term to the epoch.
var keeperMetrics = func() []Metric {
	const async, current, events = "ClickHouseAsyncMetrics_Keeper", "ClickHouseMetrics_Keeper", "ClickHouseProfileEvents_Keeper"
	is := func(name string, mode state.Role) Metric {
		return gauge(async+name, "1 if the server's mode is "+string(mode)+", otherwise 0", func(s *Sample) any { return boolToInt(s.Mode == mode) })
	}
	led := func(name, help string, read func(s *Sample) int64) Metric {
		return gauge(async+name, help+"; 0 on other servers", func(s *Sample) any { return read(s) * int64(boolToInt(s.Mode == state.RoleLeader)) })
	}
	applied := func(d *responder.TreeStats) any { return uint64(d.AppliedZxid) }
	return []Metric{
		gauge(async+"IsLeader", "1 if the server leads or is standalone, otherwise 0", func(s *Sample) any {
			return boolToInt(s.provenMode().Leads())
		}),
		is("IsFollower", state.RoleFollower), is("IsObserver", state.RoleObserver), is("IsStandalone", state.RoleStandalone),
		gauge(async+"IsExceedingMemorySoftLimitHit", "1 if the server's memory is full (memory.fullAt), otherwise 0", func(s *Sample) any {
			soft := s.Config.Keeper.MemorySoftLimit
			return boolToInt(s.Config.MemoryFullAt > 0 && (int(s.Host.MemoryUsedPercent) >= s.Config.MemoryFullAt || soft > 0 && memory.UsedBytes() >= soft))
		}),
		led("Followers", "servers connected to this leader", func(s *Sample) int64 { return s.Metrics.Ensemble.Learners.Load() }),
		led("SyncedFollowers", "followers of this leader that are up to date", func(s *Sample) int64 { return s.State.SyncedFollowers.Load() }),
		treeGauge(async+"PathsWatched", "paths that this server's clients watch", func(d *responder.TreeStats) any { return d.WatchedPaths }),
		treeGauge(async+"SessionWithWatches", "clients of this server that have watches", func(d *responder.TreeStats) any { return d.Watchers }),
		treeGauge(async+"Zxid", "the last zxid applied", applied),
		treeGauge(async+"LastCommittedLogIdx", "the last zxid applied", applied),
		gauge(async+"LastLogIdx", "the last zxid in the transaction log", func(s *Sample) any { return uint64(s.lastLogged()) }),
		gauge(async+"LastLogTerm", "the epoch of the last zxid in the transaction log", func(s *Sample) any { return uint64(s.lastLogged().Epoch()) }),
		counter(events+"SnapshotCreations", "checkpoints written", func(r *metrics.Registry) int64 { return r.Disk.SnapshotTime.Totals().Count }),
		counter(events+"SnapshotCreationsFailed", "checkpoints that could not be written",
			func(r *metrics.Registry) int64 { return r.Checkpoint.Failed.Load() }),
		counter(events+"Commits", "writes applied", func(r *metrics.Registry) int64 { return r.RecordsApplied.Load() }),
		renamed(events+"CommitsFailed", "unrecoverable_error_count"),
		renamed(async+"ZnodeCount", "znode_count"),
		renamed(async+"WatchCount", "watch_count"),
		renamed(async+"EphemeralsCount", "ephemerals_count"),
		renamed(async+"ApproximateDataSize", "approximate_data_size"),
		renamed(async+"OpenFileDescriptorCount", "open_file_descriptor_count"),
		renamed(async+"MaxFileDescriptorCount", "max_file_descriptor_count"),
		renamed(async+"MinLatency", "min_latency"),
		renamed(async+"AvgLatency", "avg_latency"),
		renamed(async+"MaxLatency", "max_latency"),
		renamed(async+"PacketsReceived", "packets_received"),
		renamed(async+"PacketsSent", "packets_sent"),
		renamed(current+"AliveConnections", "num_alive_connections"),
		renamed(current+"OutstandingRequests", "outstanding_requests"),
	}
}()

// renamed returns a copy of an existing metric under another name.
func renamed(name, original string) Metric {
	for _, m := range allMetrics {
		if m.Name == original {
			m.Name = name
			return m
		}
	}
	panic("no such metric: " + original)
}

func (s *Sample) lastLogged() (last wire.Zxid) {
	if server := s.ServerControl(); server != nil {
		_, last = server.Log()
	}
	return last
}
