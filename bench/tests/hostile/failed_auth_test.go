//go:build integration

package hostile

import (
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/security/certtest"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// TestFailedAuth_DoesNotAffectOtherClients checks that clients that fail authentication do not slow down others on the same port. With
// TROUPE_HOSTILE=long there are ten thousand of them, and as many half-open TLS handshakes.
func TestFailedAuth_DoesNotAffectOtherClients(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "client_memory_evicted", "descriptors_evicted")
	if measureApache {
		t.Skip("Apache ZooKeeper has no bound for them")
	}
	t.Parallel()
	dir, ca := t.TempDir(), certtest.NewCA(t, "ca")
	certtest.Write(t, dir, map[string][]byte{"key.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM(),
		"jaas.conf": []byte(`Server { DigestLoginModule required user_bob="secret"; };`)})
	wrong := session(&wire.Sasl{Token: []byte{}}, &wire.Sasl{Token: []byte(`username="bob",realm="zk-sasl-md5",nonce="x"`)})
	all := []attacker{{name: "failed logins", conns: 300, send: bytesOf(wrong), wantCodes: []wire.ErrorCode{wire.AuthFailed}, closed: true, memory: 120}}
	if long {
		all[0].conns, all[0].duration, all[0].memory = 10_000, 8*time.Second, 500
		all = append(all,
			attacker{name: "hellos, and silence", conns: 10_000, duration: 8 * time.Second, send: bytesOf(clientHello(t)), closed: true, memory: 500})
	}
	for _, a := range all {
		t.Run(a.name, func(t *testing.T) {
			s := startServer(t, "client.portUnification=true", "java.security.auth.login.config="+filepath.Join(dir, "jaas.conf"),
				"ssl.handshakeDetectionTimeoutMillis=1000",
				"ssl.keyStore.location="+filepath.Join(dir, "key.pem"), "ssl.trustStore.location="+filepath.Join(dir, "ca.pem"))
			attackWithBystander(t, &a, s, newBystander(t, s.Addr))
		})
	}
}
