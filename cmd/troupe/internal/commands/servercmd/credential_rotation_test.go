//go:build integration

package servercmd

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func hangUp(t *testing.T, s *servers.Server) {
	t.Helper()
	cmdtest.LogsAfter(t, s, "SIGHUP: configuration reloaded", func() { cmdtest.SignalTo(t, s.Pid(), syscall.SIGHUP) })
}

// The test restarts a server in the middle of each rotation step, so that servers with the new secrets must
// authenticate with servers that still have the old ones.
func TestRotation_QuorumSecretChangesWithoutDowntime(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const old, next = "the old quorum secret", "the new quorum secret"
	shared := filepath.Join(t.TempDir(), "secret")
	cmdtest.WriteAtomically(t, shared, old)
	e := cmdtest.StartEnsemble(t,
		servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{"admin.enableServer=false", "quorumSecretFile=" + shared, cmdtest.SuperDigest}})
	load := cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(e.Addrs(), ","), Writers: 1})
	set := func(s *servers.Server, use, accept string) {
		cmdtest.WriteAtomically(t, filepath.Join(s.Dir, "secret"), use)
		cmdtest.WriteAtomically(t, filepath.Join(s.Dir, "accept"), accept)
	}
	for step, files := range [][2]string{{old, next + "\n"}, {next, old}, {next, ""}} {
		for i, s := range e.Servers {
			set(s, files[0], files[1])
			if step == 0 {
				cmdtest.AppendConfig(t, s, "quorumSecretFile="+filepath.Join(s.Dir, "secret"), "quorumSecretAcceptFile="+filepath.Join(s.Dir, "accept"))
			}
			cmdtest.Expect(t, 0, "reloaded: ", "reload", cmdtest.ConfigOf(s))
			if i == 0 {
				cmdtest.Restart(t, e.Servers[1])
				cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(s), "--wait", cmdtest.Timeout.String())
			}
		}
	}
	if err := load.AwaitWritesPerWriter(wait.WithTimeout(t, cmdtest.Timeout), 10); err != nil {
		t.Fatal(err)
	}
	cmdtest.StopLoad(t, load)
	cmdtest.HasWrites(t, e.Servers[0].Addr, load.RequestLogs())
	for _, s := range e.Servers {
		if cmdtest.CountInLog(t, s, "after_a_restart")+cmdtest.CountInLog(t, s, `"differences"`) > 0 {
			t.Errorf("the log warns of a restart or of different settings, want neither:\n%s", s.LogTail())
		}
	}
	stale := e.Servers[2]
	if err := stale.Stop(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	set(stale, old, next)
	cmdtest.LogsAfter(t, e.Servers[0], "secret", func() { cmdtest.Expect(t, 0, "", "start", cmdtest.ConfigOf(stale)) })
	cmdtest.KillAtEnd(t, filepath.Join(stale.Dir, "data"))
	cmdtest.Expect(t, 1, "does not serve clients", "status", cmdtest.ConfigOf(stale))
}

