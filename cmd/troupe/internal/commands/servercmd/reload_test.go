//go:build integration

package servercmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestReload_RefusesACertificateThatPeersWouldReject(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	first, second, dir := certtest.NewCA(t, "first"), certtest.NewCA(t, "second"), t.TempDir()
	keyStore, trustStore := filepath.Join(dir, "server.pem"), filepath.Join(dir, "trust.pem")
	issue := func(ca *certtest.Identity, host string) {
		cmdtest.WriteAtomically(t, keyStore, string(ca.Issue(t, certtest.NamedTemplate("server", host)).PEM(t)))
	}
	issue(first, "127.0.0.1")
	cmdtest.WriteAtomically(t, trustStore, string(first.CertificatePEM()))
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 2, Config: []string{"admin.enableServer=false", "sslQuorum=true",
		"ssl.quorum.keyStore.location=" + keyStore, "ssl.quorum.trustStore.location=" + trustStore}})
	reload := []string{"reload", cmdtest.ConfigOf(e.Servers[0])}

	issue(first, "elsewhere.example")
	cmdtest.Expect(t, 1, "not valid for its host", reload...)
	issue(second, "127.0.0.1")
	cmdtest.Expect(t, 1, "the other servers would reject this server", reload...)
	cmdtest.WriteAtomically(t, trustStore, string(first.CertificatePEM())+string(second.CertificatePEM()))
	cmdtest.Expect(t, 0, "reloaded", reload...)
	cmdtest.WriteAtomically(t, trustStore, string(first.CertificatePEM()))
	cmdtest.Expect(t, 1, "the other servers would reject this server", reload...)
	cmdtest.WriteAtomically(t, trustStore, string(second.CertificatePEM()))
	cmdtest.Expect(t, 0, "reloaded", reload...)
}

// No check on one server can tell that its new secret is wrong. While it accepts the right one, its links stay up, and one
// fails when a peer restarts.
func TestReload_AWrongSecretCannotCostTheQuorumInARollingRestart(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3,
		Config: []string{"admin.enableServer=false", "quorumSecret=" + strings.Repeat("right", 5)}})
	i, err := e.Leader(wait.WithTimeout(t, cmdtest.Timeout))
	if err != nil {
		t.Fatal(err)
	}
	leader, followers := e.Servers[i], slices.Delete(slices.Clone(e.Servers), i, i+1)
	cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(leader), "--wait", cmdtest.Timeout.String())
	accepted := filepath.Join(t.TempDir(), "accepted")
	cmdtest.WriteAtomically(t, accepted, strings.Repeat("right", 5))
	cmdtest.AppendConfig(t, followers[0], "quorumSecret="+strings.Repeat("wrong", 5), "quorumSecretAcceptFile="+accepted)
	cmdtest.Expect(t, 0, "reloaded", "reload", cmdtest.ConfigOf(followers[0]))
	cmdtest.Restart(t, followers[1])

	for _, asked := range e.Servers {
		wait.NoError(t, func() error {
			status, out, _ := cmdtest.Run(t, "ensemble", "health", cmdtest.ConfigOf(asked), "--can-stop", fmt.Sprint(i+1))
			if status != 1 || !strings.Contains(out, "3 of 3") || !strings.Contains(out, "are not connected to each other") {
				return fmt.Errorf("status %d, %s; want a refusal to stop the leader", status, out)
			}
			return nil
		})
	}
	cmdtest.Expect(t, 1, "not connected to each other", "ensemble", "remove", fmt.Sprint(i+1), cmdtest.ConfigOf(leader))
	cmdtest.Expect(t, 1, "not connected to each other", "stop", "--keep-quorum", cmdtest.ConfigOf(leader))

	cmdtest.AppendConfig(t, followers[0], "quorumSecret="+strings.Repeat("right", 5))
	cmdtest.Expect(t, 0, "reloaded", "reload", cmdtest.ConfigOf(followers[0]))
	cmdtest.Expect(t, 0, "safe to stop", "ensemble", "health", cmdtest.ConfigOf(leader), "--can-stop", "self", "--wait", cmdtest.Timeout.String())
}

func TestReload_NamesTheChangedUsersButNoPassword(t *testing.T) {
	t.Parallel()
	lines := cmdtest.JaasLines(t, "admin.enableServer=false")
	s := cmdtest.Foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	users := func(options string) {
		cmdtest.WriteAtomically(t, jaas, "Server { org.apache.zookeeper.server.auth.DigestLoginModule required "+options+"; };")
	}
	cmdtest.LogsAfter(t, s, `added the SASL user \"eve\"`, func() { users(`user_bob="hidden1" user_eve="hidden2"`) })
	users(`user_eve="hidden3" old_user_eve="hidden2"`)
	cmdtest.AppendConfig(t, s, "superUser=eve")
	_, out, _ := cmdtest.Run(t, "reload", cmdtest.ConfigOf(s))
	for _, want := range []string{`added the SASL user "eve"`, `removed the SASL user "bob"`, `changed the password of the SASL user "eve"`,
		`added an old password for the SASL user "eve"`, `added the super user "sasl:eve"`} {
		if !strings.Contains(out, want) {
			t.Errorf("the reload prints %q, want %q", out, want)
		}
	}
	if strings.Contains(out, "hidden") || cmdtest.CountInLog(t, s, "hidden") > 0 {
		t.Errorf("a password is in the output or the log:\n%s\n%s", out, s.LogTail())
	}
	if _, again, _ := cmdtest.Run(t, "reload", cmdtest.ConfigOf(s)); strings.Count(again, "\n") != 1 {
		t.Errorf("a second reload prints %q, want no changes", again)
	}
}

func TestReload_RefusesAJAASFileWithoutUsers(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	lines := cmdtest.JaasLines(t, "admin.enableServer=false")
	s := cmdtest.Foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	cmdtest.Expect(t, 0, "Created", "cli", "--server", s.Addr, "create", "/private", "value", "sasl:bob:r")
	for content, why := range map[string]string{
		"": "",
		"Server { org.apache.zookeeper.server.auth.DigestLoginModule required; };": "no user left",
	} {
		cmdtest.WriteAtomically(t, jaas, content)
		cmdtest.Expect(t, 1, why, "reload", cmdtest.ConfigOf(s))
		cmdtest.Expect(t, 0, "value", "cli", "--server", s.Addr, "--auth", "sasl:bob:bobsecret", "get", "/private")
	}
}
