package main

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/security/tlsserver"
	"troupe/actors/sys/background"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/members"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/selection"
	"troupe/wire"
	"troupe/wire/client"
)

const targetHelp = `Select a server in one of three ways:

  zoo.cfg           on the server's machine; no password needed as the server's user or root
  --server HOSTS    by client port, as in zoo1:2181,zoo2:2181
  --admin URL       by admin server, as in https://zoo1:8080

Without these, the command uses $TROUPE_SERVER, $TROUPE_CONFIG, or the server in
./troupe-data, at 127.0.0.1:2181, or of /etc/troupe/zoo.cfg, in that order.`

// probeTimeout is how long one server may take to report the ensemble's health.
const probeTimeout = 3 * time.Second

// target is the server that an operator's command talks to, and through which it finds the other members.
type target struct {
	file             configFlag
	server, adminURL string
	connection       remote.Flags

	// The open method sets the following fields.
	id      *remote.Identity
	cfg     *config.Config // nil with --server or --admin
	servers []string       // the addresses from --server
	// socketConfig locates the local socket of a default server that was found by its client port; otherwise nil.
	socketConfig *config.Config
	// isFromServerVariable is set if $TROUPE_SERVER has selected servers of which none is known to be this machine's.
	isFromServerVariable bool
}

func (t *target) bind(cmd *cobra.Command) {
	t.file.bind(cmd)
	cmd.Flags().StringVarP(&t.server, "server", "s", "", "client addresses of servers, as in host1:2181,host2:2181")
	cmd.Flags().StringVar(&t.adminURL, "admin", "", "the address of a server's admin server, as in https://host1:8080")
	t.connection.Bind(cmd)
}

// open checks the flags, and reads the files that they name.
func (t *target) open(cmd *cobra.Command) (err error) {
	if t.file.isDefault {
		t.file.path = ""
	}
	switch {
	case t.server != "" && t.adminURL != "", (t.server != "" || t.adminURL != "") && t.file.path != "":
		return output.Usagef("select the server in only one way: with a zoo.cfg, --server or --admin")
	case t.server != "":
		t.servers, _, err = client.ParseServers(t.server)
		if err != nil {
			return output.WithCode(output.Usage, err)
		}
	case t.file.path != "":
		t.cfg, err = t.file.loadFullOrPartial()
		if err != nil {
			return err
		}
	}
	t.id, err = t.connection.Resolve(cmd.ErrOrStderr())
	switch {
	case err != nil:
	case t.adminURL != "":
		_, err = t.id.AdminClientAt(t.adminURL)
	case t.server == "" && t.cfg == nil:
		err = t.findDefault(cmd.Context())
	}
	return err
}

// loadFullOrPartial reads the whole configuration if this user can, and otherwise what is needed to find the server. The
// paths and ports are those of the running server.
func (c *configFlag) loadFullOrPartial() (*config.Config, error) {
	var full *config.Config
	load := background.NewTask(func() {
		if cfg, _, err := c.load(); err == nil {
			full = cfg
		}
	})
	if load.Run(fullLoadTimeout) && full != nil {
		return daemon.InUse(full), nil
	}
	return c.loadInUse()
}

// fullLoadTimeout keeps credentials on a hung mount from blocking a command that only needs the admin socket.
const fullLoadTimeout = 10 * time.Second

// admin returns a client for the target's admin API. With --server, it asks all listed servers for their health, and
// uses the best informed one, preferably the leader.
func (t *target) admin(ctx context.Context) (*remote.AdminClient, error) {
	switch {
	case t.cfg != nil:
		return t.id.LocalAdminClient(ctx, t.cfg)
	case t.socketConfig != nil:
		return t.id.LocalAdminClient(ctx, t.socketConfig)
	case t.adminURL != "":
		return t.id.AdminClientAt(t.adminURL)
	}
	r, err := members.FetchHealth(ctx, t.id.TLS, t.servers)
	if err != nil {
		return nil, err
	}
	m, _ := r.Member(r.ReportedBy)
	if r.Standalone { // a standalone server does not know the address at which clients reach it
		m.Host, _, _ = net.SplitHostPort(t.servers[0])
	}
	return t.adminOf(m)
}

