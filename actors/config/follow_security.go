package config

import (
	"cmp"
	"fmt"
	"slices"

	"troupe/actors/security/jaas"
	"troupe/actors/security/sasl"
	"troupe/wire/properties"
)

// PeerLogin is a DIGEST-MD5 user of an Apache ZooKeeper ensemble that requires SASL from its peers.
type PeerLogin struct {
	User     string // "" if there is none
	Password sasl.Password
}

const (
	learnerSectionKey = "quorum.auth.learner.saslLoginContext"
	learnerSection    = "QuorumLearner"
	peerPrincipalKey  = "quorum.auth.kerberos.servicePrincipal"

	noPeerKerberos = "Kerberos between servers is not supported, so a live migration (follow) cannot authenticate to ZooKeeper servers that require it. " +
		"Before the migration, restart the old servers one at a time with quorum.auth.serverRequireSasl=false, " +
		"and protect their quorum and election ports with sslQuorum=true or a firewall; or migrate offline: see 'troupe help migration'"
)

// quorumSASLKeys are the keys that enable SASL between Apache ZooKeeper's servers.
var quorumSASLKeys = []string{"quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl"}

// quorumSASLEnabled returns the first line that enables SASL between servers, if there is one.
func (p *parser) quorumSASLEnabled() (entry, bool) {
	for _, key := range quorumSASLKeys {
		if e, on := p.isOn(key); on {
			return e, true
		}
	}
	return entry{}, false
}

// checkPeerLogin reads the user with which a migrating server authenticates to the old ensemble. What is missing is
// only a warning, because the old servers may not require SASL. Kerberos is reported even without follow=, so that
// checking an old server's own zoo.cfg reveals it.
func (p *parser) checkPeerLogin() {
	e, enabled := p.quorumSASLEnabled()
	if !enabled {
		return
	}
	module, err := p.learnerLoginModule()
	_, hasPrincipal := p.entries[peerPrincipalKey]
	_, fips := p.isOn("fips-mode")
	const consequence = "this server cannot authenticate to old servers that require SASL from their peers: "
	switch {
	case module.IsKerberos(), err != nil && hasPrincipal:
		p.warn(e, noPeerKerberos)
	case len(p.cfg.Follow) == 0:
	case err != nil:
		p.warn(e, consequence+err.Error())
	case module.Options["username"] == "" || module.Options["password"] == "":
		p.warn(e, consequence+fmt.Sprintf("the login module in line %d of the JAAS file needs a username and a password", module.Line))
	case fips:
		p.warn(e, consequence+"fips-mode=true forbids DIGEST-MD5")
	default:
		p.cfg.FollowLogin = PeerLogin{User: module.Options["username"], Password: sasl.Password(module.Options["password"])}
	}
}

// learnerLoginModule returns the JAAS login module with which Apache ZooKeeper would authenticate to its peers.
func (p *parser) learnerLoginModule() (jaas.Module, error) {
	name := cmp.Or(p.entries[learnerSectionKey].value, learnerSection)
	shown := properties.TruncateAndEscape(name)
	file, named := p.entries[jaasKey]
	if !named || p.rejected[jaasKey] {
		return jaas.Module{}, fmt.Errorf("set %s to a JAAS file with the old servers' section %s", jaasKey, shown)
	}
	section, _, err := p.readJAASSection(file.value, name)
	if err != nil {
		return jaas.Module{}, err
	}
	for _, isKind := range []func(jaas.Module) bool{jaas.Module.IsKerberos, jaas.Module.IsDigest} {
		if i := slices.IndexFunc(section, isKind); i >= 0 {
			return section[i], nil
		}
	}
	return jaas.Module{}, fmt.Errorf("the JAAS file has no section %s with a DigestLoginModule; copy it from an old server", shown)
}

// followsOverTLS reports whether a migrating server has what it needs for TLS to the old ensemble. Unlike links between
// Troupe servers, this also applies to a standalone server.
func (p *parser) followsOverTLS() bool {
	_, hasKeys := p.entries[quorumKeyStore]
	_, hasTrust := p.entries[quorumTrustStore]
	return p.sslQuorum && len(p.cfg.Follow) > 0 && hasKeys && hasTrust
}

// warnOfFollowWithoutStores warns if a standalone server is to follow over TLS, but lacks a store. For an ensemble
// member that is an error.
func (p *parser) warnOfFollowWithoutStores() {
	standaloneFollower := len(p.cfg.Follow) > 0 && !p.cfg.Ensemble()
	if standaloneFollower && p.sslQuorum && !p.followsOverTLS() {
		p.warn(p.entries["sslQuorum"], "ignored: TLS to the old servers needs both "+quorumKeyStore+" and "+quorumTrustStore)
	}
}
