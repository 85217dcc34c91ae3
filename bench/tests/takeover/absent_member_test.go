//go:build integration

package takeover

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// securedCluster is an ensemble of three with two users: one authenticates by SASL, and one by a certificate. Its third member
// never starts.
type securedCluster struct {
	*cluster
	tlsPorts []int
	tls      *tls.Config
}

// The znodes of the two users, each of which only its owner may change.
var owners = map[string]wire.ID{"/sasl": {Scheme: "sasl", ID: "app"}, "/x509": {Scheme: "x509", ID: "CN=app"}}

func secure(c *cluster) *securedCluster {
	c.Helper()
	dir, ca := c.TempDir(), certtest.NewCA(c.T, "clients")
	certtest.Write(c.T, dir, map[string][]byte{
		"server.pem": ca.Issue(c.T, certtest.NamedTemplate("server", "127.0.0.1")).PEM(c.T),
		"ca.pem":     ca.CertificatePEM(),
		"jaas.conf":  []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret"; };`),
	})
	ports, err := servers.ReserveFreePorts(len(c.sites))
	require.NoError(c.T, err)
	for i, s := range c.sites {
		s.dropLines("admin.enableServer=") // a backup needs the admin server
		s.config = append(s.config, "tickTime=500", "maxSessionTimeout=60000",
			"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
			"java.security.auth.login.config="+filepath.Join(dir, "jaas.conf"),
			fmt.Sprint("secureClientPort=", ports[i]), "secureClientPortAddress=127.0.0.1",
			"ssl.keyStore.location="+filepath.Join(dir, "server.pem"), "ssl.trustStore.location="+filepath.Join(dir, "ca.pem"))
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.CertificatePEM())
	return &securedCluster{cluster: c, tlsPorts: ports,
		tls: &tls.Config{RootCAs: roots, ServerName: "127.0.0.1", Certificates: ca.Issue(c.T, certtest.NamedTemplate("app")).TLS()}}
}

func (s *site) dropLines(prefix string) {
	s.config = slices.DeleteFunc(s.config, func(line string) bool { return strings.HasPrefix(line, prefix) })
}

// asOwners does something to each user's znode, as that user, through the first server.
func (c *securedCluster) asOwners(do func(conn *client.Conn, path string) error) {
	c.Helper()
	for path, o := range map[string]client.Options{
		"/sasl": {Servers: []string{c.sites[0].Addr}, Login: client.PasswordLogin("app", "secret")},
		"/x509": {Servers: []string{fmt.Sprint("127.0.0.1:", c.tlsPorts[0])}, TLS: func(string) *tls.Config { return c.tls }},
	} {
		conn := dial(c.T, o)
		if err := do(conn, path); err != nil {
			c.Errorf("%s, as its owner: %v", path, err)
		}
		require.NoError(c.T, conn.Close(wait.WithTimeout(c.T, waitTimeout)))
	}
}

func (c *securedCluster) create(conn *client.Conn, path string) error {
	_, err := conn.Create(wait.WithTimeout(c.T, waitTimeout), path, nil, []wire.ACL{{Perms: wire.PermAll, ID: owners[path]}}, wire.ModePersistent)
	return err
}

func (c *securedCluster) set(conn *client.Conn, path string) error {
	_, err := conn.Set(wait.WithTimeout(c.T, waitTimeout), path, []byte("new"), -1)
	return err
}

// run runs a command that has to succeed. The zoo.cfg of a server that has never started is written first.
func (c *securedCluster) run(server int, args ...string) string {
	c.Helper()
	if s := c.sites[server]; s.Server == nil {
		lines := append(slices.Clone(s.config), "dataDir="+filepath.Join(s.dir, "data"))
		require.NoError(c.T, os.WriteFile(filepath.Join(s.dir, "zoo.cfg"), []byte(strings.Join(lines, "\n")), 0o600))
	}
	out, err := c.command(server, args...)
	require.NoError(c.T, err)
	return out
}

// wantAllFeatures waits for the quorum without connecting a client, and then checks that the users can write.
func (c *securedCluster) wantAllFeatures(writes ...func(*client.Conn, string) error) {
	c.Helper()
	for i := range 2 {
		wait.NoError(c.T, func() error {
			out, _ := c.command(i, "ensemble", "health") // fails, since the ensemble is degraded
			if !strings.Contains(out, "server 3 is down or not connected to the leader") {
				return fmt.Errorf("the health of server %d:\n%s", i+1, out)
			}
			return nil
		})
	}
	for _, write := range writes {
		c.asOwners(write)
	}
}

// formerData returns a backup and an export of a tree that has the users' znodes.
func formerData(t *testing.T) (backup, export string) {
	t.Helper()
	c := secure(newCluster(t, 1))
	c.sites[0].dropLines("server.")
	c.sites[0].troupe()
	c.asOwners(c.create)
	backup, export = t.TempDir(), filepath.Join(t.TempDir(), "export")
	c.run(0, "backup", "--to", backup)
	c.kill(0)
	c.run(0, "export", "--to", export)
	return backup, export
}

func TestAbsentMember_SecuredEnsembleHasAllFeaturesWithAQuorum(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	backup, export := formerData(t)
	restore := func(c *securedCluster) {
		c.run(0, "restore", "--from", backup)
		c.run(1, "restore", "--from", backup)
	}
	for name, test := range map[string]func(*securedCluster){
		"first start": func(c *securedCluster) {
			c.startAndServe(0, 1)
			c.wantAllFeatures(c.create, c.set)
		},
		"import": func(c *securedCluster) {
			for _, s := range c.sites[:2] {
				require.NoError(c.T, os.CopyFS(filepath.Join(s.dir, "data"), os.DirFS(export)))
			}
			c.startAndServe(0, 1)
			c.wantAllFeatures(c.set)
		},
		"restore, and a restart before the first write": func(c *securedCluster) {
			restore(c)
			c.startAndServe(0, 1)
			c.kill(0, 1)
			c.startAndServe(0, 1)
			c.wantAllFeatures(c.set)
		},
		"recovery": func(c *securedCluster) {
			restore(c)
			for _, s := range c.sites { // a recovery waits for every voter
				s.config[slices.IndexFunc(s.config, func(line string) bool { return strings.HasPrefix(line, "server.3=") })] += ":observer"
			}
			c.run(0, "ensemble", "recover", "--yes")
			c.run(1, "ensemble", "recover", "--yes")
			c.startAndServe(0, 1)
			c.wantAllFeatures(c.set)
		},
		"live migration": func(c *securedCluster) {
			o := newOldEnsemble(c.T, "3.9.6", 1)
			o.leader()
			for _, s := range c.sites {
				s.config = append(s.config, "follow="+o.addresses(0)[0])
			}
			c.startAndServe(0, 1)
			c.put(0, "/before")
			c.has(1, "/before")
			c.kill(0, 1)
			o.kill(0)
			for _, s := range c.sites { // only a forced cutover goes on without a new server
				s.dropLines("follow=")
				s.config = append(s.config, "trustCopiedData=true")
			}
			c.startAndServe(0, 1)
			c.wantAllFeatures(c.create, c.set)
			c.has(0, "/before")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(secure(newCluster(t, 3)))
		})
	}
}
