package monitor

import (
	"slices"

	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire/peermsg"
)

var (
	members     = []state.Role{state.RoleLeader, state.RoleFollower, state.RoleObserver}
	leaderModes = []state.Role{state.RoleLeader}
)

var ensembleMetrics = []Metric{
	gauge("has_quorum",
		"1 if this server is standalone or has a leader with a quorum, otherwise 0. If all servers report 0, the ensemble has no quorum", func(s *Sample) any {
			return boolToInt(s.HasQuorum())
		}),
	gauge("split_brain",
		"1 on both sides of a split brain: another ensemble with this one's history or addresses has different data. Otherwise 0", func(s *Sample) any {
			return boolToInt(slices.ContainsFunc(append(s.State.Warnings.All(), s.State.UnavailableReason()), isSplitBrain))
		}),
	gauge("lost_writes_unacknowledged", "reports that the ensemble has or may have lost committed writes, until 'troupe ensemble acknowledge' clears them",
		func(s *Sample) any {
			copies := slices.DeleteFunc(health.CopiesToWarnOf(s.State.KeptCopies()), func(c peermsg.KeptCopy) bool { return !health.MayHoldLostWrites(c) })
			return len(node.Unacknowledged(s.State.LostWrites())) + len(copies)
		}),
	gauge("fenced", "1 if this server is fenced, because it has yielded to another ensemble or to another process with its id, otherwise 0",
		func(s *Sample) any {
			why := s.State.UnavailableReason()
			return boolToInt(isSplitBrain(why) || why.Code == reason.DuplicateID.Code())
		}),
	gaugeInModes(members, "quorum_size", "number of voters", func(s *Sample) any { return len(s.ActiveConfig().Voters()) }),
	gaugeInModes([]state.Role{state.RoleObserver}, "observer_master_id", "id of the server from which this observer gets its data",
		func(s *Sample) any { return s.State.Leader.Load() }),
	gaugeInModes(leaderModes, "learners", "servers connected to this leader", func(s *Sample) any { return s.Metrics.Ensemble.Learners.Load() }),
	gaugeInModes(leaderModes, "followers", "followers connected to this leader, as ClickHouse Keeper counts them",
		func(s *Sample) any { return s.Metrics.Ensemble.Learners.Load() }),
	gaugeInModes(leaderModes, "synced_followers", "voting followers that are in sync with this leader",
		func(s *Sample) any { return s.State.SyncedFollowers.Load() }),
	gaugeInModes(leaderModes, "synced_non_voting_followers", "non-voting followers; always 0", func(*Sample) any { return 0 }),
	{Name: "synced_observers", Kind: Gauge, Help: "observers that are in sync with this leader", read: func(s *Sample, give func(string, any)) {
		switch s.Mode {
		case state.RoleLeader:
			give("", s.Metrics.Ensemble.SyncedObservers.Load())
		case state.RoleFollower:
			give("", 0)
		}
	}},
	gaugeInModes(leaderModes, "pending_syncs", "sync requests that wait for a quorum", func(s *Sample) any { return s.Metrics.Ensemble.PendingSyncs.Load() }),
	gaugeInModes(leaderModes, "leader_uptime", "time since this server became the leader, in milliseconds", func(s *Sample) any {
		return s.Now().Sub(s.State.RoleSince()).Milliseconds()
	}),
	gaugeInModes(leaderModes, "last_proposal_size", "size of the last proposal in bytes, -1 before the first", proposalSizeStat(0)),
	gaugeInModes(leaderModes, "min_proposal_size", "size of the smallest proposal in bytes, -1 before the first", proposalSizeStat(1)),
	gaugeInModes(leaderModes, "max_proposal_size", "size of the largest proposal in bytes, -1 before the first", proposalSizeStat(2)),
	{Name: "looking_count", Kind: Counter, Help: "elections that this server has started", read: func(s *Sample, give func(string, any)) {
		n := s.Metrics.Ensemble.Elections.Load()
		if !s.Config.Ensemble() {
			n = 0 // a standalone server has no elections
		}
		give("", n)
	}},
	unlabeledMetric(Counter, "proposal_count", "writes that this server has proposed as a leader", func(s *Sample) any { return s.proposals() }),
	unlabeledMetric(Counter, "commit_count", "writes that this server has committed as a leader", func(s *Sample) any { return s.proposals() }),
	durationSummary(Summary, "election_time", "duration of a leader election, in milliseconds",
		electionSummary(func(e *metrics.Election) *metrics.Timer { return &e.Time })),
	durationSummary(Summary, "unavailable_time", "time that this server was unavailable for lack of a leader, in milliseconds",
		electionSummary(func(e *metrics.Election) *metrics.Timer { return &e.UnavailableTime })),
	durationSummary(Summary, "leader_unavailable_time", "time that this server was unavailable before it became the leader, in milliseconds",
		electionSummary(func(e *metrics.Election) *metrics.Timer { return &e.LeaderUnavailableTime })),
	durationSummary(QuantileSummary, "quorum_ack_latency", "time on the leader from a proposal until a quorum has acknowledged it, in milliseconds",
		func(r *metrics.Registry) *metrics.Timer { return &r.CommitLatency }),
	durationSummary(QuantileSummary, "propagation_latency", "time on the leader from a proposal until it is applied, in milliseconds",
		func(r *metrics.Registry) *metrics.Timer { return &r.CommitLatency }),
	counter("snap_count", "snapshots that this server has sent to learners as the leader",
		func(r *metrics.Registry) int64 { return r.Ensemble.SnapshotsSent.Load() }),
	counter("learner_proposal_received_count", "proposals received from a leader", func(r *metrics.Registry) int64 {
		return max(r.Disk.BatchSize.Totals().Sum-r.Proposals.Load(), 0)
	}),
	counter("learner_commit_received_count", "commits received from a leader", func(r *metrics.Registry) int64 {
		return max(r.RecordsApplied.Load()-r.Proposals.Load(), 0)
	}),
	autopilotGauge("voters_away", "voters that are unreachable", func(s membership.Health) int { return s.Unreachable }),
	{Name: "voters_to_spare", Kind: Gauge, Help: "how many more voters may fail", read: func(s *Sample, give func(string, any)) {
		if s.Metrics.Ensemble.Autopilot.Load() != nil && s.Mode == state.RoleLeader {
			give("", health.Assess(s.healthView()).FailureTolerance)
		}
	}},
	autopilotGauge("spare_servers", "standby servers that are in sync, and can replace a voter", func(s membership.Health) int { return s.Standbys }),
	autopilotGauge("list_held", "1 while automatic membership changes are paused", func(s membership.Health) int { return boolToInt(s.Paused) }),
	{Name: "list_changes_count", Kind: Counter, Help: "automatic membership changes that this server has made as the leader",
		read: func(s *Sample, give func(string, any)) {
			if s.Config.Gather.Enabled() {
				give("", s.Metrics.Ensemble.MembershipChanges.Load())
			}
		}},
	counter("digest_mismatches_count", "digest mismatches between this server's tree and the quorum's",
		func(r *metrics.Registry) int64 { return r.Ensemble.DigestMismatches.Load() }),
}

// autopilotGauge returns a gauge about automatic membership, which only the leader reports.
func autopilotGauge(name, help string, read func(membership.Health) int) Metric {
	return Metric{Name: name, Kind: Gauge, Help: help, read: func(s *Sample, give func(string, any)) {
		if now := s.Metrics.Ensemble.Autopilot.Load(); now != nil && s.Mode == state.RoleLeader {
			give("", read(*now))
		}
	}}
}

func isSplitBrain(r health.Reason) bool { return r.Code == reason.SplitBrain.Code() }

func boolToInt(is bool) int {
	if is {
		return 1
	}
	return 0
}

func electionSummary(which func(*metrics.Election) *metrics.Timer) func(*metrics.Registry) *metrics.Timer {
	return func(r *metrics.Registry) *metrics.Timer { return which(&r.Ensemble.Election) }
}

func proposalSizeStat(which int) func(*Sample) any {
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
