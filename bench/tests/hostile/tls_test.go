//go:build integration

package hostile

import (
	"crypto/tls"
	"io"
	"net"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/security/certtest"
	"troupe/bench/tests/servertest"
)

// TestAbandonedTLSHandshakes_DoNotAffectOtherClients checks that unfinished TLS handshakes do not slow down established clients on the same port.
func TestAbandonedTLSHandshakes_DoNotAffectOtherClients(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "client_memory_evicted", "descriptors_evicted")
	if measureApache {
		t.Skip("Apache ZooKeeper has no bound for them")
	}
	t.Parallel()
	dir, ca := t.TempDir(), certtest.NewCA(t, "ca")
	certtest.Write(t, dir, map[string][]byte{"key.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM()})
	hello := clientHello(t)
	for _, a := range []attacker{
		{name: "half a record", conns: 400, send: bytesOf(hello[:20]), closed: true, memory: 120},
		{name: "hellos, and silence", conns: 200, every: 200 * time.Millisecond, send: bytesOf(hello), closed: true, memory: 120},
	} {
		t.Run(a.name, func(t *testing.T) {
			s := startServer(t, shortHandshakeTimeout, "client.portUnification=true", "netty.server.outstandingHandshake.limit=100",
				"ssl.handshakeDetectionTimeoutMillis=500",
				"ssl.keyStore.location="+filepath.Join(dir, "key.pem"), "ssl.trustStore.location="+filepath.Join(dir, "ca.pem"))
			attackWithBystander(t, &a, s, newBystander(t, s.Addr))
		})
	}
}

// clientHello returns the first bytes that a TLS client sends.
func clientHello(t *testing.T) []byte {
	t.Helper()
	near, far := net.Pipe()
	go func() {
		_ = tls.Client(near, &tls.Config{ServerName: "127.0.0.1"}).Handshake() // fails, because the pipe has no server
	}()
	defer near.Close()
	b := make([]byte, 1<<14)
	n, err := io.ReadAtLeast(far, b, 100)
	if err != nil {
		t.Fatal(err)
	}
	return b[:n]
}
