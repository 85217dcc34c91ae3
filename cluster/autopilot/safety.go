package autopilot

import (
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// setElectorate marks the members that serve clients but could not take part in an election. They are never promoted,
// and are the first to be demoted.
func (v *LeaderView) setElectorate(e health.Electorate) {
	v.unlinked = e.Unlinked
	for i := range v.Members {
		m := &v.Members[i]
		m.Impaired = m.Serving && !e.Healthy[m.ID]
		m.CaughtUp = m.CaughtUp && !m.Impaired
	}
}

// allows reports whether the ensemble can do without the votes that a new membership takes away.
func (v LeaderView) allows(next []membership.Member) bool {
	e := health.Electorate{Healthy: make(map[wire.ServerID]bool), Unlinked: v.unlinked}
	for _, m := range v.Members {
		e.Healthy[m.ID] = m.Serving && !m.Impaired
	}
	return e.AllowsChange(votersOf(v.Members), votersOf(next))
}

func votersOf(members []membership.Member) (c quorum.Config) {
	for _, m := range members {
		if m.IsVoter() {
			c.Voters = append(c.Voters, m.ID)
		}
	}
	return c
}
