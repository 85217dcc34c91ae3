package config

import (
	"crypto/tls"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"troupe/actors/security/tlsserver"
	"troupe/cluster/membership"
	"troupe/wire/properties"
)

// Secure holds the settings for client TLS, authentication and the audit log.
type Secure struct {
	Address string // host to bind, without brackets; "" is every interface
	Port    int    // 0 if there is no TLS-only port
	// Only disables the plaintext client port, so that all clients must use TLS.
	Only bool
	// Unified accepts both TLS and plaintext on the client port (port unification).
	Unified bool

	tlsserver.Settings

	Login Login
	Audit Audit // the audit log
}

// TLSEnabled reports whether client TLS is enabled.
func (s Secure) TLSEnabled() bool { return s.Port != 0 || s.Unified }

// TLSSettings returns the settings for clients that use TLS, nil if none can.
func (s *Secure) TLSSettings() *tlsserver.Settings {
	if !s.TLSEnabled() {
		return nil
	}
	return &s.Settings
}

const clientPrefix = "ssl."

// secureKeys returns the keys about TLS for clients.
func secureKeys(t *tlsKeys) []Key {
	s := &t.secure
	list := slices.Concat(storeKeys(&t.clients, "clients"),
		roleStoreKeys(&t.clientRoles,
			"the key store with the certificate that the server and its commands present to a TLS client port; by default ssl.keyStore",
			"the trust store that verifies clients, in place of ssl.trustStore"),
		revocationKeys(&t.clients, "clients"), altNameKeys(&t.sanRule))
	list = append(list,
		supportedKey("clientAuth", "need",
			"whether TLS clients must present a certificate: need (required), want (optional) or none (not requested)", clientAuth),
		supportedKey("enabledProtocols", "TLSv1.2,TLSv1.3", "the TLS versions that are accepted", enabledProtocols),
		ignoredKey("protocol", "ssl.enabledProtocols selects the TLS versions, as in Apache ZooKeeper", "tlsv1.3", "tls"),
		supportedKey("ciphersuites", "", "the allowed cipher suites, comma-separated, by their Java names, such as TLS_AES_128_GCM_SHA256", cipherSuites),
		supportedKey("hostnameVerification", "true",
			"whether a client verifies the server's host name. "+
				"On a server, false turns off the verification of clients' host names, even if ssl.clientHostnameVerification=true",
			func(p *parser, e entry) { p.tls.skipClientHostnameCheck = isFalse(p, e) }),
		supportedKey("clientHostnameVerification", "false",
			"whether the server requires a client's certificate to match the address from which the client connects",
			boolRule(&s.ClientNames)),
		supportedKey("allowReverseDnsLookup", "false",
			"whether hostname verification also accepts a certificate that matches the reverse DNS name of the client's IP address",
			boolRule(&s.ReverseLookup)),
		supportedKey("handshakeDetectionTimeoutMillis", "5000", "how long a client may take to begin the TLS handshake, in milliseconds",
			millisRule(&s.DetectTimeout, 1, math.MaxInt32, "a time")),
		ignoredKey("sslProvider", "Troupe has only one TLS implementation", "jdk", "openssl", "openssl_refcnt"),
		refusedKey("authProvider", "a custom Java class", "ignoring it could admit clients that it is meant to reject").exceptValue("x509"),
	)
	list = withPrefix(clientPrefix, needClientTLS, list)
	return append(list,
		ignoredKey("com.sun.net.ssl.checkRevocation", "to check certificates for revocation, set ssl.crl=true and ssl.quorum.crl=true", "false"),
		supportedKey("secureClientPort", "0", "the TLS client port", intRule(&s.Port, 0, 65535, "a port")),
		supportedKey("secureClientPortAddress", "", "the address on which the TLS client port listens; by default all interfaces", address(&s.Address)),
		supportedKey("client.portUnification", "false", "whether clientPort accepts both TLS and plaintext connections",
			boolRule(&s.Unified)),
		supportedKey("client.certReload", "false", "whether the key store and trust store for client connections are reloaded when their files change",
			boolRule(&s.Reload)),
		supportedKey("netty.server.outstandingHandshake.limit", fmt.Sprint(defaultMaxHandshakes), "the maximum number of concurrent TLS handshakes",
			intRule(&s.Handshakes, -1, math.MaxInt32, "a number of handshakes")),
		supportedKey("X509AuthenticationProvider.superUser", "",
			"the certificate subject of a client that has all permissions, written as `whoami` prints it in `troupe cli`",
			func(p *parser, e entry) { p.tls.secure.SuperUser = e.value }),
	)
}

