package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// Admin returns a client of the selected server's admin API. For the need Ensemble, it returns that of another member if
// the server of the zoo.cfg does not answer. The caller closes the client.
func (t *Target) Admin(ctx context.Context) (*remote.AdminClient, error) {
	admin, _, err := t.entryAdmin(ctx)
	return admin, err
}

// entryAdmin is Admin, and also reports whether the client may lead to another server than the selected one.
func (t *Target) entryAdmin(ctx context.Context) (admin *remote.AdminClient, mayBeOther bool, err error) {
	if hasOthers := t.need == Ensemble && t.Config != nil && len(t.Config.Servers) > 1; !hasOthers {
		admin, err = t.OwnAdmin(ctx)
		return admin, t.server != "", err
	}
	if admin, err = t.ownAdminWithin(ctx, remote.HealthTimeout); err == nil {
		if answers(ctx, admin) {
			return admin, false, nil
		}
		admin.Close()
	}
	other, failed := t.otherAdmin(ctx)
	if failed == nil {
		return other, true, nil
	}
	if admin, err = t.ownAdminWithin(ctx, AskTimeout); err != nil { // the server may only have been slow
		return nil, false, fmt.Errorf("%w; %v", err, failed)
	}
	return admin, false, nil
}

// ownAdminWithin limits the handshake on the local socket, which a paused server accepts and never completes.
func (t *Target) ownAdminWithin(ctx context.Context, timeout time.Duration) (*remote.AdminClient, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return t.OwnAdmin(ctx)
}

// answers reports whether a server responds.
func answers(ctx context.Context, admin *remote.AdminClient) bool {
	ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
	defer cancel()
	_, _, err := admin.GetUnauthenticated(ctx, "/health")
	return err == nil || output.CodeOf(err) == output.AuthFailed || output.CodeOf(err) == output.NoAuth
}

