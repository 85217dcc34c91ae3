package config

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"

	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/certtest"
)

// TestSecure_ValidatesClientTLSKeys checks the warnings and errors that various client TLS settings cause.
func TestSecure_ValidatesClientTLSKeys(t *testing.T) {
	const port = "secureClientPort=2281\n"
	const stores = "ssl.keyStore.location=/k.pem\nssl.trustStore.location=/t.pem\n"
	const san = "ssl.x509.clientCertIdType=san\n"
	both := [2]uint16{tls.VersionTLS12, tls.VersionTLS13}
	for _, c := range []struct {
		lines string
		want  func(s Secure) bool
		said  string // a substring of the expected warning or error
	}{
		{port + stores, func(s Secure) bool {
			return s.Port == 2281 && s.ClientAuth == tls.RequireAndVerifyClientCert && s.Protocols == both && !s.Only
		}, ""},
		{port + stores + "secureClientPortAddress=::1\nssl.clientAuth=WANT", func(s Secure) bool {
			return s.Address == "::1" && s.ClientAuth == tls.VerifyClientCertIfGiven
		}, ""},
		{port + "ssl.keyStore.location=/k.pem\nssl.clientAuth=none", func(s Secure) bool { return s.ClientAuth == tls.NoClientCert }, ""},
		{"client.portUnification=true\n" + stores, func(s Secure) bool { return s.Unified && s.Port == 0 && s.TLSEnabled() }, ""},
		{port + stores + "ssl.enabledProtocols=TLSv1.2", func(s Secure) bool { return s.Protocols == [2]uint16{tls.VersionTLS12, tls.VersionTLS12} }, ""},
		{port + stores + "ssl.enabledProtocols=TLSv1.1,TLSv1.2", func(s Secure) bool { return s.Protocols[0] == tls.VersionTLS12 }, "TLSv1.1 is not accepted"},
		{port + stores + "ssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_DHE_RSA_WITH_AES_256_GCM_SHA384",
			func(s Secure) bool {
				return s.Protocols[1] == tls.VersionTLS12 && len(s.Suites) == 1
			}, "these cipher suites are not supported, and are ignored: TLS_DHE"},
		{port + stores + "ssl.ciphersuites=TLS_AES_256_GCM_SHA384,TLS_AES_128_GCM_SHA256",
			func(s Secure) bool { return s.Protocols[0] == tls.VersionTLS13 }, ""},
		{port + stores + "X509AuthenticationProvider.superUser=CN=root,O=x", func(s Secure) bool { return s.SuperUser == "CN=root,O=x" }, ""},
		{port + stores + "ssl.clientHostnameVerification=true", func(s Secure) bool { return s.ClientNames }, ""},
		{port + stores + "ssl.clientHostnameVerification=true\nssl.hostnameVerification=false", func(s Secure) bool { return !s.ClientNames }, ""},
		{port + stores + "ssl.client.keyStore.location=\nssl.client.keyStore.passwordPath=\nssl.server.trustStore.passwordPath=",
			func(s Secure) bool { return s.ClientKeyStore.Path == "" && s.ClientKeyStore.PasswordPath == "" }, ""},
		{stores, func(s Secure) bool { return !s.TLSEnabled() }, "only with secureClientPort or client.portUnification=true"},
		{port, nil, "ssl.keyStore.location: not set"},
		{port + "ssl.keyStore.location=/k.pem", nil, "no client certificate could be verified"},
		{port + stores + "ssl.clientAuth=maybe", nil, `want one of "need", "want" or "none"`},
		{port + stores + "ssl.ocsp=true", func(s Secure) bool { return s.TrustStore.Revocation == revocation.Methods{OCSP: true} }, ""},
		{port + stores + san + "ssl.x509.clientCertIdSanMatchType=6", func(s Secure) bool {
			return s.AltName.Kind == 6 && s.AltName.Match.String() == ".*"
		}, ""},
		{port + stores + san + "ssl.x509.clientCertIdSanMatchType=2\nssl.x509.clientCertIdSanMatchRegex=.*\\\\.com\n" +
			"ssl.x509.clientCertIdSanExtractRegex=^([^.]*)\nssl.x509.clientCertIdSanExtractMatcherGroupIndex=1",
			func(s Secure) bool { return s.AltName.Match.String() == `.*\.com` && s.AltName.Group == 1 }, ""},
		{port + stores + san, nil, "clientCertIdSanMatchType is not set"},
		{port + stores + san + "ssl.x509.clientCertIdSanMatchType=0", nil, "type of subject alternative name is not supported"},
		{port + stores + san + "ssl.x509.clientCertIdSanMatchType=6\nssl.x509.clientCertIdSanExtractMatcherGroupIndex=1", nil, "Regex has 0 groups"},
		{port + stores + san + "ssl.x509.clientCertIdSanMatchType=6\nssl.x509.clientCertIdSanMatchRegex=(?=a)", nil, "look-ahead"},
		{port + stores + "ssl.x509.clientCertIdSanMatchType=6", func(s Secure) bool { return s.AltName == nil }, "only with ssl.x509.clientCertIdType=SAN"},
		{port + stores + "ssl.ciphersuites=TLS_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
			func(s Secure) bool { return s.Protocols == [2]uint16{tls.VersionTLS12, tls.VersionTLS13} }, ""},
		{port + stores + "ssl.ciphersuites=TLS_AES_256_GCM_SHA384\nssl.enabledProtocols=TLSv1.2", nil, "no accepted TLS version can use"},
		{"secureClientPort=2181\n" + stores, nil, "must differ from clientPort"},
		{"server.1=a:1:2;2181;2181\n" + stores, nil, "must differ from clientPort"},
		{"secureClientPortAddress=::1", nil, "secureClientPort is not"},
	} {
		got, warnings, err := parseString(enough + c.lines + "\n")
		said := describeWarnings(warnings)
		if err != nil {
			said += err.Error()
		}
		if (err != nil) != (c.want == nil) || err == nil && !c.want(got.Secure) || !strings.Contains(said, c.said) || c.said == "" && said != "" {
			t.Errorf("config:\n%s\ngot %+v and the message %q, want the expected settings and %q", c.lines, got.Secure, said, c.said)
		}
	}
}

