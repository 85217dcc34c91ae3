package monitor

// unsupportedMetrics are metrics of Apache ZooKeeper that have no meaning here. They exist without values, so that
// dashboards work.
var unsupportedMetrics = placeholders([]unsupportedGroup{
	{"there is no queue of dead watchers", Counter, []string{
		"add_dead_watcher_stall_time", "dead_watchers_cleared", "dead_watchers_queued",
	}},
	{"there is no queue of dead watchers", QuantileSummary, []string{
		"dead_watchers_cleaner_latency",
	}},
	{"there is no chain of request processors", QuantileSummary, []string{
		"close_session_prep_time", "local_write_committed_time_ms", "prep_processor_queue_time_ms", "read_commitproc_time_ms",
		"read_final_proc_time_ms", "server_write_committed_time_ms", "write_commitproc_time_ms",
	}},
	{"there is no chain of request processors", Summary, []string{
		"commit_commit_proc_req_queued", "concurrent_request_processing_in_commit_processor",
		"learner_request_processor_queue_size", "pending_session_queue_size", "prep_process_time", "prep_processor_queue_size",
		"proposal_process_time", "read_commit_proc_issued", "read_commit_proc_req_queued", "reads_after_write_in_session_queue",
		"reads_issued_from_session_queue", "requests_in_session_queue", "session_queues_drained", "sync_processor_queue_size",
		"time_waiting_empty_pool_in_commit_processor_read_ms", "write_batch_time_in_commit_processor",
		"write_commit_proc_issued", "write_commit_proc_req_queued",
	}},
	{"there is no chain of request processors", Counter, []string{
		"outstanding_changes_queued", "outstanding_changes_removed", "prep_processor_request_queued", "request_commit_queued",
		"requests_not_forwarded_to_commit_processor", "skip_learner_request_to_next_processor_count",
	}},
	{"connections and requests are limited, and none is dropped at random", Counter, []string{
		"connection_drop_count", "request_throttle_wait_count", "stale_replies", "stale_requests", "stale_requests_dropped",
		"throttled_ops",
	}},
	{"connections and requests are limited, and none is dropped at random", Summary, []string{
		"connection_token_deficit",
	}},
	{"connections and requests are limited, and none is dropped at random", QuantileSummary, []string{
		"request_throttle_queue_time_ms",
	}},
	{"replies are not cached", Counter, []string{
		"response_packet_cache_hits", "response_packet_cache_misses", "response_packet_get_children_cache_hits",
		"response_packet_get_children_cache_misses",
	}},
	{"observers replicate only from the leader", QuantileSummary, []string{
		"om_commit_process_time_ms", "om_proposal_process_time_ms",
	}},
	{"it is specific to Netty", Summary, []string{
		"netty_queued_buffer_capacity", "socket_closing_time",
	}},
	{"clients without TLS are not counted separately", Gauge, []string{"non_mtls_local_conn_count", "non_mtls_remote_conn_count"}},
	{"requests to the admin server without TLS are not counted", Counter, []string{"insecure_admin_count"}},
	{"a leader steps down when it has no quorum, and never because of a single voter", Counter, []string{"quit_leading_due_to_disloyal_voter"}},
	{"servers that catch up from the log are not measured separately", Counter, []string{"diff_count"}},
	{"servers that catch up from the log are not measured separately", Summary, []string{"follower_sync_time", "observer_sync_time"}},
	{"any number of servers may catch up at the same time", Summary, []string{"inflight_diff_count", "inflight_snap_count"}},
	{reasonPeerTrafficUnmeasured, QuantileSummary, []string{
		"commit_propagation_latency", "proposal_ack_creation_latency", "proposal_latency",
	}},
})

const reasonPeerTrafficUnmeasured = "messages between servers are not measured"

// unsupportedGroup is a group of ZooKeeper metrics that do not apply to Troupe.
type unsupportedGroup struct {
	reason string // why the metrics do not apply to Troupe
	kind   Kind
	names  []string
}

// placeholders defines placeholders for the ZooKeeper metrics that do not apply to Troupe. Their values are always 0 or
// empty.
func placeholders(all []unsupportedGroup) (list []Metric) {
	for _, l := range all {
		for _, name := range l.names {
			m := unlabeledMetric(l.kind, name, "always 0: "+l.reason, func(*Sample) any { return 0 })
			if l.kind == Summary || l.kind == QuantileSummary {
				m = unlabeledMetric(l.kind, name, "always empty: "+l.reason, func(*Sample) any { return SummaryValue{UnitDivisor: 1} })
			}
			list = append(list, m)
		}
	}
	return list
}

// perPeerPlaceholders defines placeholders for ZooKeeper metrics that have one value per peer. Troupe declares them, but exports no
// values.
func perPeerPlaceholders(kind Kind, why string, names ...string) (list []Metric) {
	for _, name := range names {
		list = append(list, Metric{Name: name, Kind: kind, LabelName: "key", Help: "always empty: " + why, read: func(*Sample, func(string, any)) {}})
	}
	return list
}
