package target

import (
	"context"
	"errors"
	"fmt"

	"troupe/actors/admin/monitor"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/remote"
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
		for _, m := range r.Members {
			others.RevealAddress(m.ID, m.Host, m.ClientAddress)
		}
		return self, others, nil
	}
	if t.Config != nil {
		switch others, failed := t.healthOfOthers(ctx); {
		case failed == nil && (err != nil || others.LeaderID != wire.Nobody):
			return self, others, nil
		case err != nil && errors.Is(failed, errOthersRefuseHealth):
			err = fmt.Errorf("%w; %v", err, failed)
		}
	}
	if t.Config == nil && r.HidesAddresses() {
		r.Warnings = append(r.Warnings, "the members that --server does not name were not asked, because the servers require authentication "+
			"and hide their addresses: they may have a quorum, so name all members")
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
	if errors.Is(err, remote.ErrHealthUnsupported) {
		r, err = t.healthFromAdminPorts(ctx)
	}
	if err == nil && (r.Standalone || !t.Config.List().Lists(r.ReportedBy)) {
		return health.Report{}, errors.New("the server that answers is not a member")
	}
	for _, s := range t.Config.Servers {
		r.RevealAddress(s.ID, s.Host, monitor.ClientAddress(t.Config, s))
	}
	return r, err
}

var errOthersRefuseHealth = errors.New("other members are running, but their admin servers are out of reach, " +
	"and they do not answer the four-letter word hlth: run the command with the zoo.cfg of a running member")

// healthFromAdminPorts asks the other members at the admin port that the zoo.cfg gives its own server. A whitelist that was
// written for ZooKeeper lacks hlth, so their client ports cannot tell where their admin servers are.
func (t *Target) healthFromAdminPorts(ctx context.Context) (health.Report, error) {
	var others []health.Member
	for _, cfg := range memberConfigs(t.Config)[1:] {
		others = append(others, health.Member{ID: cfg.MyID, Host: cfg.Admin.Address, AdminURL: cfg.AdminURLSetting().Value})
	}
	admins := t.DirectAdmins(ctx, others)
	ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
	defer cancel()
	best, err := health.Report{LeaderID: wire.Nobody}, errOthersRefuseHealth
	for _, admin := range admins {
		if r, failed := admin.Health(ctx); failed == nil && (best.LeaderID == wire.Nobody || r.LeaderID == r.ReportedBy) {
			best, err = r, nil
		}
		admin.Close()
	}
	return best, err
}
