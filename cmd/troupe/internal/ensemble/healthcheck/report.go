package healthcheck

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"

	"troupe/actors"
	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/members"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/peermsg"
)

// Report is like Target.Health, but also works during a live migration, and with servers that do not answer hlth.
func Report(ctx context.Context, t *target.Target) (self wire.ServerID, r health.Report, err error) {
	self, r, err = t.Health(ctx)
	if err == nil && (r.LeaderID != wire.Nobody || r.Standalone) {
		return self, r, nil
	}
	if err == nil && r.FollowsZooKeeper && t.Config != nil {
		askMigratingMembers(ctx, &t.File, &r)
	}
	if listed, ok := healthByList(ctx, t, err); ok && (err != nil || listed.LeaderID != wire.Nobody) {
		return self, listed, nil
	}
	return self, r, err
}

// healthByList builds a health report by probing every member listed in zoo.cfg or, with --server, in /zookeeper/config. It
// is the fallback for OwnHealth, which has failed with ownHealthErr.
func healthByList(ctx context.Context, t *target.Target, ownHealthErr error) (r health.Report, ok bool) {
	var e *members.Ensemble
	switch {
	case t.Config != nil:
		e = members.FromMembership(listWithClientPorts(t.Config), client.Options{TLS: t.ProbeTLS()})
	case errors.Is(ownHealthErr, remote.ErrHealthUnsupported):
		dial, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
		defer cancel()
		o, auth := t.ID.ClientOptions()
		o.Servers = t.Servers
		var err error
		e, err = members.Open(dial, o, auth)
		if err != nil {
			return r, false
		}
		_ = e.Close(dial) // only the membership was needed; an unclosed session expires
	default:
		return r, false
	}
	states := e.ServerStates(ctx)
	if !slices.ContainsFunc(states, func(s members.ServerState) bool { return s.Err == nil }) {
		return r, false
	}
	return e.Health(ctx, states), true
}

// listWithClientPorts returns the members of a configuration, each with its client address if that is known.
func listWithClientPorts(cfg *config.Config) membership.Membership {
	list := cfg.List()
	list.Servers = slices.Clone(list.Servers)
	if !cfg.Ensemble() {
		host, port := daemon.ClientAddress(cfg)
		self := membership.Server{ID: max(cfg.MyID, 1), Role: membership.Participant, ClientAddress: host, ClientPort: port}
		self.Host = host
		return membership.Membership{Servers: []membership.Server{self}}
	}
	for i := range list.Servers {
		s := &list.Servers[i]
		if host, port, err := net.SplitHostPort(monitor.ClientAddress(cfg, *s)); err == nil {
			s.ClientAddress = host
			s.ClientPort, _ = strconv.Atoi(port) // cannot fail: the port was formatted from a number
		}
	}
	return list
}

// askMigratingMembers completes the health report of a server that follows an Apache ZooKeeper ensemble by asking the
// other members at their quorum ports. They stay unknown if this user cannot read the server's quorum credentials.
func askMigratingMembers(ctx context.Context, file *target.ConfigFile, r *health.Report) {
	cfg, _, err := file.Load()
	if err != nil || len(cfg.Follow) == 0 || cfg.MyID != r.ReportedBy {
		return
	}
	client, err := actors.NewPeerClient(cfg)
	if err != nil {
		return
	}
	defer client.Resolver().Close()
	for _, p := range apache.AskPeers(ctx, client, cfg) {
		switch {
		case errors.Is(p.Err, apache.ErrNoProgress):
		case p.Phase == peermsg.MigrationFollowing:
			r.SetMigrationState(p.Line.ID, health.Serving)
		default:
			r.SetMigrationState(p.Line.ID, health.Down)
		}
	}
}