// defaultMaxHandshakes is the default limit on concurrent TLS handshakes.
const defaultMaxHandshakes = 1000

func secureDefaults() Secure {
	return Secure{ClientAuth: tls.RequireAndVerifyClientCert, DetectTimeout: 5 * time.Second, Handshakes: defaultMaxHandshakes}
}

// isFalse reports whether a boolean key is false, and records a problem if its value is invalid.
func isFalse(p *parser, e entry) bool {
	v, ok := p.parseBool(e)
	return ok && !v
}

func clientAuth(p *parser, e entry) {
	switch strings.ToLower(e.value) {
	case "need", "":
	case "want":
		p.tls.secure.ClientAuth = tls.VerifyClientCertIfGiven
	case "none":
		p.tls.secure.ClientAuth = tls.NoClientCert
	default:
		p.invalidValue(e, "want one of \"need\", \"want\" or \"none\"")
	}
}

// tlsVersions maps Java's lower-cased TLS protocol names to Go's constants. Versions before 1.2 map to 0: they are
// insecure, and Java disables them too.
var tlsVersions = map[string]uint16{"tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13,
	"tlsv1": 0, "tlsv1.1": 0, "sslv3": 0, "sslv2hello": 0}

func enabledProtocols(p *parser, e entry) {
	var spoken []uint16
	for name := range strings.SplitSeq(e.value, ",") {
		v, known := tlsVersions[strings.ToLower(trim(name))]
		switch {
		case !known:
			p.invalidValue(e,
				fmt.Sprintf("%s is not a TLS version; want TLSv1.2, TLSv1.3 or both, separated by a comma", properties.TruncateAndEscape(trim(name))))
			return
		case v != 0:
			spoken = append(spoken, v)
		default:
			p.warn(e, trim(name)+" is not accepted: it is insecure, and disabled in Java too")
		}
	}
	if len(spoken) == 0 {
		p.invalidValue(e, "none of these TLS versions is secure; want TLSv1.2, TLSv1.3 or both, separated by a comma")
		return
	}
	p.tls.secure.Protocols = [2]uint16{slices.Min(spoken), slices.Max(spoken)}
}

// suiteByName returns the id of a cipher suite, if Go implements it.
func suiteByName(name string) (id uint16, implemented bool) {
	for _, s := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		if s.Name == name {
			return s.ID, true
		}
	}
	return 0, false
}