// TestSecure_TLSPortSufficesWithoutClientPort: a server without clientPort needs a port for TLS, which may be in its
// server line.
func TestSecure_TLSPortSufficesWithoutClientPort(t *testing.T) {
	const stores = "dataDir=/data\nssl.keyStore.location=/k.pem\nssl.trustStore.location=/t.pem\n"
	for _, line := range []string{"secureClientPort=2281", "server.1=a:1:2;;2281", "server.1=a:1:2;;0.0.0.0:2281\nsecureClientPort=2281"} {
		c, _, err := parseString(stores + line + "\n")
		if err != nil || !c.Secure.Only || c.Secure.Port != 2281 {
			t.Errorf("%s: got %+v, %v; want TLS only, on port 2281", line, c.Secure, err)
		}
		if conf := c.ConfCommandOutput(0, 0); !strings.HasPrefix(conf, "clientPort=-1\nsecureClientPort=2281\n") {
			t.Errorf("Conf() = %s, want clientPort=-1 and secureClientPort=2281 first", conf)
		}
	}
}

// TestLoad_OpensClientStoresAndHidesPasswords: the stores are opened at the start, and no message shows a password.
func TestLoad_OpensClientStoresAndHidesPasswords(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	id := ca.Issue(t, certtest.NamedTemplate("zk1", "localhost"))
	const lines = "dataDir=@/data\nclientPort=2181\nsecureClientPort=2281\nssl.keyStore.location=@/key.jks\nssl.trustStore.location=@/trust.p12\n"
	files := map[string]string{"key.jks": string(id.JKS(t)), "trust.p12": string(ca.TrustPKCS12(t)), "password": certtest.Password + "\r\n"}
	for _, c := range []struct{ lines, problem string }{
		{"ssl.keyStore.password=changeit\nssl.trustStore.password=changeit\n", ""},
		{"ssl.keyStore.passwordPath=@/password\nssl.trustStore.passwordPath=@/password\nssl.keyStore.password=hunter2\n", ""},
		{"ssl.keyStore.password=hunter2\nssl.trustStore.password=changeit\n", "ssl.keyStore.location=@/key.jks: the password is wrong"},
		{"ssl.trustStore.password=changeit\n", "ssl.keyStore.password is not set"},
		{"ssl.keyStore.passwordPath=@/none\nssl.trustStore.password=changeit\n", "the store's password: open @/none"},
	} {
		files["zoo.cfg"] = lines + c.lines
		got, warnings, problems := load(t, files)
		if (problems == "") != (c.problem == "") || !strings.Contains(problems, c.problem) || strings.Contains(warnings+problems, "hunter2") {
			t.Errorf("%s: got %+v\n%s%s\nwant the problem %q, and no password in any message", c.lines, got.Secure, warnings, problems, c.problem)
		}
	}
}

