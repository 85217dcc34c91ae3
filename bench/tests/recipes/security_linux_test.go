//go:build integration

package recipes

import (
	"fmt"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

func TestCommands_WorkWithTLSAuthenticationAndChroot(t *testing.T) {
	t.Parallel()
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"server.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM()})
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	binary := servertest.TroupeBinary(t) // built before the deadline starts
	server, err := servers.Start(wait.Context(t), servers.ServerSpec{Kind: servers.Troupe, Binary: binary, Dir: t.TempDir(),
		Config: []string{fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1", "ssl.clientAuth=none",
			"ssl.keyStore.location=" + filepath.Join(dir, "server.pem")}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Kill()) })
	observe(t, server.Addr).create("/app", "")
	as := func(user, command string, args ...string) *process {
		login := []string{command, "--tls-ca", filepath.Join(dir, "ca.pem"), "--auth", "digest:" + user + ":password"}
		return troupe(t, fmt.Sprintf("127.0.0.1:%d/app", ports[0]), append(login, args...)...)
	}

	as("alice", "lock", append([]string{"--acl", "auth::cdrwa", lockPath}, holdUntilEOF...)...).line("token")
	as("alice", "locks", lockPath).expectExit(0, "holding")
	as("alice", "lock", "--no-wait", lockPath, "--", "true").expectExit(124, "is held")
	as("bob", "lock", lockPath, "--", "true").expectExit(125, "this client may not read /locks/job (NoAuth); pass --acl")
	as("bob", "lock", "--acl", "auth::cdrwa", lockPath, "--", "true").expectExit(125, "an ACL forbids this to your user; check the path, and whether --server needs a chroot")
	partial := as("bob", "locks", "/")
	if partial.expectExit(1, "skipping /locks/job"); partial.printed("Nobody") {
		t.Error("locks says that nobody holds a lock, although it could not read all")
	}
	as("bob", "locks", "--json", "/").expectExit(1, `"code":"NoAuth","contenders":[],"unreadable":1}`)
	as("bob", "lock", "--acl", "auth::cdrwa", "/locks/other", "--", "true").expectExit(0, "")
	observe(t, server.Addr).create("/app/open", "")
	for _, command := range []string{"lock", "register"} {
		as("alice", command, "--acl", "auth::cdrwa", "/open", "--", "true").expectExit(0, "--acl does not protect /open")
	}

	file := filepath.Join(dir, "web")
	as("alice", "register", "--acl", "auth::cdrwa", "--data", "10.0.0.2:80", "/web", "--", "sh", "-c", "echo ready; cat").line("ready")
	as("bob", "mirror", "--instances", "/web", file).expectExit(1, "an ACL forbids this")
	as("alice", "mirror", "--once", "--instances", "/web", file).expectExit(0, "")
	awaitFile(t, file, "10.0.0.2:80\n")
}
