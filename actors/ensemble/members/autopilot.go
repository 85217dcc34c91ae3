package members

import (
	"cmp"
	"time"

	"troupe/actors/internal/ensemble/leader"
	"troupe/cluster/autopilot"
	"troupe/cluster/membership"
)

const (
	// stabilizationTicks is how many ticks a new server must stay up to date before it is promoted to voter.
	stabilizationTicks = 5
	// requestBatchWindow is how long membership requests are collected into one reconfiguration.
	requestBatchWindow = time.Second
)

// AutopilotOptions returns the options of the leader's autopilot, or nil unless the ensemble is self-managed.
func (e *Ensemble) AutopilotOptions() *leader.AutopilotOptions {
	cfg := e.o.Config
	counters := &e.o.Metrics.Ensemble
	if !cfg.Gather.Enabled() {
		return nil
	}
	return &leader.AutopilotOptions{
		Self: cfg.MyID, StabilizationTime: stabilizationTicks * cfg.TickTime, BatchWindow: requestBatchWindow, ReplaceAfter: cfg.Gather.ReplaceAfter,
		Membership: e.active.Load,
		CompleteLeaderView: func(v *autopilot.LeaderView) {
			v.AddressChanges = e.published.Load().addressChanges
			v.BlockedReason = cmp.Or(v.BlockedReason, e.conversionBlocker())
			v.MembershipNotLogged = e.restored.point.ID != "" && e.active.Load().Version == 0
		},
		OnChange: func() { counters.MembershipChanges.Add(1) },
		OnHealth: func(s membership.Health) { counters.Autopilot.Store(&s) },
	}
}