// TestClientTLS_UsesJavaSystemProperties: a client uses the same system properties as a Java client.
func TestClientTLS_UsesJavaSystemProperties(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.p12": ca.Issue(t, certtest.NamedTemplate("one")).PKCS12(t), "trust.jks": ca.TrustJKS(t)})
	properties := map[string]string{"zookeeper.ssl.keyStore.location": dir + "/key.p12", "zookeeper.ssl.keyStore.password": certtest.Password,
		"zookeeper.ssl.trustStore.location": dir + "/trust.jks", "zookeeper.ssl.trustStore.password": certtest.Password,
		"zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty"}
	if c, err := ClientTLS(properties, nil); c != nil || err != nil {
		t.Errorf("ClientTLS without client.secure: enabled = %t, error = %v; want false, nil", c != nil, err)
	}
	properties["zookeeper.client.secure"] = "true"
	server := tls.ConnectionState{PeerCertificates: []*x509.Certificate{ca.Issue(t, certtest.NamedTemplate("one", "localhost")).Certificate}}
	untrusted := tls.ConnectionState{PeerCertificates: []*x509.Certificate{certtest.NewCA(t, "other").
		Issue(t, certtest.NamedTemplate("one", "localhost")).Certificate}}
	check := func(host string, shown tls.ConnectionState) error {
		c, err := ClientTLS(properties, nil)
		if err != nil || len(c(host).Certificates) != 1 {
			t.Fatalf("want one client certificate; error %v", err)
		}
		return c(host).VerifyConnection(shown)
	}
	if check("localhost", server) != nil || check("elsewhere", server) == nil || check("localhost", untrusted) == nil {
		t.Errorf("right host, wrong host and untrusted certificate gave %v, %v, %v; want only the first accepted",
			check("localhost", server), check("elsewhere", server), check("localhost", untrusted))
	}
	properties["zookeeper.ssl.hostnameVerification"] = "false"
	if check("elsewhere", server) != nil || check("elsewhere", untrusted) == nil {
		t.Errorf("without host verification, trusted and untrusted certificates gave %v, %v; want only the first accepted",
			check("elsewhere", server), check("elsewhere", untrusted))
	}
	properties["zookeeper.ssl.keyStore.password"] = "hunter2"
	if _, err := ClientTLS(properties, nil); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("wrong password: got %v, want an error that does not reveal it", err)
	}
}

// TestJavaPattern_BehavesAsInJavaOrIsRefused: a regular expression either has the same meaning as in Java, or is
// refused.
func TestJavaPattern_BehavesAsInJavaOrIsRefused(t *testing.T) {
	for _, same := range []string{`.*`, `^a:b:c\((.+);.+;.+\)$`, `[]a]x`, `[^]a]`, `\[[a-z]`, `\Q[[&&\E`, `(?<name>x)\d{2,3}?`, `a&&b`, `\\0`} {
		if _, err := javaPattern(same); err != nil {
			t.Errorf("%s: %v, want it accepted", same, err)
		}
	}
	for _, other := range []string{`(?=x)`, `(?<!x)y`, `(a)\1`, `a++`, `[a-z&&[^b]]`, `[[:alpha:]]`, `\0101`, `\v`, `(?U)\w`, `(?x) a`, `(`, `\h`} {
		if _, err := javaPattern(other); err == nil {
			t.Errorf("javaPattern(%s) succeeded, want an error", other)
		}
	}
}
