package config

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"troupe/actors/internal/security/keystore"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

// storePair has the key store and the trust store for one kind of connections.
type storePair struct{ key, trust tlsstore.Store }

// roleStores has the optional stores for one role in a handshake: see tlsstore.Stores.
type roleStores struct{ clientKey, serverTrust tlsstore.Store }

// tlsKeys collects the values of the TLS keys while a file is parsed.
type tlsKeys struct {
	quorum, clients          storePair
	quorumRoles, clientRoles roleStores
	https                    httpsLines
	skipPeerHostnameCheck    bool // ssl.quorum.hostnameVerification=false
	skipDialerHostnameCheck  bool // ssl.quorum.clientHostnameVerification=false
	noReverseDNS             bool // ssl.quorum.allowReverseDnsLookup=false
	reloadQuorumCerts        bool // sslQuorumReloadCertFiles=true
	secure                   Secure
	skipClientHostnameCheck  bool // ssl.hostnameVerification=false
	exporter                 storePair
	exporterOpen             bool // metricsProvider.ssl.need.client.auth=false
	sanRule                  tlsserver.AltName
	byAltName                bool // ssl.x509.clientCertIdType=SAN
}

// storeKeys returns the keyStore.* and trustStore.* keys for one kind of connection. remoteSide, such as "clients", appears
// in the keys' descriptions.
func storeKeys(in *storePair, remoteSide string) []Key {
	key, trust := &in.key, &in.trust
	return []Key{
		supportedKey("keyStore.location", "",
			"the key store: a JKS, PKCS12 or PEM file with this server's private key and certificate chain", storeLocationRule(key)),
		supportedKey("keyStore.type", "",
			"the key store's format: JKS, PKCS12 or PEM; optional, because the format is detected from the file's content", parseStoreType),
		supportedKey("keyStore.password", "", "the password of the key store", password(key)),
		supportedKey("keyStore.passwordPath", "",
			"a file that contains the key store's password; it takes precedence over keyStore.password", passwordPath(key)),
		supportedKey("trustStore.location", "",
			"the trust store: a JKS, PKCS12 or PEM file with the CA certificates that are used to verify "+remoteSide, storeLocationRule(trust)),
		supportedKey("trustStore.type", "",
			"the trust store's format: JKS, PKCS12 or PEM; optional, because the format is detected from the file's content", parseStoreType),
		supportedKey("trustStore.password", "", "the password of the trust store", password(trust)),
		supportedKey("trustStore.passwordPath", "",
			"a file that contains the trust store's password; it takes precedence over trustStore.password", passwordPath(trust)),
	}
}

// roleStoreKeys returns the client.keyStore.* and server.trustStore.* keys of ZooKeeper 3.10. The strings say what the two
// stores are for.
func roleStoreKeys(in *roleStores, keyUse, trustUse string) (list []Key) {
	add := func(name string, store *tlsstore.Store, use string) {
		list = append(list,
			supportedKey(name+".location", "", use, func(p *parser, e entry) {
				if e.value != "" { // as in ZooKeeper, an empty value selects the common store
					storeLocationRule(store)(p, e)
				}
			}),
			supportedKey(name+".type", "", "that store's format: JKS, PKCS12 or PEM; optional", parseStoreType),
			supportedKey(name+".password", "", "the password of that store", password(store)),
			supportedKey(name+".passwordPath", "", "a file that contains that store's password; it takes precedence over "+name+".password",
				passwordPath(store)))
	}
	add("client.keyStore", &in.clientKey, keyUse)
	add("server.trustStore", &in.serverTrust, trustUse)
	return list
}

func storeLocationRule(store *tlsstore.Store) rule {
	return func(p *parser, e entry) { store.Path, _ = p.path(e) }
}

func password(store *tlsstore.Store) rule {
	return func(p *parser, e entry) {
		store.Password = tlsstore.Password(e.value)
		if p.onDisk && e.value != "" && !e.isJVMFlag && strings.Contains(e.name, "keyStore") {
			p.warnIfWorldReadable(e, e.file)
		}
	}
}

