package load

import "fmt"

// MinFractionOfNoOpThroughput is the fraction of the no-op baseline's throughput at which a workload counts as meeting its goal,
// whatever its ratio to Apache ZooKeeper. Where the machine is the bottleneck, no server can be several times faster
// than Apache's.
const MinFractionOfNoOpThroughput = 0.6

// throughputGoals holds the throughput goals as multiples of Apache ZooKeeper's throughput: the first number for a standalone
// server, the second for three servers. They apply to creates of 100 bytes, and to other operations of 1 KiB.
var throughputGoals = map[Workload]map[Concurrency][2]float64{
	Get:    {{1, 1}: {2, 2}, {10, 40}: {6, 6}},
	Mixed:  {{10, 40}: {6, 5}},
	Set:    {{1, 1}: {1.5, 2}, {50, 1}: {2, 3}, {10, 40}: {3, 4}},
	Create: {{10, 40}: {3, 4}},
}

const (
	largeEnsembleGoal = 2.0 // throughput goal, as a multiple of Apache's, on more than three servers
	defaultGoal       = 1.0 // throughput goal, as a multiple of Apache's, for workloads without a goal of their own
)

func (r *WorkloadResults) aim(servers int) float64 {
	aim, known := throughputGoals[r.Workload][r.Concurrency]
	switch {
	case servers > 3:
		return largeEnsembleGoal
	case !known:
		return defaultGoal
	case servers == 1:
		return aim[0]
	}
	return aim[1]
}

// GoalVerdict says whether the row has met its throughput target for this number of servers; "" if neither Apache nor
// the baseline was measured.
func (r *WorkloadResults) GoalVerdict(servers int) string {
	ratio, share, aim := r.ThroughputRatio(Troupe, Apache), r.ThroughputRatio(Troupe, NoOpBaseline), r.aim(servers)
	switch {
	case ratio == 0 && share == 0:
		return ""
	case ratio >= aim:
		return fmt.Sprintf("%g times Apache's", aim)
	case share >= MinFractionOfNoOpThroughput:
		return fmt.Sprintf("%.0f %% of the ceiling", MinFractionOfNoOpThroughput*100)
	}
	return fmt.Sprintf("no, wants %g times Apache's", aim)
}
