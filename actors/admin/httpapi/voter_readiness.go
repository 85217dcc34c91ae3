package httpapi

import (
	"errors"
	"net/http"

	"troupe/cluster/health"
	"troupe/cluster/membership"
)

var errPromotionPending = errors.New("this server is an observer, and is about to be promoted to voter")

// serveVotingReadiness serves /readyz?voting, which is like /readyz but also fails while this server awaits promotion
// to voter. A PodDisruptionBudget counts ready pods, so a pod that is ready before it votes would let Kubernetes evict
// a voter that the quorum still needs.
func (s *probeService) serveVotingReadiness(w http.ResponseWriter, _ *http.Request) {
	vote := healthCheck{description: "vote"}
	if s.o.Info.State.Membership.Load().AutopilotIsActive() && promotionPending(s.o.Info.Health(), s.o.Info.Config.Gather.Size) {
		vote.err = errPromotionPending
	}
	writeHealthChecks(w, "ready", append(s.readiness(), vote)...)
}

// promotionPending reports whether the autopilot is about to promote this server: it is not a voter yet, and the
// ensemble has too few voters for its size. Unreachable observers count towards that size only up to expectedSize,
// since they may be joining, or may be left over from a scale-down.
func promotionPending(r health.Report, expectedSize int) bool {
	candidates := 0
	for _, m := range r.Members {
		if m.Voter || m.State != health.Down {
			candidates++
		}
	}
	candidates = max(candidates, min(expectedSize, len(r.Members)))
	self, member := r.Member(r.ReportedBy)
	return !member || !self.Voter && r.Voters < membership.TargetVoterCount(candidates)
}
