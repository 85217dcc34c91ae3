package config

import (
	"fmt"
	"slices"
	"strings"

	"troupe/actors/security/authn"
	"troupe/actors/security/sasl"
)

// Login holds the settings for client authentication.
type Login struct {
	Users    map[string]sasl.Password // DIGEST-MD5 users; nil if the mechanism is disabled
	Kerberos *Kerberos                // nil if Kerberos is disabled
	// OldPasswords and OldSuperDigest are accepted besides the current ones, during a rotation.
	OldPasswords   map[string]sasl.Password
	OldSuperDigest string
	// SuperUsers are the SASL users that have all permissions.
	SuperUsers []string
	// AllowFailed keeps a connection open, unauthenticated, after SASL has failed.
	AllowFailed bool
	// Required lists schemes. A client must authenticate with one of them before it sends other requests.
	Required []string
	// Schemes are the ACL schemes that authProvider keys enable.
	Schemes []string
	// NoDigest disables the digest scheme.
	NoDigest bool
}

// Kerberos holds the settings for Kerberos (GSSAPI) authentication.
type Kerberos struct {
	KeyTab, Principal string
	Conf              string     // path of krb5.conf
	Names             sasl.Names // turns principals into the names in ACLs
}

// SASL reports whether SASL authentication is enabled.
func (l *Login) SASL() bool { return l.Users != nil || l.Kerberos != nil }

// Reasons shown in the warnings about ignored SASL and Kerberos keys.
const (
	quorumNotSASL = "servers authenticate each other with a quorum secret or certificates, not with SASL"
	ownKerberos   = "Troupe has its own Kerberos implementation, which needs neither Java's settings nor external commands"
)

// HasACLScheme reports whether ACLs may use an authentication scheme.
func (c *Config) HasACLScheme(scheme string) bool {
	return slices.Contains(c.Secure.Login.Schemes, scheme) || scheme == "sasl" && c.Secure.Login.SASL() || scheme == "x509" && c.Secure.TLSEnabled()
}

// SuperUserSchemes returns the schemes in which super users are configured.
func (c *Config) SuperUserSchemes() (schemes []string) {
	if len(c.Secure.Login.SuperUsers) > 0 {
		schemes = append(schemes, "sasl")
	}
	if c.SuperDigest != "" {
		schemes = append(schemes, "digest")
	}
	if c.Secure.SuperUser != "" {
		schemes = append(schemes, "x509")
	}
	return schemes
}

// AuthSettings returns the settings of the authentication providers.
func (c *Config) AuthSettings() *authn.Settings {
	return &authn.Settings{DigestDisabled: c.Secure.Login.NoDigest, SuperDigest: c.SuperDigest,
		OldSuperDigest: c.Secure.Login.OldSuperDigest, DigestAlg: c.DigestAlg,
		EnsembleSchemeEnabled: slices.Contains(c.Secure.Login.Schemes, "ensemble"), EnsembleNames: c.EnsembleAuthNames}
}

// accessControlKeys are the keys that require authentication. If a JVM flag sets one of them to a value that only a
// shell could evaluate, the server refuses to start.
var accessControlKeys = append([]string{mustSASLKey, enforceKey, requiredKey, grantsKey, clientPrefix + serverTrustStore, quorumPrefix + serverTrustStore},
	quorumSASLKeys...)

// serverSection is the name of the section for servers in a JAAS file.
const serverSection = "Server"

const (
	krbConfKey   = "java.security.krb5.conf"
	krbRealmKey  = "java.security.krb5.realm"
	rulesKey     = "security.auth_to_local"
	jaasKey      = "java.security.auth.login.config"
	sectionKey   = "sasl.serverconfig"
	requiredKey  = "enforce.auth.schemes"
	enforceKey   = "enforce.auth.enabled"
	mustSASLKey  = "sessionRequireClientSASLAuth"
	superPassKey = "SASLAuthenticationProvider.superPassword"
)

