package config

import "troupe/actors/security/tlsserver"

func httpsKeys(h *httpsLines) []Key {
	return []Key{
		supportedKey("admin.portUnification", "false",
			"whether the admin port accepts both HTTP and HTTPS; HTTPS uses the certificate in ssl.quorum.keyStore.location",
			boolRule(&h.unified)),
		supportedKey("admin.forceHttps", "false", "whether the admin port accepts only HTTPS, using the certificate in ssl.quorum.keyStore.location",
			boolRule(&h.only)),
		supportedKey("admin.needClientAuth", "false", "whether HTTPS clients of the admin server must present a certificate that ssl.quorum.trustStore trusts",
			boolRule(&h.needCert)),
	}
}

// httpsLines collects the values of the admin server's HTTPS keys.
type httpsLines struct{ unified, only, needCert bool }

// servesHTTPS reports whether the admin server accepts HTTPS. With admin.portUnification=true it does so only if
// there is a certificate.
func (p *parser) servesHTTPS() bool {
	_, certified := p.entries[quorumKeyStore]
	return p.cfg.Admin.Enabled && (p.tls.https.only || p.tls.https.unified && certified)
}

// checkHTTPS applies the admin server's HTTPS keys. It refuses admin.needClientAuth=true without HTTPS, since no client
// certificate would then be checked.
func (p *parser) checkHTTPS() {
	h := p.tls.https
	e, said := p.entries["admin.needClientAuth"]
	if said && h.needCert && p.cfg.Admin.Enabled && !h.only {
		if !p.servesHTTPS() {
			p.invalidValue(e, "client certificates need HTTPS; enforce it with admin.forceHttps=true")
			return
		}
		p.warn(e, "clients can still connect over plain HTTP, without a certificate; set admin.forceHttps=true to reject them")
	}
	if !p.servesHTTPS() {
		if h.unified && p.cfg.Admin.Enabled {
			p.warn(p.entries["admin.portUnification"], "ignored: HTTPS needs a certificate, and "+quorumKeyStore+" is not set")
		}
		return
	}
	if _, ok := p.entries[quorumTrustStore]; !ok && h.needCert {
		p.missingKey(quorumTrustStore, "not set; with admin.needClientAuth=true it must name a file with the CA certificates of the operators")
	}
	if h.needCert && p.tls.quorumRoles.serverTrust.Path != "" {
		p.warn(e, "as in ZooKeeper, the admin server verifies callers with "+quorumTrustStore+", not with "+quorumPrefix+serverTrustStore)
	}
	t := p.tls.quorum
	p.cfg.Admin.HTTPS = &tlsserver.HTTPS{Only: h.only, NeedCert: h.needCert, KeyStore: t.key, TrustStore: t.trust,
		ClientKeyStore: p.tls.quorumRoles.clientKey, Reload: p.tls.reloadQuorumCerts}
}