func TestRotation_PasswordsAreReloaded(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	port := cmdtest.AdminPort(t)
	lines := cmdtest.JaasLines(t, "admin.serverAddress=127.0.0.1", port, cmdtest.SuperDigest)
	s := cmdtest.Foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	users := func(options string) {
		cmdtest.WriteAtomically(t, jaas, "Server { org.apache.zookeeper.server.auth.DigestLoginModule required "+options+"; };")
	}
	accepts := func(auth string, want bool) {
		t.Helper()
		status, _, errs := cmdtest.Run(t, "cli", "--server", s.Addr, "--auth", auth, "get", "/private")
		if (status == 0) != want {
			t.Errorf("%s: status %d (%s), want accepted = %t", auth, status, errs, want)
		}
	}
	cmdtest.Expect(t, 0, "Created", "cli", "--server", s.Addr, "create", "/private", "x", "sasl:bob:r")

	// the server notices the changed file without SIGHUP
	cmdtest.LogsAfter(t, s, "credentials reloaded", func() { users(`user_bob="newsecret" old_user_bob="bobsecret" user_eve="e"`) })
	accepts("sasl:bob:bobsecret", true)
	accepts("sasl:bob:newsecret", true)
	accepts("sasl:eve:e", false)
	if status, answer := cmdtest.Ask(t, port, "GET", "znode?path=/private", "sasl bob:bobsecret", ""); status != 200 {
		t.Errorf("the old password at the admin server: %d %s, want 200", status, answer)
	}

	users(`user_bob="x" user_bob="newsecret" user_eve="e"`)
	_, oldDigest, _ := strings.Cut(cmdtest.SuperDigest, "=")
	cmdtest.AppendConfig(t, s, "superUser=eve", cmdtest.SuperDigestOf("super:next"), "DigestAuthenticationProvider.oldSuperDigest="+oldDigest)
	hangUp(t, s)
	for auth, want := range map[string]bool{"sasl:bob:bobsecret": false, "sasl:bob:newsecret": true, "sasl:eve:e": true,
		"digest:super:test": true, "digest:super:next": true} {
		accepts(auth, want)
	}
	if cmdtest.CountInLog(t, s, "user_bob is set more than once") == 0 || cmdtest.CountInLog(t, s, "after_a_restart") > 0 {
		t.Errorf("want a warning of the duplicate user, and none of a restart:\n%s", s.LogTail())
	}

	for _, halfWritten := range []string{`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="ne`, ""} {
		cmdtest.LogsAfter(t, s, "reload_refused", func() { cmdtest.WriteAtomically(t, jaas, halfWritten) })
		accepts("sasl:bob:newsecret", true)
	}
	awaitMetric(t, s, "zk_config_reload_ok\t0")
	users(`user_bob="third"`)
	awaitMetric(t, s, "zk_config_reload_ok\t1")
	accepts("sasl:bob:third", true)
}

func awaitMetric(t *testing.T, s *servers.Server, line string) {
	t.Helper()
	wait.NoError(t, func() error {
		answer, err := s.FourLetterWord(wait.WithTimeout(t, cmdtest.Timeout), "mntr")
		if err == nil && !strings.Contains(answer, line+"\n") {
			err = fmt.Errorf("mntr lacks %q", line)
		}
		return err
	})
}

func TestRotation_ChangedCertificateFilesAreReloaded(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused", "certificate_expired")
	first, second, dir := certtest.NewCA(t, "first"), certtest.NewCA(t, "second"), t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	user, cas := second.Issue(t, certtest.NamedTemplate("user")), string(first.CertificatePEM())+string(second.CertificatePEM())
	certtest.Write(t, dir, map[string][]byte{"server.pem": first.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "trust.pem": []byte(cas),
		"ca.pem": first.CertificatePEM(), "user.crt": user.CertificatePEM(), "user.key": user.KeyPEM(t)})
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	s := cmdtest.Foreground(t, "admin.enableServer=false", fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location="+file("server.pem"), "ssl.trustStore.location="+file("trust.pem"), "client.certReload=true")
	whoami := []string{"cli", "--server", fmt.Sprint("127.0.0.1:", ports[0]), "--tls-ca", file("ca.pem"), "--tls-cert",
		file("user.crt"), "--tls-key", file("user.key"), "whoami"}
	cmdtest.Expect(t, 0, "CN=user", whoami...)

	cmdtest.LogsAfter(t, s, "may be half written", func() { cmdtest.WriteAtomically(t, file("trust.pem"), cas[:len(cas)-100]) })
	cmdtest.Expect(t, 0, "CN=user", whoami...)
	awaitMetric(t, s, "zk_config_reload_ok\t0")
	cmdtest.WriteAtomically(t, file("trust.pem"), cas)
	awaitMetric(t, s, "zk_config_reload_ok\t1")

	template, end := certtest.NamedTemplate("server", "127.0.0.1"), time.Now().Add(2*time.Second).Truncate(time.Second)
	template.NotBefore, template.Expiry = end.Add(-time.Hour), end
	cmdtest.LogsAfter(t, s, "certificate_expired", func() { cmdtest.WriteAtomically(t, file("server.pem"), string(first.Issue(t, template).PEM(t))) })
	cmdtest.Expect(t, 0, "has expired at", "status", cmdtest.ConfigOf(s))
	awaitMetric(t, s, fmt.Sprint("zk_certificate_expiry_seconds\t", end.Unix()))
}
