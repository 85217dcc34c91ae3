//go:build integration

package servercmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestStatus_OfTLSOnlyServerFailsWhileClientsRejectItsCertificate(t *testing.T) {
	t.Parallel()
	p := newRolePKI(t)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	cfg := filepath.Join(p.dir, "zoo.cfg")
	cmdtest.WriteAtomically(t, cfg, strings.Join(p.lines("ssl.", "admin.enableServer=false", "dataDir="+filepath.Join(p.dir, "data"),
		fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1"), "\n"))
	t.Cleanup(func() { _ = exec.Command(cmdtest.Binary(t), "stop", cfg).Run() }) // none runs after an early failure
	const expired, valid, future = -3 * time.Hour, -time.Hour, time.Hour
	issue := func(from time.Duration) *certtest.Identity {
		template := certtest.NamedTemplate("server", "127.0.0.1")
		template.NotBefore = time.Now().Add(from)
		template.Expiry = template.NotBefore.Add(2 * time.Hour)
		id := p.servers.Issue(t, template)
		cmdtest.WriteAtomically(t, p.file("server"), string(id.PEM(t)))
		return id
	}
	check := func(status int, text string) {
		t.Helper()
		cmdtest.Expect(t, status, "", "cli", "--server", fmt.Sprint("127.0.0.1:", ports[0]), "--tls-ca", p.file("servers"), "--tls-cert", p.file("app"), "whoami")
		cmdtest.Expect(t, status, text, "status", cfg)
		cmdtest.Expect(t, status, text, "--as-script", "zkServer.sh", "status", cfg)
		liveness := exec.Command(cmdtest.Binary(t), "--as-script", "healthcheck.sh")
		liveness.Env = append(os.Environ(), "ZOOCFGDIR="+p.dir)
		require.NoError(t, liveness.Run())
	}

	issue(expired)
	cmdtest.Expect(t, 0, "", "start", cfg)
	issue(valid) // only the loaded certificate counts
	check(1, "expired at")
	cmdtest.Expect(t, 0, "reloaded", "reload", cfg)
	issue(expired)
	check(0, "Mode: standalone")

	issue(future)
	cmdtest.Expect(t, 0, "", "restart", cfg)
	check(1, "not valid before")

	cmdtest.WriteAtomically(t, p.file("servers"), string(issue(expired).CertificatePEM())) // a trusted certificate does not expire
	cmdtest.Expect(t, 0, "", "restart", cfg)
	check(0, "Mode: standalone")

	// Only the clients' trust stores have this certificate.
	template := certtest.NamedTemplate("pinned", "127.0.0.1")
	template.Expiry = time.Now().Add(-time.Minute)
	cmdtest.WriteAtomically(t, p.file("server"), string(certtest.SelfSigned(t, template).PEM(t)))
	cmdtest.Expect(t, 0, "", "restart", cfg)
	const warning = `self-signed certificate "CN=pinned" expired`
	cmdtest.Expect(t, 0, warning, "status", cfg)
	wait.Until(t, "health warns of the certificate", func() bool {
		_, out, _ := cmdtest.Run(t, "ensemble", "health", cfg)
		return strings.Contains(out, "CN=pinned")
	})
	if _, out, _ := cmdtest.Run(t, "status", cfg); strings.Count(out, "CN=pinned") != 1 {
		t.Errorf("want one warning about the certificate, got:\n%s", out)
	}
	cmdtest.Expect(t, 0, warning, "--as-script", "zkServer.sh", "status", cfg)
}
