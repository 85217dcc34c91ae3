package health

import "troupe/wire/schema"

// SettleNewClusterVersion corrects the cluster version of a new ensemble. The tree has the version of its last write, so it has
// the first version until a write follows the moment at which all members serve. The leader has then already chosen the
// version of that write, which is the one that matters to an operator.
func (r *Report) SettleNewClusterVersion(hasWrites bool) {
	if r.ClusterVersion != schema.ClusterVersionFirst || r.FollowsZooKeeper {
		return
	}
	next := uint8(schema.MaxClusterVersion)
	if r.ClusterVersionHeld {
		if hasWrites {
			return // the data may be those of the first release
		}
		next = schema.ClusterVersionOfPreviousRelease
	}
	for _, m := range r.Members {
		if m.State != Serving {
			return
		}
		next = min(next, m.MaxClusterVersion)
	}
	r.ClusterVersion = max(r.ClusterVersion, next)
}
