//go:build integration

package grants_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

func TestReload_ClosesOnlyTheConnectionsThatLoseAccess(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	s := newFiles(t, "/app rw sasl:app", "/billing/invoices rw sasl:billing", "/app rw sasl:super").start()
	create(t, s.super, "/app", "/billing", "/shared")
	app, billing := s.dial("app"), s.dial("billing")

	for _, text := range []string{"", "/app rw sasl:app\n", "/app rw sasl:app\nen"} {
		s.write("grants", text)
		if out, err := troupe(t, "reload", configOf(s.Server)); err == nil || !strings.Contains(out, "line") {
			t.Errorf("a reload of %q: got %q, error %v; want a refusal", text, out, err)
		}
	}
	create(t, billing, "/billing/invoices")

	out := s.setGrants("/app rw sasl:app", "/shared r sasl:app", "/billing rw sasl:billing")
	wantText(t, "reload", out, `added the grant "/shared r sasl:app"`, `removed the grant "/billing/invoices rw sasl:billing"`)
	wantError(t, "an added grant", send(t, app, &wire.GetData{Path: "/shared"}), nil)
	wantError(t, "a widened grant", send(t, billing, &wire.GetData{Path: "/billing"}), nil)

	s.writeGrants("/app rw sasl:app", "/billing rw sasl:billing") // the server notices the file by itself
	wait.Receive(t, app.Done())
	wantError(t, "a removed grant", send(t, s.dial("app"), &wire.GetData{Path: "/shared"}), wire.NoAuth)
	wantError(t, "a bystander", send(t, billing, &wire.GetData{Path: "/billing"}), nil)
	wantError(t, "the super user", send(t, s.super, &wire.GetData{Path: "/app"}), nil)

	config, err := os.ReadFile(configOf(s.Server))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(configOf(s.Server), []byte(strings.Replace(string(config), "authProvider.grants", "#", 1)), 0o600))
	out, _ = troupe(t, "reload", configOf(s.Server)) // its status says that a restart is needed
	wantText(t, "a reload without the key", out, "restart", "authProvider.grants")
	wantError(t, "after a reload without the key", send(t, billing, &wire.GetData{Path: "/app"}), wire.NoAuth)
}

func TestSession_WithAnEphemeralOutsideItsGrantsExpires(t *testing.T) {
	t.Parallel()
	s := newFiles(t, "/app rw sasl:app", "/billing rw sasl:billing", "/shared rw sasl:app", "/shared rw sasl:billing").start("minSessionTimeout=5000")
	create(t, s.super, "/app", "/billing", "/shared")
	holdLock := func(user, path string, timeout time.Duration) *client.Session {
		o := options(s.Addr, user)
		o.SessionTimeout = timeout
		session, err := client.Open(o, func(client.State) {})
		require.NoError(t, err)
		t.Cleanup(func() { _ = session.Close(wait.WithTimeout(t, time.Second)) }) // it may have expired
		_, err = session.Wait(wait.Context(t))
		require.NoError(t, err)
		_, err = session.Create(t.Context(), path, nil, wire.OpenACL, wire.ModeEphemeral)
		require.NoError(t, err)
		return session
	}
	loser, bystander := holdLock("app", "/shared/lock", 5*time.Second), holdLock("billing", "/billing/lock", wait.Timeout)
	s.setGrants("/app rw sasl:app", "/billing rw sasl:billing", "/shared r sasl:app")
	wait.Until(t, "the session expires", func() bool {
		if _, err := loser.Set(t.Context(), "/app", nil, client.AnyVersion); err == nil {
			t.Fatal("the session was resumed, and has written")
		}
		return loser.State() == client.Expired
	})
	wantError(t, "its ephemeral", send(t, s.super, &wire.Exists{Path: "/shared/lock"}), wire.NoNode)
	wait.NoError(t, func() error {
		_, err := bystander.Exists(t.Context(), "/billing/lock", false)
		return err
	})
}

func TestSession_AnotherTeamCannotUseOrCloseIt(t *testing.T) {
	t.Parallel()
	s := newFiles(t, "/app rw sasl:app", "/billing rw sasl:billing").start()
	create(t, s.super, "/app")
	first := s.dial("app")
	var locks []wire.Request
	for range 2000 { // so many that the check runs in chunks
		locks = append(locks, &wire.Create{Path: "/app/lock", ACL: wire.OpenACL, Mode: wire.ModeEphemeralSequential})
	}
	_, err := first.Multi(t.Context(), locks...)
	require.NoError(t, err)
	resume := func(user string) *client.Conn {
		o := options(s.Addr, user)
		o.Session, o.Password = first.SessionID(), first.Password()
		return clienttest.Dial(t, o)
	}
	for _, user := range []string{"billing", ""} {
		wantError(t, "getEphemerals as "+user, send(t, resume(user), &wire.GetEphemerals{Prefix: "/"}), client.ErrConnectionLost)
		_ = resume(user).Close(t.Context()) // the ephemerals show whether it has worked
	}
	if paths, err := resume("app").Ephemerals(t.Context(), "/"); err != nil || len(paths) != len(locks) {
		t.Errorf("the owner finds %d ephemerals, error %v; want %d", len(paths), err, len(locks))
	}
}

