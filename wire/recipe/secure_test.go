package recipe_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// fatalT lets an example call helpers that use a testing.TB only to fail.
type fatalT struct{ testing.TB }

func (fatalT) Helper()           {}
func (fatalT) Fatal(args ...any) { log.Fatal(args...) }

// startSecureServer starts a server with the client settings and the ACLs of the production guide. The directory has the guide's files.
func startSecureServer() (address, dir string, stop func()) {
	dir, err := os.MkdirTemp("", "recipe")
	check(err)
	t := fatalT{}
	ca := certtest.NewCA(t, "Troupe CA")
	certtest.Write(t, dir, map[string][]byte{
		"ca.pem":     ca.CertificatePEM(),
		"server.pem": ca.Issue(t, certtest.NamedTemplate("zk1", "127.0.0.1")).PEM(t),
		"client.pem": ca.Issue(t, certtest.NamedTemplate("client", "127.0.0.1")).PEM(t),
		"jaas.conf":  []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="se:cret"; };`),
		"app.auth":   []byte("sasl:app:se:cret\n"),
	})
	ports, err := servers.ReserveFreePorts(1)
	check(err)
	certtest.Write(t, dir, map[string][]byte{"zoo.cfg": fmt.Appendf(nil, `dataDir=%[1]s/data
admin.enableServer=false
secureClientPort=%[2]d
secureClientPortAddress=127.0.0.1
ssl.keyStore.location=%[1]s/server.pem
ssl.trustStore.location=%[1]s/ca.pem
java.security.auth.login.config=%[1]s/jaas.conf
sessionRequireClientSASLAuth=true`, dir, ports[0])})
	cfg, _, err := config.Load(filepath.Join(dir, "zoo.cfg"))
	check(err)
	server, err := actors.Start(&cfg, actors.Options{})
	check(err)
	restrictRoot(server.SecureAddr().String(), dir)
	return server.SecureAddr().String(), dir, func() {
		server.Stop()
		servers.ReleasePorts(ports...)
		check(os.RemoveAll(dir))
	}
}

// restrictRoot leaves the user app only its own top-level znode.
func restrictRoot(address, dir string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c, err := connectSecurely(ctx, address, dir)
	check(err)
	conn, err := c.Conn(ctx)
	check(err)
	_, err = conn.Create(ctx, "/app", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "app"}}}, wire.ModePersistent)
	check(err)
	_, err = conn.SetACL(ctx, "/", []wire.ACL{{Perms: wire.PermRead, ID: wire.ID{Scheme: "world", ID: "anyone"}}}, client.AnyVersion)
	check(errors.Join(err, c.Close(ctx)))
}

func TestWithSASL_ConnectFailsForAWrongPassword(t *testing.T) {
	address, dir, stop := startSecureServer()
	defer stop()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "app.auth"), []byte("sasl:app:wrong"), 0o600))
	if _, err := connectSecurely(wait.Context(t), address, dir); !errors.Is(err, client.ErrLogin) {
		t.Errorf("Connect: %v, want ErrLogin", err)
	}
}

// 'go doc' shows no examples, so the package comment repeats the function.
func TestDoc_HasTheFunctionThatTheExampleRuns(t *testing.T) {
	function := func(file string) []string {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		lines := strings.Split(strings.ReplaceAll(string(source), "\n//\t", "\n"), "\n")
		start := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "func connectSecurely(") })
		if start < 0 {
			t.Fatalf("%s lacks the function connectSecurely", file)
		}
		return lines[start : start+slices.Index(lines[start:], "}")]
	}
	if doc, example := function("doc.go"), function("example_secure_test.go"); !slices.Equal(doc, example) {
		t.Errorf("doc.go has\n%s\nand the example\n%s", strings.Join(doc, "\n"), strings.Join(example, "\n"))
	}
}
