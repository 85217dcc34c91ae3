package monitor

import (
	"strconv"
	"time"

	"troupe/actors/state"
	"troupe/wire/peermsg"
)

// learnerMetrics report each follower's and observer's lag, on the leader.
var learnerMetrics = []Metric{
	learnerGauge("learner_missing_records", "on the leader: a learner's replication lag in transactions, -1 if it spans several epochs",
		func(s peermsg.LearnerProgress) any { return s.MissingRecords }),
	learnerGauge("learner_behind_ms", "on the leader: a learner's replication lag in milliseconds",
		func(s peermsg.LearnerProgress) any { return time.Duration(s.LagNanos).Milliseconds() }),
	learnerGauge("learner_serving", "on the leader: 1 for a server that may serve clients, otherwise 0",
		func(s peermsg.LearnerProgress) any { return boolToInt(s.Serving) }),
}

func learnerGauge(name, help string, read func(peermsg.LearnerProgress) any) Metric {
	return Metric{Name: name, Kind: Gauge, Help: help, LabelName: "server", read: func(s *Sample, give func(string, any)) {
		if s.Mode != state.RoleLeader {
			return
		}
		all, _ := s.State.LearnerReports.Load()
		for _, one := range all {
			give(strconv.FormatInt(int64(one.Server), 10), read(one))
		}
	}}
}
