package monitor

import (
	"maps"
	"slices"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

var treeMetrics = append(operationMetrics(), []Metric{
	treeGauge("znode_count", "znodes, the root counted twice, as by Apache ZooKeeper", func(d *responder.TreeStats) any { return NodeCount(d) }),
	treeGauge("ephemerals_count", "ephemeral znodes", func(d *responder.TreeStats) any { return d.Ephemerals }),
	treeGauge("approximate_data_size", "bytes of all paths and data", func(d *responder.TreeStats) any { return d.DataSize }),
	treeGauge("watch_count", "watches of this server's clients", func(d *responder.TreeStats) any { return d.AllWatches }),
	treeGauge("sequence_counters_near_limit", "znodes whose sequence counter has reached 80 % of its range, or has wrapped; the log names them",
		func(d *responder.TreeStats) any { return d.HighSequenceCounters }),
	treeGauge("znodes_near_maxbuffer", "znodes whose value or child list has reached 80 % of jute.maxbuffer; troupe top lists them",
		func(d *responder.TreeStats) any { return d.ZnodesNearMaxBuffer }),
	treeGauge("largest_znode_maxbuffer_percent", "the largest value or child list, in percent of jute.maxbuffer; 0 below 50 %",
		func(d *responder.TreeStats) any {
			if len(d.LargeZnodes) == 0 {
				return 0
			}
			return d.LargeZnodes[0].Percent
		}),
	durationSummary(Summary, "commit_process_time", "time to apply a batch of transactions, in milliseconds", evaluation),
	durationSummary(QuantileSummary, "write_final_proc_time_ms", "time to apply a batch of transactions, in milliseconds", evaluation),
	watchesFiredMetric("node_created_watch_count", "watches fired by the creation of a znode", wire.EventNodeCreated),
	watchesFiredMetric("node_deleted_watch_count", "watches fired by the deletion of a znode", wire.EventNodeDeleted),
	watchesFiredMetric("node_changed_watch_count", "watches fired by a change of data", wire.EventNodeDataChanged),
	watchesFiredMetric("node_children_watch_count", "watches fired by a change of children", wire.EventNodeChildrenChanged),
	{Name: "watch_bytes", Kind: Counter, Help: "bytes of watch events", read: func(s *Sample, give func(string, any)) {
		if s.Tree != nil {
			give("", s.Tree.WatchBytes)
		}
	}},
	quotaGauge("quota_count_limit_per_namespace", "the znode count quota of a namespace, -1 for no limit", func(q znode.Quota) int64 { return q.CountLimit }),
	quotaGauge("quota_bytes_limit_per_namespace", "the byte quota of a namespace, -1 for no limit", func(q znode.Quota) int64 { return q.BytesLimit }),
	quotaGauge("quota_count_usage_per_namespace", "znodes that count toward the quota of a namespace", func(q znode.Quota) int64 { return q.Count }),
	quotaGauge("quota_bytes_usage_per_namespace", "bytes that count toward the quota of a namespace", func(q znode.Quota) int64 { return q.Bytes }),
	byNamespace(Counter, "quota_exceeded_error_per_namespace", "writes on this server that exceeded a quota, by namespace",
		func(d *responder.TreeStats, give func(string, any)) {
			for _, namespace := range slices.Sorted(maps.Keys(d.Quotas)) {
				if refused := d.Quotas[namespace].RefusedWrites; refused > 0 {
					give(namespace, refused)
				}
			}
		}),
	byNamespace(Summary, "read_per_namespace", "bytes of paths and data that were read in a namespace",
		perNamespaceSizes(func(d *responder.TreeStats) map[string]responder.SizeStats { return d.Reads })),
	byNamespace(Summary, "write_per_namespace", "bytes of paths and data that were written in a namespace",
		perNamespaceSizes(func(d *responder.TreeStats) map[string]responder.SizeStats { return d.Writes })),
}...)

// watchesFiredMetric returns a metric for the number of watches that each event of one type has fired.
func watchesFiredMetric(name, help string, event wire.EventType) Metric {
	return Metric{Name: name, Kind: Summary, Help: help, read: func(s *Sample, give func(string, any)) {
		if s.Tree != nil {
			give("", summedVolume(s.Tree.FiredWatches[event]))
		}
	}}
}

func summedVolume(v responder.SizeStats) SummaryValue {
	return SummaryValue{Count: v.Count, Sum: v.Sum, Min: v.Min, Max: v.Max, UnitDivisor: 1}
}

func byNamespace(kind Kind, name, help string, read func(d *responder.TreeStats, give func(string, any))) Metric {
	return Metric{Name: name, Kind: kind, Help: help, LabelName: "key", read: func(s *Sample, give func(string, any)) {
		if s.Tree != nil {
			read(s.Tree, give)
		}
	}}
}

func perNamespaceSizes(of func(*responder.TreeStats) map[string]responder.SizeStats) func(*responder.TreeStats, func(string, any)) {
	return func(d *responder.TreeStats, give func(string, any)) {
		for _, name := range slices.Sorted(maps.Keys(of(d))) {
			give(name, summedVolume(of(d)[name]))
		}
	}
}

func quotaGauge(name, help string, read func(znode.Quota) int64) Metric {
	return byNamespace(Gauge, name, help, func(d *responder.TreeStats, give func(string, any)) {
		for _, namespace := range slices.Sorted(maps.Keys(d.Quotas)) {
			give(namespace, read(d.Quotas[namespace]))
		}
	})
}

func evaluation(r *metrics.Registry) *metrics.Timer { return &r.ApplyTime.Writes }
