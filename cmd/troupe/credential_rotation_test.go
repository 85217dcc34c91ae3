package main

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
	"troupe/bench/servers/servertest"
)

func hangUp(t *testing.T, s *servers.Server) {
	t.Helper()
	logsAfter(t, s, "SIGHUP: configuration reloaded", func() { signalTo(t, s.Pid(), syscall.SIGHUP) })
}

// The test restarts a server in the middle of each rotation step, so that servers with the new secrets must
// authenticate with servers that still have the old ones.
func TestRotation_QuorumSecretChangesWithoutDowntime(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const old, next = "the old quorum secret", "the new quorum secret"
	shared := filepath.Join(t.TempDir(), "secret")
	writeAtomically(t, shared, old)
	e := startEnsemble(t,
		servers.EnsembleSpec{Binary: binary(t), Servers: 3, Config: []string{"admin.enableServer=false", "quorumSecretFile=" + shared, testSuper}})
	load := startLoad(t, clients.Options{Servers: strings.Split(e.Addrs(), ","), Writers: 1})
	set := func(s *servers.Server, use, accept string) {
		writeAtomically(t, filepath.Join(s.Dir, "secret"), use)
		writeAtomically(t, filepath.Join(s.Dir, "accept"), accept)
	}
	for step, files := range [][2]string{{old, next + "\n"}, {next, old}, {next, ""}} {
		for i, s := range e.Servers {
			set(s, files[0], files[1])
			if step == 0 {
				appendConfig(t, s, "quorumSecretFile="+filepath.Join(s.Dir, "secret"), "quorumSecretAcceptFile="+filepath.Join(s.Dir, "accept"))
			}
			expect(t, 0, "reloaded: ", "reload", configOf(s))
			if i == 0 {
				restart(t, e.Servers[1])
				expect(t, 0, "healthy", "ensemble", "health", configOf(s), "--wait", testTimeout.String())
			}
		}
	}
	if err := load.AwaitWritesPerWriter(wait.WithTimeout(t, testTimeout), 10); err != nil {
		t.Fatal(err)
	}
	stopLoad(t, load)
	hasWrites(t, e.Servers[0].Addr, load.RequestLogs())
	for _, s := range e.Servers {
		if countInLog(t, s, "after_a_restart")+countInLog(t, s, `"differences"`) > 0 {
			t.Errorf("the log warns of a restart or of different settings, want neither:\n%s", s.LogTail())
		}
	}
	stale := e.Servers[2]
	if err := stale.Stop(wait.WithTimeout(t, testTimeout)); err != nil {
		t.Fatal(err)
	}
	set(stale, old, next)
	logsAfter(t, e.Servers[0], "secret", func() { expect(t, 0, "", "start", configOf(stale)) })
	killAtEnd(t, filepath.Join(stale.Dir, "data"))
	expect(t, 1, "does not serve clients", "status", configOf(stale))
}

func TestRotation_PasswordsAreReloaded(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	port := adminPort(t)
	lines := jaasLines(t, "admin.serverAddress=127.0.0.1", port, testSuper)
	s := foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	users := func(options string) {
		writeAtomically(t, jaas, "Server { org.apache.zookeeper.server.auth.DigestLoginModule required "+options+"; };")
	}
	accepts := func(auth string, want bool) {
		t.Helper()
		status, _, errs := command(t, "cli", "--server", s.Addr, "--auth", auth, "get", "/private")
		if (status == 0) != want {
			t.Errorf("%s: status %d (%s), want accepted = %t", auth, status, errs, want)
		}
	}
	expect(t, 0, "Created", "cli", "--server", s.Addr, "create", "/private", "x", "sasl:bob:r")

	// the server notices the changed file without SIGHUP
	logsAfter(t, s, "credentials reloaded", func() { users(`user_bob="newsecret" old_user_bob="bobsecret" user_eve="e"`) })
	accepts("sasl:bob:bobsecret", true)
	accepts("sasl:bob:newsecret", true)
	accepts("sasl:eve:e", false)
	if status, answer := ask(t, port, "GET", "znode?path=/private", "sasl bob:bobsecret", ""); status != 200 {
		t.Errorf("the old password at the admin server: %d %s, want 200", status, answer)
	}

	users(`user_bob="x" user_bob="newsecret" user_eve="e"`)
	_, oldDigest, _ := strings.Cut(testSuper, "=")
	appendConfig(t, s, "superUser=eve", superDigestOf("super:next"), "DigestAuthenticationProvider.oldSuperDigest="+oldDigest)
	hangUp(t, s)
	for auth, want := range map[string]bool{"sasl:bob:bobsecret": false, "sasl:bob:newsecret": true, "sasl:eve:e": true,
		"digest:super:test": true, "digest:super:next": true} {
		accepts(auth, want)
	}
	if countInLog(t, s, "user_bob is set more than once") == 0 || countInLog(t, s, "after_a_restart") > 0 {
		t.Errorf("want a warning of the duplicate user, and none of a restart:\n%s", s.LogTail())
	}

	for _, halfWritten := range []string{`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="ne`, ""} {
		logsAfter(t, s, "reload_refused", func() { writeAtomically(t, jaas, halfWritten) })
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
		answer, err := s.FourLetterWord(wait.WithTimeout(t, testTimeout), "mntr")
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
	s := foreground(t, "admin.enableServer=false", fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location="+file("server.pem"), "ssl.trustStore.location="+file("trust.pem"), "client.certReload=true")
	whoami := []string{"cli", "--server", fmt.Sprint("127.0.0.1:", ports[0]), "--tls-ca", file("ca.pem"), "--tls-cert",
		file("user.crt"), "--tls-key", file("user.key"), "whoami"}
	expect(t, 0, "CN=user", whoami...)

	logsAfter(t, s, "may be half written", func() { writeAtomically(t, file("trust.pem"), cas[:len(cas)-100]) })
	expect(t, 0, "CN=user", whoami...)
	awaitMetric(t, s, "zk_config_reload_ok\t0")
	writeAtomically(t, file("trust.pem"), cas)
	awaitMetric(t, s, "zk_config_reload_ok\t1")

	template, end := certtest.NamedTemplate("server", "127.0.0.1"), time.Now().Add(2*time.Second).Truncate(time.Second)
	template.NotBefore, template.Expiry = end.Add(-time.Hour), end
	logsAfter(t, s, "certificate_expired", func() { writeAtomically(t, file("server.pem"), string(first.Issue(t, template).PEM(t))) })
	expect(t, 0, "has expired at", "status", configOf(s))
	awaitMetric(t, s, fmt.Sprint("zk_certificate_expiry_seconds\t", end.Unix()))
}
