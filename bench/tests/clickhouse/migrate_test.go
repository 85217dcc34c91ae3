//go:build integration

package clickhouse

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// startFakeKeeper starts a fake ClickHouse Keeper, and returns its address.
func startFakeKeeper(t *testing.T) string {
	t.Helper()
	_, err := exec.LookPath("python3")
	servertest.RequireDependency(t, err)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	run(t, exec.Command("python3", "testdata/keeper.py", fmt.Sprint(ports[0])))
	addr := fmt.Sprint("127.0.0.1:", ports[0])
	connect(t, addr, nil)
	return addr
}

// migrate runs troupe migrate, and returns an error unless the output contains a text and the exit status is the
// expected one.
func migrate(t *testing.T, from, to string, succeeds bool, want string, flags ...string) error {
	t.Helper()
	binary := servertest.TroupeBinary(t) // built before the deadline starts
	out, err := exec.CommandContext(wait.Context(t), binary,
		append([]string{"migrate", "--from", from, "--to", to}, flags...)...).CombinedOutput()
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		return fmt.Errorf("migrate %q: %v: %s\nwant %q, success %v", flags, err, out, want, succeeds)
	}
	return nil
}

func add(t *testing.T, c *client.Conn, path string, mode wire.CreateMode, acl ...wire.ACL) string {
	t.Helper()
	if acl == nil {
		acl = wire.OpenACL
	}
	r, err := c.Do(wait.Context(t), &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(path), ACL: acl, Mode: mode})
	require.NoError(t, err)
	body, err := r.Body()
	require.NoError(t, err)
	return body.(*wire.PathReply).Path
}

func TestMigrate_PreservesZnodesAndSequenceCounters(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	from, to := startFakeKeeper(t), startStandalone(t, "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=").Addr
	const auth = "--auth=digest:super:test"
	keeper := connect(t, from, nil)
	private := wire.ACL{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "app:aGFzaA=="}}
	add(t, keeper, "/log", wire.ModePersistent)
	add(t, keeper, "/😀", wire.ModePersistent, private)
	add(t, keeper, "/😀/child", wire.ModePersistent, private)
	var last string
	for range 20 { // all children are deleted, so only cversion shows the sequence counter
		last = add(t, keeper, "/log/entry-", wire.ModePersistentSequential)
		require.NoError(t, keeper.Delete(wait.Context(t), last, -1))
		_, err := keeper.Set(wait.Context(t), "/log", []byte("x"), -1)
		require.NoError(t, err)
	}

	add(t, keeper, "/active", wire.ModeEphemeral)
	require.NoError(t, migrate(t, from, to, false, "Keeper still has clients", auth))
	require.NoError(t, migrate(t, from, to, true, "1 ephemeral znodes are left out", auth, "--skip-ephemeral", "--dry-run"))
	require.NoError(t, keeper.Delete(wait.Context(t), "/active", -1))
	add(t, keeper, "/a\tb", wire.ModePersistent)
	require.NoError(t, migrate(t, from, to, false, `cannot store the path "/a\tb"`, auth))
	require.NoError(t, keeper.Delete(wait.Context(t), "/a\tb", -1))

	require.NoError(t, migrate(t, from, to, true, "Created 3 znodes.\nVerified", auth))
	require.NoError(t, migrate(t, from, to, true, "Created 0 znodes.\nVerified", auth))
	troupe := connect(t, to, nil)
	if _, stat, err := troupe.Get(wait.Context(t), "/log", false); err != nil || stat.Version != 20 {
		t.Errorf("version of /log = %d, %v; want 20", stat.Version, err)
	}
	if _, _, err := troupe.Get(wait.Context(t), "/😀/child", false); !errors.Is(err, wire.NoAuth) {
		t.Errorf("reading a private znode: %v, want NoAuth", err)
	}
	if next := add(t, troupe, "/log/entry-", wire.ModePersistentSequential); next <= last {
		t.Errorf("next sequential znode = %s, want one after %s", next, last)
	}
	require.NoError(t, migrate(t, from, to, false, "the target is not empty", auth))
}

func TestClickHouse_KeepsWorkingAfterMigration(t *testing.T) {
	needEngine(t)
	from, to, dir := startFakeKeeper(t), startStandalone(t).Addr, t.TempDir()
	before := startEngineIn(t, dir, from)
	before.play(`
		create database d engine=Atomic
		create table d.k (k UInt64, v String) engine=KeeperMap('/😀') primary key k
		insert into d.k select number, toString(number) from numbers(100)
		create table d.t (a UInt64) engine=ReplicatedMergeTree('/clickhouse/t', 'r1') order by a
		create named collection c as a=1
		select generateSerialID('s') from numbers(3) => 0 1 2`)
	require.NoError(t, before.child.Kill())
	wait.Succeeds(t, "the tree is migrated", func() error { return migrate(t, from, to, true, "Verified") })
	startEngineIn(t, dir, to).play(`
		select count(), sum(k) from d.k => 100 4950
		insert into d.k values (100, 'new')
		select name from system.named_collections ~> c
		select generateSerialID('s') => 3
		create table d.u (a UInt64) engine=ReplicatedMergeTree('/clickhouse/t', 'r2') order by a`)
	if names, _, err := connect(t, to, nil).Children(wait.Context(t), "/clickhouse/t/replicas", false); len(names) != 2 {
		t.Errorf("replicas = %q, %v; want the migrated one and the new one", names, err)
	}
}
