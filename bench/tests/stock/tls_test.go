//go:build integration

package stock_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// tlsFixture is a server with a TLS-only client port, and the key stores of several clients.
type tlsFixture struct {
	t    *testing.T
	dir  string
	port string
}

func startTLS(t *testing.T) *tlsFixture {
	t.Helper()
	dir, ca, other := t.TempDir(), certtest.NewCA(t, "ca"), certtest.NewCA(t, "other")
	one := ca.Issue(t, certtest.NamedTemplate("one"))
	expired := ca.Issue(t, certtest.Template{Subject: certtest.NamedTemplate("old").Subject, NotBefore: time.Unix(0, 0), Expiry: time.Unix(1e9, 0)})
	certtest.Write(t, dir, map[string][]byte{
		"server.jks": ca.Issue(t, certtest.NamedTemplate("server", "zk1.example")).JKS(t), "trust.jks": ca.TrustJKS(t), "trust.pem": ca.CertificatePEM(),
		"one.p12": one.PKCS12(t), "one.pem": one.PEM(t), "expired.pem": expired.PEM(t),
		"stranger.jks": other.Issue(t, certtest.NamedTemplate("one")).JKS(t), "stranger.pem": other.Issue(t, certtest.NamedTemplate("one")).PEM(t),
	})
	s := start(t, standalone, "client.portUnification=true", "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
		"authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
		"ssl.handshakeDetectionTimeoutMillis=60000", // a JVM on a busy machine needs seconds for its first ClientHello
		"ssl.keyStore.location="+filepath.Join(dir, "server.jks"), "ssl.keyStore.password="+certtest.Password,
		"ssl.trustStore.location="+filepath.Join(dir, "trust.jks"), "ssl.trustStore.password="+certtest.Password)
	_, port, err := net.SplitHostPort(s.here)
	if err != nil {
		t.Fatal(err)
	}
	return &tlsFixture{t, dir, port}
}

// java returns the zkCli command for a key store. The server's host name does not match its certificate.
func (r *tlsFixture) java(ctx context.Context, store string, verifiesHostName bool, command ...string) *exec.Cmd {
	password := "-Dzookeeper.ssl.keyStore.password=" + certtest.Password
	if strings.HasSuffix(store, ".pem") {
		password = "-Dnone" // given a password, Java would treat the key as encrypted
	}
	return exec.CommandContext(ctx, "java", append([]string{"-cp", servertest.ClassPath(r.t), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=info", "-Dzookeeper.client.secure=true",
		"-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
		fmt.Sprintf("-Dzookeeper.ssl.hostnameVerification=%t", verifiesHostName), "-Dzookeeper.ssl.keyStore.location=" + filepath.Join(r.dir, store), password,
		"-Dzookeeper.ssl.trustStore.location=" + filepath.Join(r.dir, "trust.jks"), "-Dzookeeper.ssl.trustStore.password=" + certtest.Password,
		"org.apache.zookeeper.ZooKeeperMain", "-server", "localhost:" + r.port}, command...)...)
}

// awaitOutput runs a client until it has printed all wanted texts, in any order, and then kills it.
func awaitOutput(t *testing.T, cancel context.CancelFunc, cmd *exec.Cmd, want ...string) {
	t.Helper()
	read, write := io.Pipe()
	cmd.Stdout, cmd.Stderr = write, write
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = cmd.Wait() // the client is killed while it still runs
		_ = write.Close()
	}()
	var all []string
	missing := slices.Clone(want)
	for lines := bufio.NewScanner(read); lines.Scan(); {
		all = append(all, lines.Text())
		missing = slices.DeleteFunc(missing, func(w string) bool { return strings.Contains(lines.Text(), w) })
		if len(missing) == 0 {
			cancel()
		}
	}
	if len(missing) > 0 {
		t.Errorf("%q is missing in\n%s", missing, strings.Join(all[max(0, len(all)-40):], "\n"))
	}
}

// TestTLS_ThirdPartyClientsConnect: the Java client and kazoo connect with valid certificates, and get a TLS alert that
// explains an invalid one.
func TestTLS_ThirdPartyClientsConnect(t *testing.T) {
	servertest.SkipUnlessLong(t)
	client(t)
	servertest.RequireDependency(t, kazooMissing())
	r := startTLS(t)
	none, unknown, expired := "alert: certificate_required", "alert unknown ca", "alert certificate expired"
	if kind() == servers.Apache { // Apache sends the same alert for both invalid certificates, and a JVM-dependent one for a missing certificate
		none, unknown, expired = "fatal alert", "alert certificate unknown", "alert certificate unknown"
	}
	java := func(store string, named bool, command ...string) func(context.Context) *exec.Cmd {
		return func(ctx context.Context) *exec.Cmd { return r.java(ctx, store, named, command...) }
	}
	kazoo := func(store string) func(context.Context) *exec.Cmd {
		return func(ctx context.Context) *exec.Cmd {
			return exec.CommandContext(ctx, python, "testdata/kazoo/tls.py", "127.0.0.1:"+r.port, filepath.Join(r.dir, store),
				filepath.Join(r.dir, "trust.pem"))
		}
	}
	for _, c := range []struct {
		name    string
		command func(context.Context) *exec.Cmd
		want    []string
		long    bool // the case runs only with TROUPE_LONG
	}{
		{"PKCS12 and ACLs", java("one.p12", false, "create", "/java", "x", "auth::cdrwa"), []string{"Created /java"}, false},
		{"another authority's", java("stranger.jks", false, "ls", "/"), []string{none}, true},
		{"another host", java("one.pem", true, "ls", "/"), []string{"No subject alternative DNS name matching localhost found"}, true},
		{"kazoo", kazoo("one.pem"), []string{"x509 CN=one"}, false},
		{"kazoo, another authority's", kazoo("stranger.pem"), []string{unknown}, false},
		{"kazoo, expired", kazoo("expired.pem"), []string{expired}, true},
	} {
		if c.long && !servertest.LongTestsEnabled() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 2*waitTimeout)
			defer cancel()
			awaitOutput(t, cancel, c.command(ctx), c.want...)
		})
	}
}
