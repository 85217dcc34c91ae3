package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
)

func TestStatus_OfTLSOnlyServerFailsWhileClientsRejectItsCertificate(t *testing.T) {
	t.Parallel()
	p := newRolePKI(t)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	cfg := filepath.Join(p.dir, "zoo.cfg")
	writeAtomically(t, cfg, strings.Join(p.lines("ssl.", "admin.enableServer=false", "dataDir="+filepath.Join(p.dir, "data"),
		fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1"), "\n"))
	t.Cleanup(func() { _ = exec.Command(binary(t), "stop", cfg).Run() }) // none runs after an early failure
	const expired, valid, future = -3 * time.Hour, -time.Hour, time.Hour
	issue := func(from time.Duration) *certtest.Identity {
		template := certtest.NamedTemplate("server", "127.0.0.1")
		template.NotBefore = time.Now().Add(from)
		template.Expiry = template.NotBefore.Add(2 * time.Hour)
		id := p.servers.Issue(t, template)
		writeAtomically(t, p.file("server"), string(id.PEM(t)))
		return id
	}
	check := func(status int, text string) {
		t.Helper()
		expect(t, status, "", "cli", "--server", fmt.Sprint("127.0.0.1:", ports[0]), "--tls-ca", p.file("servers"), "--tls-cert", p.file("app"), "whoami")
		expect(t, status, text, "status", cfg)
		expect(t, status, text, "--as-script", "zkServer.sh", "status", cfg)
		liveness := exec.Command(binary(t), "--as-script", "healthcheck.sh")
		liveness.Env = append(os.Environ(), "ZOOCFGDIR="+p.dir)
		require.NoError(t, liveness.Run())
	}

	issue(expired)
	expect(t, 0, "", "start", cfg)
	issue(valid) // only the loaded certificate counts
	check(1, "expired at")
	expect(t, 0, "reloaded", "reload", cfg)
	issue(expired)
	check(0, "Mode: standalone")

	issue(future)
	expect(t, 0, "", "restart", cfg)
	check(1, "not valid before")

	writeAtomically(t, p.file("servers"), string(issue(expired).CertificatePEM())) // a trusted certificate does not expire
	expect(t, 0, "", "restart", cfg)
	check(0, "Mode: standalone")

	// Only the clients' trust stores have this certificate.
	template := certtest.NamedTemplate("pinned", "127.0.0.1")
	template.Expiry = time.Now().Add(-time.Minute)
	writeAtomically(t, p.file("server"), string(certtest.SelfSigned(t, template).PEM(t)))
	expect(t, 0, "", "restart", cfg)
	const warning = `self-signed certificate "CN=pinned" expired`
	expect(t, 0, warning, "status", cfg)
	expect(t, 0, warning, "--as-script", "zkServer.sh", "status", cfg)
}
