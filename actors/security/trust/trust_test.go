package trust

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

// expired returns the template of an expired certificate for a name and hosts.
func expired(name string, hosts ...string) certtest.Template {
	w := certtest.NamedTemplate(name, hosts...)
	w.NotBefore, w.Expiry = time.Now().Add(-100*24*time.Hour), time.Now().Add(-10*24*time.Hour)
	return w
}

// The cases are certificates found in existing deployments, each with Java's verdict.
func TestChains_MatchJavasVerdicts(t *testing.T) {
	old := expired("old authority")
	old.IsCA = true
	oldCA := certtest.SelfSigned(t, old)
	ca, untrusted := certtest.NewCA(t, "authority"), certtest.NewCA(t, "stranger")
	own, forServers := certtest.SelfSigned(t, expired("own")), certtest.NamedTemplate("server")
	forServers.ExtKeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	server := certtest.SelfSigned(t, forServers)
	withSHA1 := certtest.NamedTemplate("sha1")
	withSHA1.SHA1 = true
	limited := certtest.NamedTemplate("limited")
	limited.UnknownCriticalExtension = true
	middle := certtest.NamedTemplate("middle")
	middle.IsCA = true
	between := ca.Issue(t, middle)
	noCA := ca.Issue(t, certtest.NamedTemplate("no authority"))

	serverWithSHA1, lateMiddle := forServers, expired("late middle")
	serverWithSHA1.SHA1, lateMiddle.IsCA = true, true
	late := ca.Issue(t, lateMiddle)

	a := New([]*x509.Certificate{oldCA.Certificate, ca.Certificate, own.Certificate, server.Certificate})
	for _, c := range []struct {
		what    string
		shown   []*certtest.Identity
		refused string // a substring of the expected error; "" if the chain is accepted
	}{
		{"in the store, and expired", []*certtest.Identity{own}, ""},
		{"in the store, and for servers only", []*certtest.Identity{server}, ""},
		{"signed by an authority that has expired", []*certtest.Identity{oldCA.Issue(t, certtest.NamedTemplate("x"))}, ""},
		{"signed with SHA-1", []*certtest.Identity{ca.Issue(t, withSHA1)}, ""},
		{"signed with SHA-1, by an authority between", []*certtest.Identity{between.Issue(t, withSHA1), between}, ""},
		{"signed by an authority between", []*certtest.Identity{between.Issue(t, certtest.NamedTemplate("x")), between}, ""},
		{"expired", []*certtest.Identity{ca.Issue(t, expired("late"))}, `the certificate of "CN=late" is valid from`},
		{"for servers only", []*certtest.Identity{ca.Issue(t, forServers)}, `the extended key usage of the certificate of "CN=server" does not allow this use`},
		{"for servers only, with SHA-1", []*certtest.Identity{ca.Issue(t, serverWithSHA1)}, "the extended key usage"},
		{"signed with SHA-1, by an authority between that has expired", []*certtest.Identity{late.Issue(t, withSHA1), late}, `"CN=late middle" is valid from`},
		{"reissued", []*certtest.Identity{certtest.SelfSigned(t, certtest.NamedTemplate("own"))}, `certificate for "CN=own" does not match`},
		{"of an authority that was made anew", []*certtest.Identity{certtest.NewCA(t, "authority").Issue(t, certtest.NamedTemplate("x"))},
			`certificate for "CN=authority" does not match`},
		{"signed by one in the store that is no authority",
			[]*certtest.Identity{server.Issue(t, certtest.NamedTemplate("x"))}, `"CN=server" in the trust store is not marked as a CA`},
		{"with an unknown limit", []*certtest.Identity{ca.Issue(t, limited)}, "unhandled critical extension"},
		{"of a stranger", []*certtest.Identity{untrusted.Issue(t, certtest.NamedTemplate("x"))},
			`neither the certificate of "CN=x" nor that of its issuer "CN=stranger"`},
		{"of a stranger, with SHA-1", []*certtest.Identity{untrusted.Issue(t, withSHA1)}, "CN=stranger"},
		{"signed by somebody who is no authority", []*certtest.Identity{noCA.Issue(t, certtest.NamedTemplate("x")), noCA},
			"cannot sign this kind of certificate"},
		{"signed with SHA-1 by somebody who is no authority", []*certtest.Identity{noCA.Issue(t, withSHA1), noCA}, "x509"},
	} {
		var shown []*x509.Certificate
		for _, i := range c.shown {
			shown = append(shown, i.Certificate)
		}
		chains, err := a.VerifyChains(shown, x509.ExtKeyUsageClientAuth)
		if c.refused == "" && (err != nil || len(chains) == 0) || c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("%s: %v, want %q", c.what, err, c.refused)
		}
	}
}

func TestVerifyHost_MatchesAltNamesOrCommonName(t *testing.T) {
	for _, c := range []struct {
		template certtest.Template
		host     string
		ok       bool
	}{
		{certtest.NamedTemplate("localhost"), "localhost", true},
		{certtest.NamedTemplate("LocalHost"), "localhost", true},
		{certtest.NamedTemplate("*.example.com"), "zk1.example.com", true},
		{certtest.NamedTemplate("*.example.com"), "example.com", false},
		{certtest.NamedTemplate("127.0.0.1"), "127.0.0.1", true},
		{certtest.NamedTemplate("localhost"), "127.0.0.1", false},
		{certtest.NamedTemplate("zk1", "zk2"), "zk1", false}, // the common name is ignored if there is an alternative name
		{certtest.NamedTemplate("zk1", "zk2"), "zk2", true},
		{certtest.NamedTemplate(""), "localhost", false},
	} {
		if err := VerifyHost(certtest.SelfSigned(t, c.template).Certificate, c.host); (err == nil) != c.ok {
			t.Errorf("VerifyHost(%s %v, %s) = %v, want accepted = %t", c.template.Subject, c.template.Hosts, c.host, err, c.ok)
		}
	}
}
