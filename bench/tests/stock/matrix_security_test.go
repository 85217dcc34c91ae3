//go:build integration

package stock_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"testing"

	"troupe/actors/security/certtest"
	"troupe/actors/security/sasl"
	"troupe/bench/servers"
	zkclient "troupe/wire/client"
)

// security says how the clients of a matrix connect, or what a library supports.
type security struct{ mTLS, sasl bool }

var (
	plaintext   = security{}
	mTLSAndSASL = security{mTLS: true, sasl: true}
	securities  = []security{plaintext, {mTLS: true}, {sasl: true}, mTLSAndSASL}
)

func (s security) String() string {
	return map[security]string{plaintext: "plaintext", {mTLS: true}: "mTLS", {sasl: true}: "SASL", mTLSAndSASL: "mTLS+SASL"}[s]
}

// covers reports whether a library that supports s can connect in the given way.
func (s security) covers(needed security) bool {
	return (s.mTLS || !needed.mTLS) && (s.sasl || !needed.sasl)
}

// testUser is the user of the test's own sessions. Each driver has another, so that it is a client of its own for fair
// queuing.
const testUser = "test"

func passwordOf(user string) string { return "password-of-" + user }

// credentials has the certificates and passwords of a matrix.
type credentials struct {
	security
	dir        string
	ca         *certtest.Identity
	identities map[string]*certtest.Identity // by user, and for "server"
}

func newCredentials(t *testing.T, s security, users []string) *credentials {
	c := &credentials{security: s, dir: t.TempDir(), ca: certtest.NewCA(t, "ca"), identities: map[string]*certtest.Identity{}}
	const module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
	files, options := map[string][]byte{"ca.pem": c.ca.CertificatePEM()}, ""
	for _, user := range append(users, testUser, "server") {
		c.identities[user] = c.ca.Issue(t, certtest.NamedTemplate(user, "127.0.0.1", "localhost")) // Java verifies the name by default
		files[user+".pem"] = c.identities[user].PEM(t)
		files[user+".jaas"] = fmt.Appendf(nil, "Client { %s username=%q password=%q; };", module, user, passwordOf(user))
		options += fmt.Sprintf(" user_%s=%q", user, passwordOf(user))
	}
	files["server.jaas"] = []byte("Server { " + module + options + "; };")
	certtest.Write(t, c.dir, files)
	return c
}

func (c *credentials) path(name string) string { return filepath.Join(c.dir, name) }

// configure makes the servers reject every client that does not authenticate. Their port also accepts plaintext, for
// four-letter words.
func (c *credentials) configure(spec *servers.EnsembleSpec) {
	if c.mTLS {
		spec.Config = append(spec.Config, "client.portUnification=true", "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
			"authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
			"ssl.handshakeDetectionTimeoutMillis=60000", // a JVM on a busy machine needs seconds for its first ClientHello
			"ssl.keyStore.location="+c.path("server.pem"), "ssl.trustStore.location="+c.path("ca.pem"))
	}
	if !c.sasl {
		if c.mTLS {
			spec.Config = append(spec.Config, "enforce.auth.enabled=true", "enforce.auth.schemes=x509")
		}
		return
	}
	spec.Config = append(spec.Config, "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "sessionRequireClientSASLAuth=true")
	if jaas := "java.security.auth.login.config=" + c.path("server.jaas"); spec.Kind == servers.Apache {
		spec.Args = append(spec.Args, "-D"+jaas, "-Dzookeeper.fips-mode=false")
	} else {
		spec.Config = append(spec.Config, jaas)
	}
}

// driverEnv returns the variables from which a driver takes a user's credentials.
func (c *credentials) driverEnv(user string) (env []string) {
	if c.mTLS {
		env = append(env, "DRIVER_IDENTITY="+c.path(user+".pem"), "DRIVER_CA="+c.path("ca.pem"))
	}
	if c.sasl {
		env = append(env, "DRIVER_USER="+user, "DRIVER_PASSWORD="+passwordOf(user), "DRIVER_JAAS="+c.path(user+".jaas"))
	}
	return env
}

// tlsConfig returns the configuration for either side of a connection, or nil without TLS. Each write of up to 16 KiB
// is one record.
func (c *credentials) tlsConfig(user string) *tls.Config {
	if !c.mTLS {
		return nil
	}
	own, pool := c.identities[user], x509.NewCertPool()
	pool.AddCert(c.ca.Certificate)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{own.Certificate.Raw}, PrivateKey: own.Key}},
		RootCAs: pool, ServerName: "127.0.0.1", ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert, DynamicRecordSizingDisabled: true}
}

// clientOptions returns the options for a session of the test itself.
func (c *credentials) clientOptions(addrs ...string) zkclient.Options {
	o := zkclient.Options{Servers: addrs, SessionTimeout: waitTimeout, ConnectTimeout: waitTimeout}
	if c.mTLS {
		o.TLS = zkclient.SameTLS(c.tlsConfig(testUser))
	}
	if c.sasl {
		o.Login = func(string) (zkclient.Login, error) {
			return sasl.NewDigestClient(testUser, sasl.Password(passwordOf(testUser))), nil
		}
	}
	return o
}