// otherAdmin returns the admin API of another member of the zoo.cfg's ensemble, the best informed one if possible.
func (t *Target) otherAdmin(ctx context.Context) (*remote.AdminClient, error) {
	r, err := t.healthOfOthers(ctx)
	switch {
	case errors.Is(err, errOthersRefuseHealth):
		return nil, err
	case err != nil:
		return nil, errors.New("no other member answers")
	}
	reporter, _ := r.Member(r.ReportedBy)
	others := slices.DeleteFunc(slices.Clone(r.Members), func(m health.Member) bool {
		return m.ID == reporter.ID || m.ID == t.Config.MyID || m.State == health.Down
	})
	var firstErr error
	for _, m := range append([]health.Member{reporter}, others...) {
		admin, err := t.dialMember(ctx, m)
		if err == nil {
			t.noteFailover(fmt.Sprint("server ", m.ID))
			return admin, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return nil, firstErr
}

// dialMember returns a member's admin API after it has answered as that member, since servers on one machine may have
// been given the same admin port.
func (t *Target) dialMember(ctx context.Context, m health.Member) (*remote.AdminClient, error) {
	ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
	defer cancel()
	admin, err := t.adminOf(m)
	if err == nil {
		admin = t.preferSocket(ctx, admin)
	}
	address := m.ClientAddress
	if t.Config != nil {
		if line, isListed := t.Config.List().Server(m.ID); isListed {
			address = joinedClientAddress(MemberConfig(line, t.Config), t.ID)
		}
	}
	if address != "" && (t.LocalConfig() != nil || len(t.ID.Auth) == 0 && t.ID.TLS == nil) {
		if local := socketConfigAt(ctx, &remote.Identity{TLS: t.ProbeTLS()}, address); local != nil {
			admin, err = t.ID.LocalAdminClient(ctx, local)
		}
	}
	if err != nil {
		return nil, err
	}
	r, err := admin.Health(ctx)
	if err == nil && r.ReportedBy != m.ID {
		err = fmt.Errorf("another server answers at the admin port of server %d", m.ID)
	}
	if err != nil {
		admin.Close()
		return nil, err
	}
	return admin, nil
}

func (t *Target) noteFailover(to string) {
	t.failoverNote.Do(func() {
		output.Notef(t.errs, "the server in %s does not answer, so the command uses %s", t.Config.DataDir, to)
	})
}

// HasOwnAdmin reports whether the server's admin API is known without asking its client port.
func (t *Target) HasOwnAdmin() bool { return t.LocalConfig() != nil || t.adminURL != "" }

// OwnAdmin returns a client of the selected server's admin API. With --server, it asks all listed servers for their health, and
// uses the best informed one, preferably the leader. On the server's machine, its user and root go through the local
// socket, so that they need no credentials.
func (t *Target) OwnAdmin(ctx context.Context) (*remote.AdminClient, error) {
	switch {
	case t.Config != nil:
		return t.ID.LocalAdminClient(ctx, t.Config)
	case t.socketConfig != nil:
		return t.ID.LocalAdminClient(ctx, t.socketConfig)
	case t.adminURL != "":
		port, err := t.ID.AdminClientAt(t.adminURL)
		if err != nil {
			return nil, err
		}
		return t.preferSocket(ctx, port), nil
	}
	r, reporter, err := remote.FetchHealthAndReporter(ctx, t.ID.TLS, t.Servers)
	if err != nil {
		return nil, err
	}
	if t.need == OneServer && len(t.Servers) > 1 {
		output.Warnf(t.errs, "%s", oneServerWarning(fmt.Sprint("server ", r.ReportedBy)))
	}
	candidates := []string{reporter}
	if t.need == Ensemble {
		candidates = append(candidates, t.Servers...)
	}
	if socket := t.ownedSocketAt(ctx, candidates); socket != nil {
		return socket, nil
	}
	m, _ := r.Member(r.ReportedBy)
	if r.Standalone || t.Connection.Context() != nil { // the server may not know the name under which clients reach it
		m.Host, _, _ = net.SplitHostPort(reporter)
	}
	admin, err := t.adminOf(m)
	if err != nil || t.need != Ensemble || len(t.Servers) == 1 || answers(ctx, admin) {
		return admin, err
	}
	for _, other := range r.Members {
		if other.ID == m.ID || other.State == health.Down {
			continue
		}
		if next, err := t.dialMember(ctx, other); err == nil {
			admin.Close()
			return next, nil
		}
	}
	return admin, nil // the command's request says what is wrong
}

// adminOf returns the admin API of a member.
func (t *Target) adminOf(m health.Member) (*remote.AdminClient, error) {
	u, err := url.Parse(m.AdminURL)
	if err != nil || u.Port() == "" || membership.IsLoopback(u.Hostname()) && !t.runsHere(m) {
		return nil, output.Errorf(output.Unreachable,
			"the admin server of server %d is disabled, or listens on loopback only: run the command on the machine of a member that runs, for example through ssh", m.ID)
	}
	if m.Host == health.Hidden {
		return nil, output.Errorf(output.Unreachable,
			"the servers do not tell the address of server %d, because they require authentication: add it to --server", m.ID)
	}
	if u.Hostname() == "" {
		u.Host = net.JoinHostPort(m.Host, u.Port())
	}
	if t.Config != nil {
		u.Path = t.Config.Admin.CommandURL
	}
	return t.ID.AdminClientAt(u.String())
}

// runsHere reports whether a member runs on this machine, so that its loopback admin port can be dialed.
func (t *Target) runsHere(m health.Member) bool {
	if membership.IsLoopback(m.Host) {
		return t.isLocal()
	}
	return isThisMachine(context.Background(), m.Host)
}

// isLocal reports whether the target runs on this machine, so that loopback addresses it reports can be dialed.
func (t *Target) isLocal() bool {
	if t.adminURL != "" {
		u, err := url.Parse(t.adminURL)
		if err != nil || u.Host == "" {
			u = &url.URL{Host: t.adminURL}
		}
		return membership.IsLoopback(u.Hostname())
	}
	return !slices.ContainsFunc(t.Servers, func(addr string) bool {
		host, _, _ := net.SplitHostPort(addr) // cannot fail: ParseServers has added a port to each address
		return !membership.IsLoopback(host)
	})
}
