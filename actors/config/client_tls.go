package config

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
)

// ClientTLS returns a function that builds the TLS configuration for a host, from the Java system properties that
// zkCli.sh would pass. It returns nil if they do not enable TLS.
//
// Go's client cannot keep every list of cipher suites: see clientSuites. If a server then selects a suite that the
// properties do not list, the connection is used, and warn is called once.
func ClientTLS(java map[string]string, warn func(string)) (func(host string) *tls.Config, error) {
	if !strings.EqualFold(java["zookeeper.client.secure"], "true") {
		return nil, nil
	}
	p := newParser("client")
	for _, name := range slices.Sorted(maps.Keys(java)) {
		key, ours := strings.CutPrefix(name, "zookeeper.")
		if ours && strings.HasPrefix(key, clientPrefix) && !strings.HasPrefix(key, quorumPrefix) && name != clientSuitesProperty {
			p.applyEntry(entry{key: name, value: java[name], file: p.file, name: key}, p.ruleFor(key))
		}
	}
	for _, l := range p.deferredLines[needClientTLS] {
		l.rule(p, l.entry)
	}
	p.checkProtocols()
	if len(p.problems) > 0 {
		return nil, p.problems
	}
	stores, err := tlsstore.Stores{Key: p.tls.clients.key, Trust: p.tls.clients.trust, ClientKey: p.tls.clientRoles.clientKey}.ForDialing().Open()
	if err != nil {
		return nil, err
	}
	now, protocols := stores.Current(), p.tls.secure.Protocols
	c := &tls.Config{Certificates: trust.SortKeysByPreference(now.Keys, x509.ExtKeyUsageClientAuth), MinVersion: protocols[0], MaxVersion: protocols[1]}
	listed := parseClientSuites(java[clientSuitesProperty])
	if err := listed.applyTo(c); err != nil {
		return nil, err
	}
	var warnOnce sync.Once
	revoked := revocation.New(p.tls.clients.trust.Revocation)
	unrevoked := func(chains [][]*x509.Certificate) error { return revoked.CheckAnyChain(context.Background(), chains) }
	return func(host string) *tls.Config {
		if p.tls.skipClientHostnameCheck { // ssl.hostnameVerification=false accepts any certificate that a trusted CA has signed
			host = ""
		}
		forHost := now.Trust.ClientConfig(c, host, unrevoked)
		verifyCertificate := forHost.VerifyConnection
		forHost.VerifyConnection = func(cs tls.ConnectionState) error {
			err := verifyCertificate(cs)
			if warning := listed.warningFor(cs.CipherSuite); err == nil && warning != "" {
				warnOnce.Do(func() { warn(warning) })
			}
			return err
		}
		return forHost
	}, nil
}

const clientSuitesProperty = "zookeeper." + clientPrefix + "ciphersuites"

// clientSuites is a client's list of cipher suites, by their Java names. Go's client always offers all suites of TLS 1.3,
// and lacks some of TLS 1.2, such as those with DHE. If it has none of the listed ones, it offers its default.
type clientSuites struct{ tls12, tls13 []string }

func parseClientSuites(list string) (s clientSuites) {
	for name := range strings.SplitSeq(list, ",") {
		switch name = trim(name); {
		case name == "", strings.HasSuffix(name, "_SCSV"): // a signal, not a suite
		case strings.HasPrefix(name, "TLS_AES_"), strings.HasPrefix(name, "TLS_CHACHA20_"):
			s.tls13 = append(s.tls13, name)
		default:
			s.tls12 = append(s.tls12, name)
		}
	}
	return s
}

func (s clientSuites) isEmpty() bool { return len(s.tls12)+len(s.tls13) == 0 }

// applyTo restricts a configuration to the listed suites as far as possible, and to the TLS versions that have one.
func (s clientSuites) applyTo(c *tls.Config) error {
	if s.isEmpty() {
		return nil
	}
	if len(s.tls13) == 0 {
		c.MaxVersion = tls.VersionTLS12
	}
	if len(s.tls12) == 0 {
		c.MinVersion = tls.VersionTLS13
	}
	if c.MinVersion > c.MaxVersion {
		return fmt.Errorf("%s: %s", clientSuitesProperty, noVersionForSuites)
	}
	for _, name := range s.tls12 {
		if id, implemented := suiteByName(name); implemented {
			c.CipherSuites = append(c.CipherSuites, id)
		}
	}
	return nil
}

// warningFor returns a warning if the suite that a server has selected is not listed, and otherwise "".
func (s clientSuites) warningFor(selected uint16) string {
	name := tls.CipherSuiteName(selected)
	if s.isEmpty() || slices.Contains(s.tls12, name) || slices.Contains(s.tls13, name) {
		return ""
	}
	cause := "Troupe implements none of the listed TLS 1.2 suites"
	if tlsserver.IsTLS13Suite(selected) {
		cause = "Troupe's commands cannot restrict the TLS 1.3 suites that they offer, so only the server can enforce the list"
	}
	return fmt.Sprintf("the connection uses %s, which %s does not list: %s", name, clientSuitesProperty, cause)
}