func TestConfiguration_RefusesTheWaysAroundGrants(t *testing.T) {
	t.Parallel()
	f := newFiles(t, "/app rw sasl:ap")
	check := func(lines ...string) (string, error) {
		f.write("zoo.cfg", strings.Join(append(lines, "dataDir="+f.dir, "clientPort=21810"), "\n"))
		return troupe(t, "check", f.path("zoo.cfg"))
	}
	out, _ := check(f.config()...) // the port may be in use
	wantText(t, "a misspelt user", out, "no client can use the grant of /app to sasl:ap")
	for line, want := range map[string]string{
		"admin.superUsersOnly=false":            "only super users may administer",
		"sessionPasswords=zookeeper":            "password must be random",
		"grantsFile=" + f.path("other"):         "did you mean authProvider.grants?",
		"grants=" + f.path("other"):             "did you mean authProvider.grants?",
		"authProvider.grants=" + f.path("none"): "no such file",
		"authProvider.grants=" + os.DevNull:     "empty or cut short",
	} {
		if out, err := check(append(f.config(), line)...); err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %q, error %v; want a refusal with %q", line, out, err, want)
		}
	}
}

// healthOf returns what 'troupe ensemble health' prints on a server.
func healthOf(t *testing.T, s *servers.Server) string {
	out, _ := troupe(t, "ensemble", "health", configOf(s)) // the status is not what the tests are about
	return out
}

func TestHealth_WarnsWhileSessionsWithZooKeepersPasswordsRemain(t *testing.T) {
	t.Parallel()
	f, dir := newFiles(t), t.TempDir()
	before := f.startIn(dir, append(f.usersConfig(), "sessionPasswords=zookeeper"))
	require.NoError(t, before.Stop(wait.Context(t)))
	s := f.startIn(dir, f.config())
	const warning = "sessions with ZooKeeper's passwords remain (1)"
	wantText(t, "the health", healthOf(t, s.Server), warning)
	o := options(s.Addr, "super")
	o.Session, o.Password = before.super.SessionID(), before.super.Password()
	require.NoError(t, clienttest.Dial(t, o).Close(t.Context()))
	wait.Until(t, "the warning goes", func() bool { return !strings.Contains(healthOf(t, s.Server), "passwords remain") })
}

func TestUpgrade_ThePreviousReleaseIsReportedAndNeverIgnoresTheGrants(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const withoutGrants = "3c733169" // 0.14.0
	f, previous := newFiles(t, "/teams/app rw sasl:app"), servertest.ReleasedBinary(t, withoutGrants)
	spec := servers.EnsembleSpec{Kind: servers.Troupe, Dir: t.TempDir(), Servers: 3, Binary: servertest.TroupeBinary(t),
		Config: append(f.config(), "peerTimeout=10000")}
	e, err := servers.StartEnsemble(wait.Context(t), spec)
	require.NoError(t, err)
	for _, s := range e.Servers {
		killAtEnd(t, s)
	}
	if out := healthOf(t, e.Servers[0]); strings.Contains(out, "grants") {
		t.Errorf("with grants everywhere: got %q, want no warning", out)
	}
	old := e.Servers[2]
	require.NoError(t, old.Stop(wait.Context(t)))
	out, err := exec.CommandContext(wait.Context(t), previous, "server", "--config", configOf(old)).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 1 || !strings.Contains(string(out), "authProvider.grants") {
		t.Fatalf("0.14.0 with the key: got %q, error %v; want it to refuse the key", out, err)
	}
	config, err := os.ReadFile(configOf(old))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(configOf(old), []byte(strings.Replace(string(config), "authProvider.grants", "#", 1)), 0o600))
	old.SetBinary(previous)
	require.NoError(t, old.Restart(wait.Context(t)))
	wait.Until(t, "the health warns", func() bool {
		return strings.Contains(healthOf(t, e.Servers[0]), "the grants are not enforced by server 3")
	})

	// The record of an ancestor is the same for both releases.
	create(t, clienttest.Dial(t, options(e.Servers[0].Addr, "app")), "/teams", "/teams/app")
	reader := clienttest.Dial(t, options(old.Addr, "app"))
	require.NoError(t, reader.Sync(t.Context(), "/"))
	wantError(t, "a read on 0.14.0", send(t, reader, &wire.GetData{Path: "/teams/app"}), nil)
}
