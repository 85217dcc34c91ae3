//go:build integration

package backupcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// If the admin server requires client certificates, a super user can take a backup with such a certificate, without read
// access to the server's keys or data.
func TestBackup_AuthenticatesWithClientCertificate(t *testing.T) {
	t.Parallel()
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"ca.pem": ca.CertificatePEM(), "server.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t),
		"user.pem":     ca.Issue(t, certtest.NamedTemplate("user")).PEM(t),
		"stranger.pem": certtest.NewCA(t, "other").Issue(t, certtest.NamedTemplate("user")).PEM(t)})
	for _, https := range []string{"admin.forceHttps=true", "admin.portUnification=true"} {
		lines := []string{"admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t), https, "client.portUnification=true",
			"enforce.auth.enabled=true", "enforce.auth.schemes=x509", "X509AuthenticationProvider.superUser=CN=user"}
		for _, prefix := range []string{"ssl.quorum.", "ssl."} {
			lines = append(lines, prefix+"keyStore.location="+dir+"/server.pem", prefix+"trustStore.location="+dir+"/ca.pem")
		}
		text, err := os.ReadFile(cmdtest.ConfigOf(cmdtest.Foreground(t, lines...)))
		if err != nil {
			t.Fatal(err)
		}
		// point the zoo.cfg at missing paths, since root could read the files regardless of their modes
		closed := regexp.MustCompile(`(?m)^(dataDir|.*keyStore.location)=.*`).ReplaceAllString(string(text), "$0.closed")
		for _, c := range []struct{ key, trusted, want string }{
			{"user.pem", "ca.pem", "has all data"}, {"stranger.pem", "ca.pem", "Not authorized"}, {"user.pem", "stranger.pem", "does not answer"},
		} {
			cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Binary(t), "backup", cmdtest.WriteConfig(t, closed), "--to", filepath.Join(t.TempDir(), "backup"))
			cmd.Env = append(os.Environ(), "CLIENT_JVMFLAGS=-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location="+filepath.Join(dir, c.key)+
				" -Dzookeeper.ssl.trustStore.location="+filepath.Join(dir, c.trusted))
			out, _ := cmd.CombinedOutput() // the output shows whether the command failed
			if !strings.Contains(string(out), c.want) {
				t.Errorf("%s: want %+v, got %s", https, c, out)
			}
		}
	}
}