func passwordPath(store *tlsstore.Store) rule {
	return func(p *parser, e entry) {
		if e.value == "" { // as in ZooKeeper; templates write such lines for the stores that are not used
			return
		}
		store.PasswordPath, _ = p.path(e)
		if p.onDisk && strings.Contains(e.name, "keyStore") {
			p.warnIfWorldReadable(e, e.value)
		}
	}
}

func parseStoreType(p *parser, e entry) {
	switch strings.ToUpper(e.value) {
	case "", "JKS", "PKCS12", "PEM":
	case "BCFKS":
		p.invalidValue(e, "Troupe cannot read this Bouncy Castle format; "+
			"'keytool -importkeystore -srckeystore FILE -destkeystore store.p12 -deststoretype PKCS12' converts it")
	default:
		p.invalidValue(e, "want JKS, PKCS12 or PEM")
	}
}

// revocationKeys returns the keys that enable certificate revocation checks (CRL and OCSP).
func revocationKeys(in *storePair, whom string) []Key {
	return []Key{
		supportedKey("crl", "false",
			"whether the certificates of "+whom+" are checked against the revocation lists (CRLs) that they name; a certificate that names no CRL is rejected",
			boolRule(&in.trust.Revocation.CRL)),
		supportedKey("ocsp", "false",
			"whether each certificate is checked for revocation with the OCSP responder that it names; "+
				"if the responder does not answer, the certificate's CRL is checked instead",
			boolRule(&in.trust.Revocation.OCSP)),
		refusedKey("context.supplier.class", "a custom Java class", "ignoring it could admit clients that it is meant to reject"),
	}
}

// checkStore opens a key store or a trust store, and reports errors and expiring certificates. It does nothing if the parser
// may not read files.
func (p *parser) checkStore(key string, s tlsstore.Store, isKeyStore bool) {
	e, ok := p.entries[key]
	if !ok || p.rejected[key] || !p.onDisk || s.Path == "" {
		return
	}
	passwordKey := strings.TrimSuffix(key, "location") + "password"
	list, err := certificatesOf(s, isKeyStore)
	if err != nil {
		_, given := p.entries[passwordKey]
		if _, byPath := p.entries[passwordKey+"Path"]; !given && !byPath && !p.isKeeperFile && keystore.IsPasswordError(err) {
			err = fmt.Errorf("%w; %s is not set", err, passwordKey)
		}
		p.invalidValue(e, err.Error())
		return
	}
	if s.HasTruncatedPEM() {
		p.warn(e, tlsstore.ErrTruncated.Error()+"; the server starts with the complete blocks, but will refuse to reload this file")
	}
	p.warnOfExpiry(e, isKeyStore, list)
}

// checkKeyFile warns about an unencrypted private key that is world-readable.
func (p *parser) checkKeyFile(key string, s tlsstore.Store) {
	path := cmp.Or(s.KeyPath, s.Path)
	data, err := os.ReadFile(path)
	if err == nil && strings.Contains(string(data), "PRIVATE KEY-----") && !strings.Contains(string(data), "ENCRYPTED") {
		p.warnIfWorldReadable(p.entries[key], path)
	}
}

const clientKeyStore, serverTrustStore = "client.keyStore.location", "server.trustStore.location"

// checkClientKeyStore is like checkStore for a client.keyStore. Unless the server itself needs that store, an error is only
// a warning: ZooKeeper does not open it then, and the file may belong to the user who runs zkCli.sh.
func (p *parser) checkClientKeyStore(prefix string, s tlsstore.Store, isNeeded bool) {
	key := prefix + clientKeyStore
	if s.Path == "" || !p.onDisk {
		return
	}
	if !isNeeded {
		if _, err := s.Keys(); err != nil {
			p.warn(p.entries[key], "commands that take their certificate from this configuration cannot use this store: "+err.Error())
			return
		}
	}
	p.checkStore(key, s, true)
	p.checkKeyFile(key, s)
}