// authKeys returns the keys for SASL and for required authentication.
func authKeys(c *Config) []Key {
	l := &c.Secure.Login
	checked := func(p *parser, e entry) { p.parseBool(e) }
	list := []Key{
		supportedKey(jaasKey, "", "the JAAS file with the SASL users and their passwords, or with this server's Kerberos principal and keytab",
			func(p *parser, e entry) { p.path(e) }),
		supportedKey(sectionKey, serverSection, "the name of the JAAS file's section that the server reads", func(*parser, entry) {}).requires(needJAAS),
		supportedKey(superPassKey, "", "the password of the SASL user super; it overrides the one in the JAAS file",
			func(*parser, entry) {}).requires(needJAAS),
		supportedKey(oldSuperDigestKey, "",
			"the previous superuser digest, which is accepted in addition to DigestAuthenticationProvider.superDigest while you rotate the password",
			func(_ *parser, e entry) { l.OldSuperDigest = e.value }).requires(needDigest),
		supportedKey("superUser", "", "a SASL user with all permissions", parseSuperUser),
		supportedKey("superUser.*", "", "additional SASL super users, one per key, as in `superUser.1=alice`", parseSuperUser),
		supportedKey("allowSaslFailedClients", "false",
			"whether a client stays connected, unauthenticated, after its SASL authentication has failed", boolRule(&l.AllowFailed)),
		supportedKey("fips-mode", "false", "whether the SASL mechanism DIGEST-MD5 is forbidden", checked),
		supportedKey(mustSASLKey, "false", "whether clients must authenticate with SASL before any other request", checked),
		supportedKey(enforceKey, "false", "whether clients must authenticate with one of enforce.auth.schemes before any other request", checked),
		supportedKey(requiredKey, "",
			"the authentication schemes that satisfy enforce.auth.enabled=true, comma-separated: any of digest, sasl, x509 and ip. Without that key, the server does not start",
			func(*parser, entry) {}).requires(needEnforce),
		supportedKey(grantsKey, "", "the file that confines each client to its subtrees, whatever the ACLs say", func(p *parser, e entry) { p.path(e) }),
		supportedKey("authProvider*", "",
			"enables an authentication provider, given by its full Apache ZooKeeper class name: SASLAuthenticationProvider, "+
				"X509AuthenticationProvider or EnsembleAuthenticationProvider. A custom provider class prevents the server from starting", authProvider),
		supportedKey("kerberos.removeHostFromPrincipal", "false",
			"whether the host is removed from a Kerberos principal: service rather than service/host", checked),
		supportedKey("kerberos.removeRealmFromPrincipal", "false",
			"whether the realm is removed from a Kerberos principal: name rather than name@REALM", checked),
		supportedKey(rulesKey, "DEFAULT", "rules that map Kerberos principals to SASL user names", authToLocal),
		supportedKey(krbConfKey, "/etc/krb5.conf", "the krb5.conf file that names the default realm", func(p *parser, e entry) { p.path(e) }),
		supportedKey(krbRealmKey, "", "the default Kerberos realm; it overrides the one in krb5.conf", func(*parser, entry) {}),
	}
	for _, name := range quorumSASLKeys {
		list = append(list,
			supportedKey(name, "false",
				"whether a live migration (follow) authenticates to the old ZooKeeper servers with SASL DIGEST-MD5. "+
					"Troupe servers do not use SASL among themselves: "+
					"with true, an ensemble member starts only if a quorum secret (quorumSecretFile) or quorum TLS (sslQuorum) is configured", checked))
	}
	return append(list,
		supportedKey(learnerSectionKey, learnerSection, "the JAAS section with the user and password for the old ZooKeeper servers in a live migration",
			func(*parser, entry) {}))
}

func authToLocal(p *parser, e entry) {
	if _, err := sasl.ParseRules(e.value); err != nil {
		p.invalidValue(e, err.Error())
	}
}

func parseSuperUser(p *parser, e entry) {
	if e.value != "" {
		p.cfg.Secure.Login.SuperUsers = append(p.cfg.Secure.Login.SuperUsers, e.value)
	}
}

// authProviderSchemes maps Apache ZooKeeper's AuthenticationProvider classes to their ACL schemes.
var authProviderSchemes = map[string]string{
	"IPAuthenticationProvider": "ip", "DigestAuthenticationProvider": "digest", "EnsembleAuthenticationProvider": "ensemble",
	"SASLAuthenticationProvider": "sasl", "X509AuthenticationProvider": "x509",
}

