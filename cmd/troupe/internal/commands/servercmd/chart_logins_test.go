//go:build integration

package servercmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// project replaces the files of a Secret or ConfigMap as the kubelet does: each is a link into ..data, which is swapped.
func project(t *testing.T, volume string, files map[string]string) {
	require.NoError(t, os.MkdirAll(volume, 0o755))
	version, err := os.MkdirTemp(volume, "..")
	require.NoError(t, errors.Join(err, os.Chmod(version, 0o755)))
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(version, name), []byte(text), 0o644))
		if err := os.Symlink(filepath.Join("..data", name), filepath.Join(volume, name)); !errors.Is(err, os.ErrExist) {
			require.NoError(t, err)
		}
	}
	data := filepath.Join(volume, "..data")
	require.NoError(t, errors.Join(os.Symlink(version, data+"_tmp"), os.Rename(data+"_tmp", data)))
}

// The variables are those that the chart's production values give a pod, and the commands are the manual's.
func TestEntrypoint_FollowsTheChartsLoginsAndGrants(t *testing.T) {
	t.Parallel()
	ports, err := servers.ReserveFreePorts(2)
	require.NoError(t, err)
	address := fmt.Sprint("127.0.0.1:", ports[0])
	p := newPod(t, fmt.Sprint("ZOO_PORT_NUMBER=", ports[0]), fmt.Sprint("ZOO_ADMIN_SERVER_PORT_NUMBER=", ports[1]), "ZOO_CFG_clientPortAddress=127.0.0.1",
		"ZOO_ADMIN_SERVER_ADDRESS=127.0.0.1", "ZOO_ENABLE_AUTH=yes", "ZOO_CLIENT_USER=super", "ZOO_CFG_superUser=super", "ZOO_CFG_enforceQuota=true",
		"ZOO_CFG_sessionRequireClientSASLAuth=true")
	logins, grants := filepath.Join(p.dir, "logins"), filepath.Join(p.dir, "grants")
	p.env = append(p.env, "ZOO_SERVER_USERS_FILE="+logins+"/users", "ZOO_SERVER_PASSWORDS_FILE="+logins+"/passwords",
		"ZOO_CFG_authProvider_grants="+grants+"/grants")
	project(t, logins, map[string]string{"users": "super,app,ann,bob", "passwords": "0,1,2,3"})
	project(t, grants, map[string]string{"grants": "\"/app\" rw \"sasl:app\"\nend\n"})
	stop := p.start("docker-entrypoint.sh")
	p.awaitOutput("Created /app", "zkCli.sh", "-server", address, "create", "/app", "", "world:anyone:cdrwa")
	for _, limit := range [][]string{{"-N", "2"}, {"-B", "100000000"}} {
		out, err := p.command(t.Context(), "zkCli.sh", "-server", address, "setquota", limit[0], limit[1], "/app").CombinedOutput()
		if err != nil {
			t.Fatalf("setquota %s: %v, %s", limit[0], err, out)
		}
	}
	create := func(status int, want, auth, path string) {
		t.Helper()
		cmdtest.Expect(t, status, want, "cli", "--server", address, "--auth", auth, "create", path)
	}
	create(0, "Created", "sasl:app:1", "/app/first")
	create(1, "uota", "sasl:app:1", "/app/second")
	create(1, "", "sasl:ann:2", "/ann")
	connect := func(user, password string) *client.Conn {
		return cmdtest.Dial(t, client.Options{Servers: []string{address}, Login: client.PasswordLogin(user, password)})
	}
	bystander, ann, bob := connect("app", "1"), connect("ann", "2"), connect("bob", "3")

	project(t, logins, map[string]string{"users": "super,app,bob", "passwords": "0,1,3"})
	p.awaitOutput(`closed 1 connection of "sasl:ann"`, "troupe", "reload", filepath.Join(p.dir, "conf", "zoo.cfg"))
	project(t, logins, map[string]string{"users": "super,app", "passwords": "0"})
	p.awaitOutput("reload refused", "troupe", "reload", filepath.Join(p.dir, "conf", "zoo.cfg"))
	require.NoError(t, bob.Sync(t.Context(), "/"))

	project(t, logins, map[string]string{"users": "super,app", "passwords": "0,1"}) // without a reload
	project(t, grants, map[string]string{"grants": "\"/app\" rw \"sasl:app\"\n\"/more\" rw \"sasl:app\"\nend\n"})
	for _, removed := range []*client.Conn{ann, bob} {
		wait.NoError(t, func() error {
			if removed.Err() == nil {
				return errors.New("a removed user is still connected")
			}
			return nil
		})
	}
	wait.NoError(t, func() error {
		_, err := bystander.Create(t.Context(), "/more", nil, wire.OpenACL, wire.ModePersistent)
		return err
	})
	create(1, "", "sasl:bob:3", "/bob")
	stop()
}
