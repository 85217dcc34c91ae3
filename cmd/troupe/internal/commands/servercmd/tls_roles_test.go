//go:build integration

package servercmd

import (
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// rolePKI has a CA for servers and one for clients, whose certificates are valid for one role only.
type rolePKI struct {
	t                *testing.T
	dir              string
	servers, clients *certtest.Identity
}

func newRolePKI(t *testing.T) rolePKI {
	p := rolePKI{t, t.TempDir(), certtest.NewCA(t, "servers"), certtest.NewCA(t, "clients")}
	certtest.Write(t, p.dir, map[string][]byte{"servers.pem": p.servers.CertificatePEM(), "clients.pem": p.clients.CertificatePEM()})
	p.issue("server", p.servers, x509.ExtKeyUsageServerAuth, "127.0.0.1")
	p.issue("app", p.clients, x509.ExtKeyUsageClientAuth, "127.0.0.1")
	return p
}

func (p rolePKI) file(name string) string { return filepath.Join(p.dir, name+".pem") }

func (p rolePKI) issue(name string, ca *certtest.Identity, use x509.ExtKeyUsage, hosts ...string) {
	template := certtest.NamedTemplate(name, hosts...)
	template.ExtKeyUsages = []x509.ExtKeyUsage{use}
	cmdtest.WriteAtomically(p.t, p.file(name), string(ca.Issue(p.t, template).PEM(p.t)))
}

func (p rolePKI) lines(prefix string, more ...string) []string {
	return append(more, prefix+"keyStore.location="+p.file("server"), prefix+"trustStore.location="+p.file("servers"),
		prefix+"server.trustStore.location="+p.file("clients"))
}

func TestTLSRoles_OnlyTheServerTrustStoreAdmitsClients(t *testing.T) {
	t.Parallel()
	p := newRolePKI(t)
	p.issue("stranger", p.servers, x509.ExtKeyUsageClientAuth)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	s := cmdtest.Foreground(t, p.lines("ssl.", "admin.enableServer=false", fmt.Sprint("secureClientPort=", ports[0]))...)
	whoami := func(status int, want, name string) {
		t.Helper()
		cmdtest.Expect(t, status, want, "cli", "--server", fmt.Sprint("127.0.0.1:", ports[0]), "--tls-ca", p.file("servers"), "--tls-cert", p.file(name), "whoami")
	}
	whoami(0, "CN=app", "app")
	whoami(1, "certificate", "stranger")

	cmdtest.WriteAtomically(t, p.file("clients"), string(p.servers.CertificatePEM()))
	_, out, _ := cmdtest.Run(t, "reload", cmdtest.ConfigOf(s))
	for _, want := range []string{`added the CA "CN=servers"`, `removed the CA "CN=clients"`} {
		if !strings.Contains(out, want) {
			t.Errorf("the reload prints %q, want %q", out, want)
		}
	}
	whoami(0, "CN=stranger", "stranger")
	whoami(1, "certificate", "app")
}

func TestTLSRoles_PeersDialWithTheClientKeyStore(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	p := newRolePKI(t)
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 2,
		Config: p.lines("ssl.quorum.", "admin.enableServer=false", "sslQuorum=true", "ssl.quorum.client.keyStore.location="+p.file("app"))})
	reload := []string{"reload", cmdtest.ConfigOf(e.Servers[0])}
	p.issue("app", p.servers, x509.ExtKeyUsageClientAuth, "127.0.0.1")
	cmdtest.Expect(t, 1, "the other servers would reject this server", reload...)
	p.issue("app", p.clients, x509.ExtKeyUsageClientAuth)
	cmdtest.Expect(t, 1, "not valid for its host", reload...)

	p.issue("app", p.clients, x509.ExtKeyUsageClientAuth, "127.0.0.1")
	for _, s := range e.Servers {
		cmdtest.AppendConfig(t, s, "ssl.quorum.clientHostnameVerification=false")
		cmdtest.Restart(t, s)
	}
	p.issue("app", p.clients, x509.ExtKeyUsageClientAuth)
	cmdtest.Expect(t, 0, "reloaded", reload...)
	cmdtest.Restart(t, e.Servers[1])
	cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(e.Servers[0]), "--wait", cmdtest.Timeout.String())
}

func TestStatus_OfTLSOnlyServerNeedsNoClientCertificate(t *testing.T) {
	t.Parallel()
	p := newRolePKI(t)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	cfg := filepath.Join(p.dir, "zoo.cfg")
	cmdtest.WriteAtomically(t, cfg, strings.Join(p.lines("ssl.", "admin.enableServer=false", "dataDir="+filepath.Join(p.dir, "data"),
		fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1"), "\n"))
	t.Cleanup(func() { _ = exec.Command(cmdtest.Binary(t), "stop", cfg).Run() }) // after a failure
	cmdtest.Expect(t, 0, "", "start", cfg)
	cmdtest.Expect(t, 0, "Mode: standalone", "status", cfg)
	p.issue("server", p.servers, x509.ExtKeyUsageServerAuth, "127.0.0.1")
	cmdtest.Expect(t, 0, "Mode: standalone", "status", cfg)
	cmdtest.Expect(t, 0, "", "stop", cfg)
	cmdtest.Expect(t, 1, "no server runs", "status", cfg)
}

// Opening a named pipe blocks until it has a writer, like any file on a hung mount.
func TestHungCertificates_DoNotKeepARestartedPeerOut(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "reload_refused")
	p := newRolePKI(t)
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 2, Config: []string{"admin.enableServer=false", "sslQuorum=true",
		"sslQuorumReloadCertFiles=true", "ssl.quorum.keyStore.location=" + p.file("server"), "ssl.quorum.trustStore.location=" + p.file("servers")}})
	require.NoError(t, os.Rename(p.file("server"), p.file("copy")))
	require.NoError(t, syscall.Mkfifo(p.file("server"), 0o600))
	wait.NoError(t, func() error { // succeeds once a server is reading
		pipe, err := os.OpenFile(p.file("server"), os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err == nil {
			t.Cleanup(func() { pipe.Close() })
		}
		return err
	})
	cmdtest.AppendConfig(t, e.Servers[1], "ssl.quorum.keyStore.location="+p.file("copy"))
	for range 2 { // by the second restart, it is the first server that is reading
		cmdtest.Restart(t, e.Servers[1])
		cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(e.Servers[1]), "--wait", cmdtest.Timeout.String())
	}
}