func cipherSuites(p *parser, e entry) {
	var unknown []string
	for name := range strings.SplitSeq(e.value, ",") {
		if id, ok := suiteByName(trim(name)); ok {
			p.tls.secure.Suites = append(p.tls.secure.Suites, id)
		} else {
			unknown = append(unknown, properties.TruncateAndEscape(trim(name)))
		}
	}
	switch {
	case len(p.tls.secure.Suites) == 0:
		p.invalidValue(e,
			"none of these cipher suites is supported; want a supported suite, such as TLS_AES_128_GCM_SHA256 or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
	case len(unknown) > 0:
		p.warn(e, "these cipher suites are not supported, and are ignored: "+strings.Join(unknown, ", "))
	}
}

func isTLS12Suite(id uint16) bool { return !tlsserver.IsTLS13Suite(id) }

// checkProtocols disables the TLS versions for which no cipher suite is listed.
func (p *parser) checkProtocols() {
	s := &p.tls.secure
	if s.Protocols[0] == 0 {
		s.Protocols = [2]uint16{tls.VersionTLS12, tls.VersionTLS13}
	}
	e, ok := p.entries[clientPrefix+"ciphersuites"]
	if !ok || p.rejected[e.name] {
		return
	}
	if !slices.ContainsFunc(s.Suites, tlsserver.IsTLS13Suite) {
		s.Protocols[1] = tls.VersionTLS12
	}
	if !slices.ContainsFunc(s.Suites, isTLS12Suite) {
		s.Protocols[0] = tls.VersionTLS13
	}
	if s.Protocols[0] > s.Protocols[1] {
		p.invalidValue(e, noVersionForSuites)
	}
}

const noVersionForSuites = "no accepted TLS version can use these cipher suites; " +
	"TLSv1.3 needs a suite such as TLS_AES_256_GCM_SHA384, and TLSv1.2 one such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"

// checkSecure applies the keys about TLS for clients.
func (p *parser) checkSecure() {
	s := &p.tls.secure
	port, hasPort := p.entries["secureClientPort"]
	p.checkSecurePort(port, hasPort)
	if !p.prerequisiteMet(needClientTLS) {
		return
	}
	s.KeyStore, s.TrustStore = p.tls.clients.key, p.tls.clients.trust
	s.ClientKeyStore, s.ServerTrustStore = p.tls.clientRoles.clientKey, p.tls.clientRoles.serverTrust
	p.checkAltName()
	p.checkProtocols()
	p.checkClientStores()
	s.ClientNames = s.ClientNames && !p.tls.skipClientHostnameCheck
	if s.Handshakes <= 0 {
		s.Handshakes = defaultMaxHandshakes // without a limit, handshakes could exhaust the memory
	}
	s.Login, s.Audit = p.cfg.Secure.Login, p.cfg.Secure.Audit
	p.cfg.Secure = *s
}

// checkSecurePort defaults the TLS client port to that of the server.N line, and requires it to differ from the
// plaintext port.
func (p *parser) checkSecurePort(port entry, hasPort bool) {
	s := &p.tls.secure
	line, _ := p.self()
	address, hasAddress := p.entries["secureClientPortAddress"]
	switch {
	case hasPort && line.SecurePort != 0 && s.Port != line.SecurePort:
		p.invalidValue(port, fmt.Sprintf("the line server.%d says secure client port %d; make them equal or remove one", line.ID, line.SecurePort))
	case !hasPort && line.SecurePort != 0:
		s.Address, s.Port, port = line.SecureAddress, line.SecurePort, p.members[line.ID]
	case !hasPort && hasAddress:
		p.invalidValue(address, "secureClientPortAddress is set but secureClientPort is not")
	}
	if s.Port != 0 && s.Port == p.cfg.ClientPort &&
		(membership.SameHost(s.Address, p.cfg.ClientAddress) || membership.IsWildcard(s.Address) || membership.IsWildcard(p.cfg.ClientAddress)) {
		p.invalidValue(port, "the TLS port must differ from clientPort; choose another port, or use client.portUnification=true instead")
	}
}

// checkClientStores validates the client port's key store and trust store. The key store is always required, and the
// trust store if clients must present certificates.
func (p *parser) checkClientStores() {
	const keyStore, trustStore = clientPrefix + "keyStore.location", clientPrefix + "trustStore.location"
	s := &p.tls.secure
	if _, ok := p.entries[keyStore]; !ok {
		p.missingKey(keyStore, "not set; for clients with TLS it must name a file with this server's key and certificates")
	}
	if _, ok := p.entries[trustStore]; !ok && s.ServerTrustStore.Path == "" {
		switch s.ClientAuth {
		case tls.RequireAndVerifyClientCert:
			p.missingKey(trustStore, "not set, so no client certificate could be verified; it must name a file with the certificates "+
				"of the CAs that sign for clients, unless ssl.clientAuth=none")
		case tls.VerifyClientCertIfGiven:
			s.ClientAuth = tls.NoClientCert // without a trust store, no client certificate could be verified
		}
	}
	p.checkStore(keyStore, s.KeyStore, true)
	p.checkStore(trustStore, s.TrustStore, false)
	p.checkStore(clientPrefix+serverTrustStore, s.ServerTrustStore, false)
	p.checkClientKeyStore(clientPrefix, s.ClientKeyStore, false)
	if _, ok := p.entries[keyStore]; ok && p.onDisk && !p.rejected[keyStore] {
		p.checkKeyFile(keyStore, s.KeyStore)
	}
}