// adminOf returns the admin API of a member.
func (t *target) adminOf(m health.Member) (*remote.AdminClient, error) {
	u, err := url.Parse(m.AdminURL)
	if err != nil || u.Port() == "" || membership.IsLoopback(u.Hostname()) && !t.runsHere(m) {
		return nil, output.Errorf(output.Unreachable,
			"the admin server of server %d is disabled, or listens on loopback only: run the command on any member's machine, for example through ssh", m.ID)
	}
	if u.Hostname() == "" {
		u.Host = net.JoinHostPort(m.Host, u.Port())
	}
	if t.cfg != nil {
		u.Path = t.cfg.Admin.CommandURL
	}
	return t.id.AdminClientAt(u.String())
}

// runsHere reports whether a member runs on this machine, so that its loopback admin port can be dialed.
func (t *target) runsHere(m health.Member) bool {
	if membership.IsLoopback(m.Host) {
		return t.isLocal()
	}
	return selection.IsThisMachine(context.Background(), m.Host)
}

// isLocal reports whether the target runs on this machine, so that loopback addresses it reports can be dialed.
func (t *target) isLocal() bool {
	if t.adminURL != "" {
		u, err := url.Parse(t.adminURL)
		if err != nil || u.Host == "" {
			u = &url.URL{Host: t.adminURL}
		}
		return membership.IsLoopback(u.Hostname())
	}
	return !slices.ContainsFunc(t.servers, func(addr string) bool {
		host, _, _ := net.SplitHostPort(addr) // cannot fail: ParseServers has added a port to each address
		return !membership.IsLoopback(host)
	})
}

// health returns the ensemble's health and the target server's id, which is wire.Nobody if unknown. If the target has
// no leader, the other members are asked too, because the target may be partitioned from a healthy ensemble.
func (t *target) health(ctx context.Context) (self wire.ServerID, r health.Report, err error) {
	self = wire.Nobody
	if t.cfg != nil && t.cfg.MyID != 0 {
		self = t.cfg.MyID
	}
	r, err = t.ownHealth(ctx)
	if err == nil && len(t.servers) <= 1 {
		self = r.ReportedBy
	}
	if err == nil && (r.LeaderID != wire.Nobody || r.Standalone) {
		return self, r, nil
	}
	if err == nil && r.FollowsZooKeeper && t.cfg != nil {
		askMigratingMembers(ctx, &t.file, &r)
	}
	var addrs []string
	for _, m := range r.Members {
		if m.ClientAddress != "" && m.ID != r.ReportedBy {
			addrs = append(addrs, m.ClientAddress)
		}
	}
	if others, failed := members.FetchHealth(ctx, t.peerTLS(), addrs); failed == nil && others.LeaderID != wire.Nobody {
		return self, others, nil
	}
	if listed, ok := t.healthByList(ctx, err); ok && (err != nil || listed.LeaderID != wire.Nobody) {
		return self, listed, nil
	}
	return self, r, err
}

// ownHealth fetches the health report from the target server only, without asking other members.
func (t *target) ownHealth(ctx context.Context) (health.Report, error) {
	if t.server != "" && t.socketConfig == nil {
		return members.FetchHealth(ctx, t.id.TLS, t.servers)
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	admin, err := t.admin(ctx)
	if err != nil {
		return health.Report{}, err
	}
	defer admin.Close()
	return admin.Health(ctx)
}

// healthByList builds a health report by probing every member listed in zoo.cfg or, with --server, in
// /zookeeper/config. It is the fallback for ownHealth, whose error is passed as the last argument.
func (t *target) healthByList(ctx context.Context, why error) (r health.Report, ok bool) {
	var e *members.Ensemble
	switch {
	case t.cfg != nil:
		if t.cfg.Gather.Enabled() && t.file.path != "" { // reload: a self-managed membership on disk may have changed
			if now, err := t.file.loadFullOrPartial(); err == nil {
				t.cfg = now
			}
		}
		e = members.FromMembership(listWithClientPorts(t.cfg), client.Options{TLS: t.peerTLS()})
	case errors.Is(why, members.ErrHealthUnsupported):
		dial, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		o, auth := t.id.ClientOptions()
		o.Servers = t.servers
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

// peerTLS returns the TLS settings for the client ports of other members: the user's, or else the server's own stores.
func (t *target) peerTLS() func(host string) *tls.Config {
	if t.id.TLS != nil || t.cfg == nil || !t.cfg.Secure.Only {
		return t.id.TLS
	}
	return func(host string) *tls.Config {
		if settings, err := tlsserver.PeerClientConfig(t.cfg.Secure.Stores(), host); err == nil {
			return settings
		}
		return &tls.Config{ServerName: host} // without keys, the handshake fails with an explanatory error
	}
}

// pollInterval is the polling interval of commands that wait for a condition.
const pollInterval = 200 * time.Millisecond
