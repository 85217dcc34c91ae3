package config

import (
	"slices"
	"strings"

	"troupe/actors/security/tlsstore"
)

const quorumPrefix = "ssl.quorum."

// quorumTLSKeys returns the ssl.quorum.* keys for TLS between servers. They take effect only with sslQuorum=true, or if
// the admin server uses HTTPS.
func quorumTLSKeys(t *tlsKeys) []Key {
	list := slices.Concat(storeKeys(&t.quorum, "servers"),
		roleStoreKeys(&t.quorumRoles,
			"the key store with the certificate that this server presents when it dials a peer; by default ssl.quorum.keyStore",
			"the trust store that verifies the peers that dial this server; by default ssl.quorum.trustStore"),
		revocationKeys(&t.quorum, "servers"))
	list = append(list,
		supportedKey("hostnameVerification", "true",
			"whether a peer's certificate must match the host name in the peer's `server.N` line or the peer's IP address", hostnameVerification),
		supportedKey("clientHostnameVerification", "true",
			"whether hostname verification also applies to a peer that dials this server; "+
				"false takes effect only with ssl.quorum.client.keyStore or ssl.quorum.server.trustStore", clientHostnameVerification),
		supportedKey("allowReverseDnsLookup", "true",
			"whether hostname verification also accepts a certificate that matches the reverse DNS name of the peer's IP address",
			func(p *parser, e entry) { p.tls.noReverseDNS = isFalse(p, e) }),
		ignoredKey("clientAuth", "every server must present a certificate", "need"),
		ignoredKey("protocol", onlyTLS13, "tlsv1.3"),
		ignoredKey("enabledProtocols", onlyTLS13, "tlsv1.3"),
		ignoredKey("ciphersuites", onlyTLS13),
		ignoredKey("handshakeDetectionTimeoutMillis", "a peer that does not use TLS is always rejected"),
	)
	return append(withPrefix(quorumPrefix, needQuorumTLS, list),
		supportedKey("sslQuorumReloadCertFiles", "false", "whether the quorum key and trust stores are reloaded when their files change",
			boolRule(&t.reloadQuorumCerts)))
}

const onlyTLS13 = "quorum connections always use TLS 1.3 and its cipher suites"

func hostnameVerification(p *parser, e entry) { p.tls.skipPeerHostnameCheck = isFalse(p, e) }

func clientHostnameVerification(p *parser, e entry) {
	if !strings.EqualFold(e.value, "false") { // any other value keeps the check, and is no reason to refuse a start
		return
	}
	// With one certificate for both roles, the check rejects no server that its peers could dial.
	if p.entries[quorumPrefix+clientKeyStore].value == "" && p.entries[quorumPrefix+serverTrustStore].value == "" {
		p.warn(e, "ignored: without separate stores for the two roles, "+
			"ssl.quorum.hostnameVerification applies to both incoming and outgoing quorum connections")
		return
	}
	p.tls.skipDialerHostnameCheck = true
}

const quorumKeyStore, quorumTrustStore = quorumPrefix + "keyStore.location", quorumPrefix + "trustStore.location"

// linksUseTLS reports whether the servers of this ensemble authenticate each other by certificates.
func (p *parser) linksUseTLS() bool { return p.sslQuorum && p.cfg.Ensemble() }

// checkQuorumTLS applies the ssl.quorum keys, if servers authenticate each other by certificates, if a live migration
// uses TLS, or if the admin server speaks HTTPS.
func (p *parser) checkQuorumTLS() {
	defer p.checkHTTPS()
	p.warnOfFollowWithoutStores()
	if !p.prerequisiteMet(needQuorumTLS) {
		return
	}
	between := p.linksUseTLS()
	const keyStore, trustStore = quorumKeyStore, quorumTrustStore
	if _, ok := p.entries[keyStore]; !ok {
		want := "with sslQuorum=true"
		if !between {
			want = "for HTTPS"
		}
		p.missingKey(keyStore, "not set; "+want+" it must name a file with this server's key and certificates")
	}
	if _, ok := p.entries[trustStore]; !ok && between {
		p.missingKey(trustStore, "not set; with sslQuorum=true it must name a file with the CA certificates of the servers")
	}
	t := p.tls.quorum
	p.checkStore(keyStore, t.key, true)
	p.checkStore(trustStore, t.trust, false)
	if p.onDisk && !p.rejected[keyStore] {
		p.checkKeyFile(keyStore, t.key)
	}
	roles := p.tls.quorumRoles
	p.checkClientKeyStore(quorumPrefix, roles.clientKey, between || p.followsOverTLS())
	if between {
		p.checkStore(quorumPrefix+serverTrustStore, roles.serverTrust, false)
	}
	settings := QuorumTLS{KeyStore: t.key, TrustStore: t.trust, ClientKeyStore: roles.clientKey, ServerTrustStore: roles.serverTrust,
		AnyName: p.tls.skipPeerHostnameCheck, AnyClientName: p.tls.skipDialerHostnameCheck,
		NoReverseLookup: p.tls.noReverseDNS, Reload: p.tls.reloadQuorumCerts}
	if between {
		p.cfg.QuorumTLS = new(settings)
	}
	if p.followsOverTLS() {
		p.cfg.FollowTLS = new(settings)
		p.cfg.FollowTLS.ServerTrustStore = tlsstore.Store{} // this server only dials the old ones
	}
}
