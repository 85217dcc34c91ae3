package site

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/security/grants"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// startServer starts a server with a closed root, and returns a function that connects as one of its users.
func startServer(t *testing.T) (super superSession, as func(user string) *client.Conn) {
	t.Helper()
	dir := t.TempDir()
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	users := `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_super="x" user_shop="x" user_reports="x"; };`
	require.NoError(t, os.WriteFile(filepath.Join(dir, jaasFile), []byte(users), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, configFile), fmt.Appendf(nil, `dataDir=%[1]s/data
admin.enableServer=false
clientPort=%[2]d
clientPortAddress=127.0.0.1
java.security.auth.login.config=%[1]s/jaas.conf
superUser=super`, dir, ports[0]), 0o600))
	cfg, _, err := config.Load(filepath.Join(dir, configFile))
	require.NoError(t, err)
	server, err := actors.Start(&cfg, actors.Options{})
	require.NoError(t, err)
	t.Cleanup(server.Stop)
	wait.Receive(t, server.Serving())
	as = func(user string) *client.Conn {
		conn, err := client.Dial(wait.Context(t), client.Options{Servers: []string{server.Addr().String()}, Login: client.PasswordLogin(user, "x")})
		require.NoError(t, err)
		t.Cleanup(conn.Abandon)
		return conn
	}
	super = superSession{as(superUser), superUser}
	require.NoError(t, closeRoot(wait.Context(t), super))
	return super, as
}

func TestPrepareSubtree_LocksNoTeamOutOfItsOwnSubtree(t *testing.T) {
	reads := Team{User: "reports", Read: []string{"/shop/rates/eu"}}.grants()[0]
	writes := Team{User: "shop", Write: []string{"/shop"}}.grants()[0]
	everything := Team{User: "shop", Write: []string{"/"}}.grants()[0]
	all := []string{"/shop/new", "/shop/rates/new", "/shop/rates/eu/new"}
	for name, c := range map[string]struct {
		order      []grants.Grant
		isEnforced bool
		writable   []string
	}{
		"the owner first":                 {order: []grants.Grant{writes, reads}, isEnforced: true, writable: all},
		"the reader first":                {order: []grants.Grant{reads, writes}, isEnforced: true, writable: all},
		"a grant of the root":             {order: []grants.Grant{reads, everything}, isEnforced: true, writable: append([]string{"/new"}, all...)},
		"the owner first, with only ACLs": {order: []grants.Grant{writes, reads}, writable: all},
	} {
		t.Run(name, func(t *testing.T) {
			super, as := startServer(t)
			for i, g := range c.order {
				_, err := super.prepareSubtree(wait.Context(t), g, c.order[:i+1], c.isEnforced)
				require.NoError(t, err)
			}
			shop, reports := as("shop"), as("reports")
			for _, path := range c.writable {
				if _, err := shop.Create(wait.Context(t), path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
					t.Errorf("the owner creates %s: %v", path, err)
				}
			}
			if _, err := reports.Create(wait.Context(t), "/shop/rates/us", nil, wire.OpenACL, wire.ModePersistent); !errors.Is(err, wire.NoAuth) {
				t.Errorf("the reader creates a znode: %v, want NoAuth", err)
			}
			if _, err := shop.Create(wait.Context(t), "/zookeeper/quota/x", nil, wire.OpenACL, wire.ModePersistent); !errors.Is(err, wire.NoAuth) {
				t.Errorf("the owner creates a quota: %v, want NoAuth", err)
			}
		})
	}
}

func TestReleaseSubtrees_KeepsWhatAnACLGivesToAnotherUser(t *testing.T) {
	super, _ := startServer(t)
	ctx := wait.Context(t)
	_, err := super.Create(ctx, "/shop", nil, []wire.ACL{{Perms: wire.PermAll, ID: saslID("shop")}}, wire.ModePersistent)
	require.NoError(t, err)
	team := Team{User: "reports", Write: []string{"/shop", "/reports"}}
	for _, g := range team.grants() {
		_, err := super.prepareSubtree(ctx, g, team.grants(), false)
		require.NoError(t, err)
	}
	d := &Deployment{site: &Site{}, options: DeployOptions{Out: io.Discard}}
	require.NoError(t, d.releaseSubtrees(ctx, super, team.User, team.Write, nil, true))
	_, shopErr := super.Exists(ctx, "/shop", false)
	_, reportsErr := super.Exists(ctx, "/reports", false)
	if shopErr != nil || !errors.Is(reportsErr, wire.NoNode) {
		t.Errorf("/shop: %v, /reports: %v; want only /reports deleted", shopErr, reportsErr)
	}
}