func authProvider(p *parser, e entry) {
	class, apache := strings.CutPrefix(e.value, "org.apache.zookeeper.server.auth.")
	scheme, known := authProviderSchemes[class]
	if !apache || !known {
		p.invalidValue(e, "Troupe cannot load this Java class, so its clients could not authenticate: remove the "+e.sourceNoun()+" to start without it")
		return
	}
	p.cfg.Secure.Login.Schemes = append(p.cfg.Secure.Login.Schemes, scheme)
}

// checkAuth reads the JAAS file, and determines the required authentication schemes.
func (p *parser) checkAuth() {
	e, ok := p.entries[jaasKey]
	if ok {
		e.value = jaasFilePath(e.value)
		p.entries[jaasKey] = e
	}
	switch {
	case !p.prerequisiteMet(needJAAS), p.rejected[e.name]:
	case !p.onDisk:
		p.refuse(e, "this key refers to a file, so it can be used only in a configuration that is loaded from disk")
	default:
		p.readJAAS(e)
	}
	p.checkRequired()
	p.checkQuorumSASL()
	p.checkPeerLogin()
}

// checkQuorumSASL handles Apache's quorum.auth keys, which ask for SASL between servers. Troupe uses a quorum secret or
// TLS instead, so it warns if one of these is configured, and refuses to start otherwise. A live migration needs the keys.
func (p *parser) checkQuorumSASL() {
	authenticated := p.sslQuorum || len(p.secrets) > 0
	for _, name := range quorumSASLKeys {
		e, on := p.isOn(name)
		switch {
		case !on || !p.cfg.Ensemble():
		case authenticated && len(p.cfg.Follow) > 0:
		case authenticated:
			p.warn(e, "this key is not needed, because quorum authentication is already configured: "+quorumNotSASL)
		default:
			p.invalidValue(e, quorumNotSASL+": give all servers the same secret with quorumSecretFile=PATH ('openssl rand -hex 32' "+
				"generates one), or certificates with sslQuorum=true")
		}
	}
}

// checkRequired determines the schemes with which clients must authenticate.
func (p *parser) checkRequired() {
	l := &p.cfg.Secure.Login
	if e, on := p.isOn(mustSASLKey); on {
		p.requireScheme(e, "sasl")
		return
	}
	schemes := p.entries[requiredKey]
	if _, hasSwitch := p.entries[enforceKey]; schemes.value != "" && !hasSwitch {
		p.refuse(schemes, "without "+enforceKey+"=true, no client has to authenticate: add that, or "+enforceKey+"=false to admit all clients")
		return
	}
	if !p.prerequisiteMet(needEnforce) {
		return
	}
	for scheme := range strings.SplitSeq(schemes.value, ",") {
		scheme = trim(scheme)
		if scheme != "" {
			p.requireScheme(schemes, scheme)
		}
	}
	if len(l.Required) == 0 && !p.rejected[schemes.name] {
		p.invalidValue(p.entries[enforceKey], "no client could authenticate: "+requiredKey+" has to name digest, sasl or x509")
	}
}

// isOn reports whether a boolean key is true. Its value was validated when it was read.
func (p *parser) isOn(key string) (entry, bool) {
	e, ok := p.entries[key]
	return e, ok && isYes(e.value)
}

// requireScheme makes an authentication scheme mandatory, or reports that the scheme is not enabled.
func (p *parser) requireScheme(e entry, scheme string) {
	l := &p.cfg.Secure.Login
	switch {
	case !slices.Contains([]string{"digest", "sasl", "x509", "ip"}, scheme):
		p.invalidValue(e, fmt.Sprintf("clients cannot authenticate with %q; want digest, sasl or x509", scheme))
	case scheme == "digest" && l.NoDigest:
		p.invalidValue(e, "no client could authenticate: DigestAuthenticationProvider.enabled=false disables the digest scheme")
	case scheme == "x509" && !p.tls.secure.TLSEnabled():
		p.invalidValue(e, "no client could authenticate: client certificates require secureClientPort or client.portUnification")
	case scheme == "sasl" && !l.SASL() && !p.rejected[jaasKey]:
		p.invalidValue(e, "no client could authenticate: SASL requires "+jaasKey+"=FILE, a JAAS file with the users")
	}
	l.Required = append(l.Required, scheme)
}
