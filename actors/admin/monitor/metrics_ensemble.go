package monitor

import (
	"slices"

	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/membership"
)

var (
	members = []string{Leader, Follower, Observer}
	leading = []string{Leader}
)

var ensembleMetrics = []Metric{
	gauge("has_quorum", "1 if this server has a leader that a majority follows, or serves alone, otherwise 0. If all servers say 0, the ensemble has no majority", func(s *Sample) any {
		return number(s.HasQuorum())
	}),
	gauge("split_brain", "1 while this server knows of another ensemble with its history or its addresses and different data, on both sides, otherwise 0", func(s *Sample) any {
		return number(slices.ContainsFunc(append(s.Metrics.PeerWarnings.All(), s.Metrics.UnavailableReason()), isSplitBrain))
	}),
	gauge("fenced", "1 if this server has lost a split brain, and serves no clients until an operator intervenes, otherwise 0", func(s *Sample) any {
		return number(isSplitBrain(s.Metrics.UnavailableReason()))
	}),
	in(members, "quorum_size", "servers that have a vote", func(s *Sample) any { return len(s.ActiveConfig().Voters()) }),
	in([]string{Observer}, "observer_master_id", "id of the server from which this observer gets its data", func(s *Sample) any { return s.Metrics.Ensemble.Leader.Load() }),
	in(leading, "learners", "servers connected to this leader", func(s *Sample) any { return s.Metrics.Ensemble.Learners.Load() }),
	in(leading, "followers", "followers connected to this leader, as ClickHouse Keeper counts them", func(s *Sample) any { return s.Metrics.Ensemble.Learners.Load() }),
	in(leading, "synced_followers", "followers with a vote that are up to date", func(s *Sample) any { return s.Metrics.Ensemble.SyncedFollowers.Load() }),
	in(leading, "synced_non_voting_followers", "followers without a vote; there are none", func(*Sample) any { return 0 }),
	{Name: "synced_observers", Kind: Gauge, Help: "observers that are up to date", read: func(s *Sample, give func(string, any)) {
		switch s.Mode {
		case Leader:
			give("", s.Metrics.Ensemble.SyncedObservers.Load())
		case Follower:
			give("", 0)
		}
	}},
	in(leading, "pending_syncs", "sync requests that wait for a quorum", func(s *Sample) any { return s.Metrics.Ensemble.PendingSyncs.Load() }),
	in(leading, "leader_uptime", "how long this server has led, in milliseconds", func(s *Sample) any {
		return s.Now().Sub(s.Metrics.RoleSince()).Milliseconds()
	}),
	in(leading, "last_proposal_size", "bytes of the last write, -1 before the first", proposal(0)),
	in(leading, "min_proposal_size", "bytes of the smallest write, -1 before the first", proposal(1)),
	in(leading, "max_proposal_size", "bytes of the largest write, -1 before the first", proposal(2)),
	{Name: "looking_count", Kind: Counter, Help: "elections that this server has started", read: func(s *Sample, give func(string, any)) {
		n := s.Metrics.Ensemble.Elections.Load()
		if !s.Config.Ensemble() {
			n = 0 // a standalone server has no elections
		}
		give("", n)
	}},
	one(Counter, "proposal_count", "writes that this server has proposed as a leader", func(s *Sample) any { return s.proposals() }),
	one(Counter, "commit_count", "writes that this server has committed as a leader", func(s *Sample) any { return s.proposals() }),
	timed(Summary, "election_time", "how long it takes to find a leader, in milliseconds", election(func(e *metrics.Election) *metrics.Timer { return &e.Time })),
	timed(Summary, "unavailable_time", "how long clients are not served for lack of a leader, in milliseconds",
		election(func(e *metrics.Election) *metrics.Timer { return &e.UnavailableTime })),
	timed(Summary, "leader_unavailable_time", "how long clients are not served for lack of a leader, if this server wins the election, in milliseconds",
		election(func(e *metrics.Election) *metrics.Timer { return &e.LeaderUnavailableTime })),
	timed(QuantileSummary, "quorum_ack_latency", "how long a write takes on a leader, from its zxid until a quorum has it, in milliseconds",
		func(r *metrics.Registry) *metrics.Timer { return &r.CommitLatency }),
	timed(QuantileSummary, "propagation_latency", "how long a write takes on a leader, from its zxid until its own tree has it, in milliseconds",
		func(r *metrics.Registry) *metrics.Timer { return &r.CommitLatency }),
	counter("snap_count", "snapshots that this server has sent to learners as the leader", func(r *metrics.Registry) int64 { return r.Ensemble.SnapshotsSent.Load() }),
	counter("learner_proposal_received_count", "writes that other leaders have sent", func(r *metrics.Registry) int64 {
		return max(r.Disk.BatchSize.Totals().Sum-r.Proposals.Load(), 0)
	}),
	counter("learner_commit_received_count", "writes of other leaders that were committed", func(r *metrics.Registry) int64 {
		return max(r.RecordsApplied.Load()-r.Proposals.Load(), 0)
	}),
	autopilotGauge("voters_away", "voters that can't be reached", func(s membership.Health) int { return s.Unreachable }),
	autopilotGauge("voters_to_spare", "how many more voters may fail", membership.Health.FailureTolerance),
	autopilotGauge("spare_servers", "observers that are up to date, and could vote in place of others", func(s membership.Health) int { return s.Standbys }),
	autopilotGauge("list_held", "1 while automatic membership changes are paused", func(s membership.Health) int { return number(s.Paused) }),
	{Name: "list_changes_count", Kind: Counter, Help: "automatic membership changes that this server has made as the leader", read: func(s *Sample, give func(string, any)) {
		if s.Config.Gather.Enabled() {
			give("", s.Metrics.Ensemble.MembershipChanges.Load())
		}
	}},
	counter("digest_mismatches_count", "trees that were found to differ from the quorum's", func(r *metrics.Registry) int64 { return r.Ensemble.DigestMismatches.Load() }),
}

// autopilotGauge returns a gauge about automatic membership, which only the leader reports.
func autopilotGauge(name, help string, read func(membership.Health) int) Metric {
	return Metric{Name: name, Kind: Gauge, Help: help, read: func(s *Sample, give func(string, any)) {
		if now := s.Metrics.Ensemble.Autopilot.Load(); now != nil && s.Mode == Leader {
			give("", read(*now))
		}
	}}
}

func isSplitBrain(r health.Reason) bool { return r.Code == reason.SplitBrain.Code() }

func number(is bool) int {
	if is {
		return 1
	}
	return 0
}

func election(which func(*metrics.Election) *metrics.Timer) func(*metrics.Registry) *metrics.Timer {
	return func(r *metrics.Registry) *metrics.Timer { return which(&r.Ensemble.Election) }
}

func proposal(which int) func(*Sample) any {
	return func(s *Sample) any {
		last, least, most := s.Metrics.Ensemble.ProposalSize.Stats()
		return []int64{last, least, most}[which]
	}
}

// proposals returns the number of records that this server has proposed to an ensemble. A standalone server proposes none.
func (s *Sample) proposals() int64 {
	if !s.Config.Ensemble() {
		return 0
	}
	return s.Metrics.Proposals.Load()
}
