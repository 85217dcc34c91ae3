package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/servers/servertest"
)

func TestReload_RefusesACertificateThatPeersWouldReject(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	first, second, dir := certtest.NewCA(t, "first"), certtest.NewCA(t, "second"), t.TempDir()
	keyStore, trustStore := filepath.Join(dir, "server.pem"), filepath.Join(dir, "trust.pem")
	issue := func(ca *certtest.Identity, host string) {
		writeAtomically(t, keyStore, string(ca.Issue(t, certtest.NamedTemplate("server", host)).PEM(t)))
	}
	issue(first, "127.0.0.1")
	writeAtomically(t, trustStore, string(first.CertificatePEM()))
	e := startEnsemble(t, servers.EnsembleSpec{Binary: binary(t), Servers: 2, Config: []string{"admin.enableServer=false", "sslQuorum=true",
		"ssl.quorum.keyStore.location=" + keyStore, "ssl.quorum.trustStore.location=" + trustStore}})
	reload := []string{"reload", configOf(e.Servers[0])}

	issue(first, "elsewhere.example")
	expect(t, 1, "not valid for its host", reload...)
	issue(second, "127.0.0.1")
	expect(t, 1, "the other servers would reject this server", reload...)
	writeAtomically(t, trustStore, string(first.CertificatePEM())+string(second.CertificatePEM()))
	expect(t, 0, "reloaded", reload...)
	writeAtomically(t, trustStore, string(first.CertificatePEM()))
	expect(t, 1, "the other servers would reject this server", reload...)
	writeAtomically(t, trustStore, string(second.CertificatePEM()))
	expect(t, 0, "reloaded", reload...)
}

// No check on one server can tell that its new secret is wrong. Its links stay up, and one fails when a peer restarts.
func TestReload_AWrongSecretCannotCostTheQuorumInARollingRestart(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := startEnsemble(t, servers.EnsembleSpec{Binary: binary(t), Servers: 3,
		Config: []string{"admin.enableServer=false", "quorumSecret=" + strings.Repeat("right", 5)}})
	i, err := e.Leader(wait.WithTimeout(t, testTimeout))
	if err != nil {
		t.Fatal(err)
	}
	leader, followers := e.Servers[i], slices.Delete(slices.Clone(e.Servers), i, i+1)
	expect(t, 0, "healthy", "ensemble", "health", configOf(leader), "--wait", testTimeout.String())
	appendConfig(t, followers[0], "quorumSecret="+strings.Repeat("wrong", 5))
	expect(t, 0, "reloaded", "reload", configOf(followers[0]))
	restart(t, followers[1])

	for _, asked := range e.Servers {
		wait.NoError(t, func() error {
			status, out, _ := command(t, "ensemble", "health", configOf(asked), "--can-stop", fmt.Sprint(i+1))
			if status != 1 || !strings.Contains(out, "3 of 3") || !strings.Contains(out, "are not connected to each other") {
				return fmt.Errorf("status %d, %s; want a refusal to stop the leader", status, out)
			}
			return nil
		})
	}
	expect(t, 1, "not connected to each other", "ensemble", "remove", fmt.Sprint(i+1), configOf(leader))
	expect(t, 1, "not connected to each other", "stop", "--keep-quorum", configOf(leader))

	appendConfig(t, followers[0], "quorumSecret="+strings.Repeat("right", 5))
	expect(t, 0, "reloaded", "reload", configOf(followers[0]))
	expect(t, 0, "safe to stop", "ensemble", "health", configOf(leader), "--can-stop", "self", "--wait", testTimeout.String())
}

func TestReload_NamesTheChangedUsersButNoPassword(t *testing.T) {
	t.Parallel()
	lines := jaasLines(t, "admin.enableServer=false")
	s := foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	users := func(options string) {
		writeAtomically(t, jaas, "Server { org.apache.zookeeper.server.auth.DigestLoginModule required "+options+"; };")
	}
	logsAfter(t, s, `added the SASL user \"eve\"`, func() { users(`user_bob="hidden1" user_eve="hidden2"`) })
	users(`user_eve="hidden3" old_user_eve="hidden2"`)
	appendConfig(t, s, "superUser=eve")
	_, out, _ := command(t, "reload", configOf(s))
	for _, want := range []string{`added the SASL user "eve"`, `removed the SASL user "bob"`, `changed the password of the SASL user "eve"`,
		`added an old password for the SASL user "eve"`, `added the super user "sasl:eve"`} {
		if !strings.Contains(out, want) {
			t.Errorf("the reload prints %q, want %q", out, want)
		}
	}
	if strings.Contains(out, "hidden") || countInLog(t, s, "hidden") > 0 {
		t.Errorf("a password is in the output or the log:\n%s\n%s", out, s.LogTail())
	}
	if _, again, _ := command(t, "reload", configOf(s)); strings.Count(again, "\n") != 1 {
		t.Errorf("a second reload prints %q, want no changes", again)
	}
}
