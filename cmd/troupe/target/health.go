package target

import (
	"context"
	"errors"

	"troupe/cluster/health"
	"troupe/cmd/troupe/remote"
	"troupe/wire"
)

// Health returns the ensemble's health and the target server's id, which is wire.Nobody if unknown. If the target has
// no leader, the other members are asked too, because the target may be partitioned from a healthy ensemble.
func (t *Target) Health(ctx context.Context) (self wire.ServerID, r health.Report, err error) {
	self = wire.Nobody
	if t.Config != nil && t.Config.MyID != 0 {
		self = t.Config.MyID
	}
	r, err = t.OwnHealth(ctx)
	if err == nil && len(t.Servers) <= 1 {
		self = r.ReportedBy
	}
	if err == nil && (r.LeaderID != wire.Nobody || r.Standalone) {
		return self, r, nil
	}
	var addrs []string
	for _, m := range r.Members {
		if m.ClientAddress != "" && m.ID != r.ReportedBy && !t.AvoidsPlaintextPorts() {
			addrs = append(addrs, m.ClientAddress)
		}
	}
	if others, failed := remote.FetchHealth(ctx, t.ProbeTLS(), addrs); failed == nil && others.LeaderID != wire.Nobody {
		return self, others, nil
	}
	if t.Config != nil {
		if others, failed := t.healthOfOthers(ctx); failed == nil && (err != nil || others.LeaderID != wire.Nobody) {
			return self, others, nil
		}
	}
	return self, r, err
}

// OwnHealth fetches the health report from the target server only, without asking other members.
func (t *Target) OwnHealth(ctx context.Context) (health.Report, error) {
	if t.server != "" && t.socketConfig == nil {
		return remote.FetchHealth(ctx, t.ID.TLS, t.Servers)
	}
	ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
	defer cancel()
	admin, err := t.OwnAdmin(ctx)
	if err != nil {
		return health.Report{}, err
	}
	defer admin.Close()
	return admin.Health(ctx)
}

// healthOfOthers asks the other members of the zoo.cfg. Their client ports may be assumed, so the answer counts only if it
// comes from a server that the zoo.cfg lists.
func (t *Target) healthOfOthers(ctx context.Context) (health.Report, error) {
	if t.Config.Gather.Enabled() && t.File.Path != "" { // a self-managed membership on disk may have changed
		if now, err := t.File.LoadFullOrPartial(); err == nil {
			t.Config = now
		}
	}
	r, err := remote.FetchHealth(ctx, t.ProbeTLS(), t.memberAddresses()[1:])
	if err == nil && (r.Standalone || !t.Config.List().Lists(r.ReportedBy)) {
		return health.Report{}, errors.New("the server that answers is not a member")
	}
	return r, err
}
