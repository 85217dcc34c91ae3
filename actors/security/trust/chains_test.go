package trust

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"slices"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

// The standard library checks no chain with a SHA-1 signature, so each rule of RFC 5280 needs a case here.
func TestChains_WithSHA1ObeyTheConstraintsOfTheirIntermediates(t *testing.T) {
	intermediate := func(name string) certtest.Template {
		return certtest.Template{Subject: pkix.Name{CommonName: name}, IsCA: true}
	}
	root := certtest.NewCA(t, "root")
	upper := root.Issue(t, intermediate("upper"))
	lower := upper.Issue(t, intermediate("lower"))
	leaf := lower.Issue(t, certtest.Template{SHA1: true})
	for what, c := range map[string]struct {
		change   func(upper *x509.Certificate)
		accepted bool
	}{
		"no constraint":      {change: func(*x509.Certificate) {}, accepted: true},
		"no key usage":       {change: func(c *x509.Certificate) { c.KeyUsage = 0 }, accepted: true},
		"path length 1":      {change: func(c *x509.Certificate) { c.MaxPathLen = 1 }, accepted: true},
		"path length 0":      {change: func(c *x509.Certificate) { c.MaxPathLen = 0 }},
		"not a CA":           {change: func(c *x509.Certificate) { c.IsCA = false }},
		"no CA extension":    {change: func(c *x509.Certificate) { c.BasicConstraintsValid = false }},
		"version 1":          {change: func(c *x509.Certificate) { c.Version = 1 }},
		"may not issue":      {change: func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageDigitalSignature }},
		"a name constraint":  {change: func(c *x509.Certificate) { c.PermittedDNSDomains = []string{"example.com"} }},
		"an unknown limit":   {change: func(c *x509.Certificate) { c.UnhandledCriticalExtensions = []asn1.ObjectIdentifier{{1, 2}} }},
		"not yet valid":      {change: func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) }},
		"another name":       {change: func(c *x509.Certificate) { c.RawSubject = root.Certificate.RawSubject }},
		"another public key": {change: func(c *x509.Certificate) { c.PublicKey = root.Certificate.PublicKey }},
	} {
		changed := *upper.Certificate
		c.change(&changed)
		shown := []*x509.Certificate{leaf.Certificate, lower.Certificate, &changed}
		if _, err := New([]*x509.Certificate{root.Certificate}).VerifyChains(shown, x509.ExtKeyUsageClientAuth); (err == nil) != c.accepted {
			t.Errorf("%s: error %v, want accepted = %t", what, err, c.accepted)
		}
	}
}

func TestClientConfig_VerifiesTheServer(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	anchors := New([]*x509.Certificate{ca.Certificate})
	server := []*x509.Certificate{ca.Issue(t, certtest.NamedTemplate("zk1")).Certificate}
	untrusted := []*x509.Certificate{certtest.SelfSigned(t, certtest.NamedTemplate("zk1")).Certificate}
	good := func([][]*x509.Certificate) error { return nil }
	revoked := func([][]*x509.Certificate) error { return errors.New("revoked") }
	for what, c := range map[string]struct {
		anchors  *Anchors
		shown    []*x509.Certificate
		host     string
		further  func([][]*x509.Certificate) error
		accepted bool
	}{
		"its host":       {anchors: anchors, shown: server, host: "zk1", accepted: true},
		"any host":       {anchors: anchors, shown: server, further: good, accepted: true},
		"another host":   {anchors: anchors, shown: server, host: "zk2", further: good},
		"revoked":        {anchors: anchors, shown: server, host: "zk1", further: revoked},
		"untrusted":      {anchors: anchors, shown: untrusted, host: "zk1", further: good},
		"no certificate": {anchors: anchors},
		"no trust store": {shown: server},
	} {
		config := c.anchors.ClientConfig(&tls.Config{}, c.host, c.further)
		if err := config.VerifyConnection(tls.ConnectionState{PeerCertificates: c.shown}); (err == nil) != c.accepted {
			t.Errorf("%s: error %v, want accepted = %t", what, err, c.accepted)
		}
		if config.ServerName != c.host || !config.InsecureSkipVerify || !slices.Equal(config.CipherSuites, ClientSuites()) {
			t.Errorf("%s: got %+v; want the host's name, Java's suites, and no verification by crypto/tls", what, config)
		}
		if (c.anchors.Pool() == nil) != (c.anchors == nil) {
			t.Errorf("%s: the announced CAs are %v, want some exactly if there is a trust store", what, c.anchors.Pool())
		}
	}
}
