package connectivity

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/security/certtest"
	"troupe/cluster/membership"
	"troupe/wire"
)

// selfSigned writes a key and its certificate for a host into one PEM file.
func selfSigned(t *testing.T, host string) string {
	t.Helper()
	template := certtest.NamedTemplate(host, host)
	template.IsCA = true
	template.CRL = []string{"ldap:///cn=ca"}
	path := filepath.Join(t.TempDir(), "store.pem")
	require.NoError(t, os.WriteFile(path, certtest.SelfSigned(t, template).PEM(t), 0o600))
	return path
}

// The check warns about peers and clients that would be refused, and about host names that do not resolve.
func TestCheck_WarnsAboutRefusedPeersAndClients(t *testing.T) {
	t.Parallel()
	lookup := func(_ context.Context, host string) ([]string, error) {
		if host != "localhost" {
			return nil, errors.New("no such host: " + host)
		}
		return []string{"127.0.0.1"}, nil
	}
	for _, c := range []struct{ name, host, second, more, shell, want string }{
		{"all is well", "localhost", "localhost", "", "", ""},
		{"another host", "elsewhere", "localhost", "", "", "ssl.quorum.hostnameVerification=false disables this check|TLS clients"},
		{"any host", "elsewhere", "localhost", "ssl.quorum.hostnameVerification=false\n", "", "TLS clients"},
		{"a list by LDAP", "localhost", "localhost", "ssl.quorum.crl=true\n", "", "ssl.quorum.crl=true refuses certificates like this server's (CN=localhost)"},
		{"an unknown name", "localhost", "gone", "", "", "server.2 is unreachable from this server: no such host: gone"},
		{"the shell's certificate", "localhost", "localhost", "", "stranger",
			`TLS clients with the settings in CLIENT_JVMFLAGS would be rejected: the client's certificate is not trusted`},
	} {
		store, dir := selfSigned(t, c.host), t.TempDir()
		text := "dataDir=" + dir +
			"\nclientPort=0\nsecureClientPort=2281\ninitLimit=10\nsyncLimit=5\nsslQuorum=true\nserver.1=localhost:2888:3888\nserver.2=" +
			c.second + ":2889:3889\n" + c.more
		for _, prefix := range []string{"ssl.quorum.", "ssl."} {
			text += prefix + "keyStore.location=" + store + "\n" + prefix + "trustStore.location=" + store + "\n"
		}
		path := filepath.Join(dir, "zoo.cfg")
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o600), os.WriteFile(filepath.Join(dir, "myid"), []byte("1"), 0o600)); err != nil {
			t.Fatal(err)
		}
		cfg, _, err := config.Load(path)
		if err != nil {
			t.Fatal(err)
		}
		if c.shell != "" {
			own := selfSigned(t, c.shell)
			flags := "CLIENT_JVMFLAGS='-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location=" + own +
				" -Dzookeeper.ssl.trustStore.location=" + store + "'\n"
			if err := os.WriteFile(filepath.Join(dir, "java.env"), []byte(flags), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		var out strings.Builder
		Check(t.Context(), path, &cfg, lookup, &out)
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		if want := strings.Split(c.want, "|"); len(lines) != len(want) || !strings.Contains(lines[0], want[0]) ||
			!strings.Contains(lines[len(lines)-1], want[len(want)-1]) || c.want == "" && lines[0] != "" {
			t.Errorf("%s: got %q, want %q", c.name, out.String(), c.want)
		}
	}
}

// The myid files of two servers are swapped, so one would listen on the other's address. The other's name resolves to
// loopback.
func TestCheck_WarnsAboutTheOwnAddress(t *testing.T) {
	t.Parallel()
	lookup := func(_ context.Context, host string) ([]string, error) {
		return map[string][]string{"here": {"127.0.0.1"}, "there": {"192.0.2.1"}}[host], nil
	}
	for _, c := range []struct {
		self int
		all  bool // the server listens on all IP addresses (quorumListenOnAllIPs)
		want string
	}{{1, false, "here resolves to the loopback address 127.0.0.1"}, {1, true, ""},
		{2, false, "myid names server 2, but this machine does not have that server's address, 192.0.2.1"}, {2, true, ""}} {
		cfg := config.Default()
		cfg.MyID, cfg.QuorumListenOnAllIPs = wire.ServerID(c.self), c.all
		for i, host := range []string{"here", "there"} {
			cfg.Servers = append(cfg.Servers, membership.Server{ID: wire.ServerID(i + 1), Host: host, QuorumPort: 2888, ElectionPort: 3888})
		}
		var out strings.Builder
		if got, want := Check(t.Context(), "", &cfg, lookup, &out), strings.HasPrefix(c.want, "myid"); got != want {
			t.Errorf("server %d: foreign address = %t, want %t", c.self, got, want)
		}
		if !strings.Contains(out.String(), c.want) || c.want == "" && out.Len() > 0 {
			t.Errorf("server %d: got warnings %q, want %q", c.self, out.String(), c.want)
		}
	}
}
