package keeper

import (
	"crypto/tls"
	"strings"

	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

const openSSL, openSSLClient = "openSSL.server.", "openSSL.client."

// translateTLS translates the settings of TLS, for clients and between servers.
func (t *translator) translateTLS() {
	raft := t.get(keeperServer + "raft_configuration.secure")
	clients, https := t.root.Find(keeperServer+"tcp_port_secure") != nil, t.root.Find(HTTPSPort) != nil
	grows := t.parseBool(t.get(keeperServer+"enable_reconfiguration"), false) // with reconfig, even a single server opens its quorum port
	servers := t.parseBool(raft, false) && (grows || len(raftServers(t.root.Find(keeperServer+"raft_configuration"))) > 1)
	if !clients && !servers && !https {
		if s := t.get("openSSL"); s.exists() {
			t.warn(t.entry(s),
				"ignored: it takes effect with tcp_port_secure, http_control.secure_port, or between several servers with raft_configuration.secure")
			s.Children = nil
		}
		return
	}
	// Refuse the OpenSSL cipher settings that would have an effect. cipherList has none between servers, which use only
	// TLS 1.3.
	for _, list := range []struct {
		path    string
		applies bool
	}{{openSSL + "cipherList", clients || https}, {openSSL + "cipherSuites", true}, {openSSLClient + "cipherSuites", servers}} {
		if list.applies && t.root.Find(list.path) != nil {
			t.refuse(t.entry(t.get(list.path)),
				"Troupe does not support OpenSSL cipher lists, so other ciphers would be accepted: remove this key, and use troupe.ssl.ciphersuites")
		}
	}
	if https {
		t.httpsControl()
	}
	names := t.get(openSSL + "extendedVerification")
	checksNames := t.parseBool(names, false)
	if clients {
		auth, mode := t.clientAuth()
		t.setKey("ssl.clientAuth", auth, mode)
		t.translateStores("ssl.", t.get(openSSL+"caConfig"), auth == "need")
		t.setKey("client.certReload", "true", mode)
		if checksNames {
			t.setKey("ssl.clientHostnameVerification", "true", names)
		}
	}
	if clients || t.Settings.HTTPS != nil {
		t.translateTLSVersions(clients)
	}
	if servers {
		t.setKey("sslQuorum", "true", raft)
		t.setKey("sslQuorumReloadCertFiles", "true", raft)
		t.translateStores("ssl.quorum.", t.raftCAs(), true)
		if !t.parseBool(t.get(openSSLClient+"extendedVerification"), false) && !checksNames {
			t.setKey("ssl.quorum.hostnameVerification", "false", names)
		}
	}
}

// clientAuth returns the value of ssl.clientAuth for Keeper's verificationMode, and that setting. It reports an invalid
// mode on the first call only.
func (t *translator) clientAuth() (auth string, mode setting) {
	mode = t.get(openSSL + "verificationMode")
	auth, known := map[string]string{"none": "none", "relaxed": "want", "once": "want", "strict": "need"}[strings.ToLower(mode.textOr("relaxed"))]
	if known {
		return auth, mode
	}
	if !t.RejectedKeys[mode.path] {
		t.invalidValue(t.entry(mode), "want none, relaxed, once or strict")
	}
	t.RejectedKeys[mode.path] = true
	return "none", mode
}

// raftCAs returns the caConfig setting by which peers' certificates are verified. Keeper uses openSSL.client
// for outgoing connections, and openSSL.server for incoming ones if that is strict. Troupe uses one set of CAs for
// both.
func (t *translator) raftCAs() setting {
	mode := func(section string) string {
		return strings.ToLower(t.get(section + "verificationMode").textOr(""))
	}
	server, client := openSSL+"caConfig", openSSLClient+"caConfig"
	ca, strict, unverified := t.firstPresent(client, server), mode(openSSL) == "strict", mode(openSSLClient) == "none"
	if t.root.Find(server) != nil && (strict || unverified) {
		ca = t.get(server)
	}
	if ca.exists() || !unverified {
		return ca
	}
	t.warn(t.entry(t.get(openSSLClient+"verificationMode")),
		"Troupe's servers always verify each other's certificates. Without a caConfig, only this server's own certificateFile is trusted: "+
			"all servers need the same one")
	return t.firstPresent(CertificateFilePath, openSSL+"privateKeyFile")
}

// httpsControl translates the port at which the admin server speaks HTTPS.
func (t *translator) httpsControl() {
	port, own, key := t.get(HTTPSPort), t.firstPresent(CertificateFilePath, openSSL+"privateKeyFile"), t.get(openSSL+"privateKeyFile")
	if !port.exists() {
		return
	}
	if !own.exists() { // without a certificate, ClickHouse Keeper does not open the HTTPS port either
		t.warn(t.entry(port), "ignored: HTTPS needs a certificate, and "+own.path+" is not set")
		return
	}
	t.Settings.HTTPSPort, _ = t.parseInt(t.entry(port), 1, 65535, "a port")
	password := t.readChild(t.get(openSSL+"privateKeyPassphraseHandler"), "options.password").textOr("")
	h := &tlsserver.HTTPS{Only: true, Reload: true, KeyStore: tlsstore.Store{Path: own.Text, Password: tlsstore.Password(password)}}
	if key.textOr(own.Text) != own.Text {
		h.KeyStore.KeyPath = key.Text
	}
	t.HTTPSCertificateEntry = t.entry(own)
	if auth, mode := t.clientAuth(); auth == "need" {
		h.NeedCert, h.TrustStore.Path = true, t.get(openSSL+"caConfig").textOr("")
		if h.TrustStore.Path == "" {
			t.invalidValue(t.entry(mode), "clients of http_control.secure_port must present a certificate, so "+openSSL+"caConfig must name the CAs")
		}
	}
	t.Settings.HTTPS = h
}

// translateStores translates the key store and trust store into the zoo.cfg keys with the given prefix. needsPeerCert makes
// the trust store mandatory.
func (t *translator) translateStores(prefix string, authorities setting, needsPeerCert bool) {
	own := t.firstPresent(CertificateFilePath, openSSL+"privateKeyFile")
	t.copySetting(prefix+"keyStore.location", own)
	t.copySetting(prefix+"keyStore.password", t.readChild(t.get(openSSL+"privateKeyPassphraseHandler"), "options.password"))
	t.copySetting(prefix+"trustStore.location", authorities)
	if !own.exists() {
		t.reportMissing(own.path, prefix+"keyStore.location", "not set; for TLS it must name a file with this server's certificates")
	}
	if !authorities.exists() && needsPeerCert {
		t.reportMissing(authorities.path, prefix+"trustStore.location",
			"not set; other servers, and with verificationMode strict also clients, must present a certificate, "+
				"so it must name a file with the CA certificates; the system's CAs are not trusted")
	}
}

// reportMissing reports a missing setting once, under Keeper's name, and suppresses the message about the zoo.cfg key.
func (t *translator) reportMissing(path, name, reason string) {
	if !t.RejectedKeys[path] {
		t.missingKey(path, reason)
	}
	t.RejectedKeys[path], t.RejectedKeys[name] = true, true
	t.PlaceholderEntries = append(t.PlaceholderEntries, Entry{KeeperKey: path, ZooCfgKey: name, File: t.file})
}

// recordKeyFile records the path of the private key, if Keeper's configuration keeps it separate from the certificate file.
func (t *translator) recordKeyFile() {
	if key := t.get(openSSL + "privateKeyFile"); key.exists() && key.Text != t.get(CertificateFilePath).textOr(key.Text) {
		t.PrivateKeyFile = key.Text
	}
}

// translateTLSVersions applies Keeper's disabled TLS versions to the HTTPS port and, if there is one, to the TLS client port.
// Versions before 1.2 are never enabled.
func (t *translator) translateTLSVersions(hasClientPort bool) {
	disabled, newest := t.get(openSSL+"disableProtocols"), t.get(openSSL+"requireTLSv1_3")
	list := strings.ToLower(disabled.textOr(""))
	var allowed []string
	var versions []uint16
	if !t.parseBool(newest, false) && !strings.Contains(list, "tlsv1_2") {
		allowed, versions = append(allowed, "TLSv1.2"), append(versions, tls.VersionTLS12)
	}
	if !strings.Contains(list, "tlsv1_3") {
		allowed, versions = append(allowed, "TLSv1.3"), append(versions, tls.VersionTLS13)
	}
	if len(allowed) == 0 {
		t.invalidValue(t.entry(disabled), "all secure TLS versions are disabled")
		return
	}
	if hasClientPort {
		t.setKey("ssl.enabledProtocols", strings.Join(allowed, ","), disabled)
	}
	if h := t.Settings.HTTPS; h != nil {
		h.Protocols = [2]uint16{versions[0], versions[len(versions)-1]}
	}
}
