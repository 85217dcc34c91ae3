package config

import (
	"maps"
	"slices"
	"strings"
)

// restrictingKeys are the keys without which a server may admit more clients, peers or callers than its operator wants.
var restrictingKeys = slices.Concat(accessControlKeys, []string{
	"clientPortAddress", "secureClientPort", "secureClientPortAddress", fourLetterWordsKey, jaasKey, "fips-mode",
	"DigestAuthenticationProvider.enabled", "ensembleAuthName", "keeper.reconfigNeedsACL",
	"admin.enableServer", adminAddressKey, superUsersOnlyKey, "admin.probesOnly", "admin.forceHttps", needCertKey,
	"admin.snapshot.enabled", "admin.restore.enabled",
	exporterPrefix + "httpHost", exporterHTTPS, exporterCerts + "need.client.auth",
	"quorumSecret", "quorumSecretFile", "sslQuorum", clientAuthKey, "ssl.enabledProtocols", "ssl.ciphersuites",
	"ssl.trustStore.location", "ssl.crl", "ssl.ocsp", "ssl.hostnameVerification", "ssl.clientHostnameVerification",
	"ssl.quorum.trustStore.location", "ssl.quorum.crl", "ssl.quorum.ocsp", "ssl.quorum.hostnameVerification", "ssl.quorum.clientHostnameVerification",
})

// checkNearMisses refuses the misspellings of keys that restrict access.
func (p *parser) checkNearMisses() {
	for _, name := range slices.Sorted(maps.Keys(p.entries)) {
		k, isKnown := p.keys.find(name)
		if !isKnown || k.KeySupport == Ignored && k.Name != name { // metricsProvider.* also matches metricsProvider.httpHots
			p.refuseNearMiss(p.entries[name])
		}
	}
}

// refuseNearMiss refuses an entry without effect if it is meant to restrict access, unless the right key has the same
// value. The refusal replaces the entry's warning.
func (p *parser) refuseNearMiss(e entry) {
	meant := p.keys.meantRestriction(e.name)
	if right, isSet := p.entries[meant]; meant == "" || isSet && right.value == e.value {
		return
	}
	if e.isJVMFlag && !strings.HasPrefix(meant, "java.") {
		meant = systemProperty(meant)
	}
	if e.isJVMFlag {
		meant = "-D" + meant
	}
	p.warnings = slices.DeleteFunc(p.warnings, func(w Warning) bool { return w.File == e.file && w.Line == e.line && w.Key == e.key })
	p.refuse(e, "unknown key; did you mean "+meant+"? That key restricts access, so correct or remove this "+e.sourceNoun())
}

// meantRestriction returns the key that restricts access and that a name probably means, or "".
func (x keyIndex) meantRestriction(name string) string {
	meant := keyIndex{exact: x.exact}.suggest(name)
	if strings.EqualFold(name, "grantsFile") { // by analogy with quorumSecretFile
		meant = grantsKey
	}
	isOfOtherPrograms := name == "config" // a common property, which only ends like the JAAS file's key
	if isOfOtherPrograms || !slices.Contains(restrictingKeys, meant) {
		return ""
	}
	return meant
}

// Suggest returns the known name that a name probably means, by the rules for zoo.cfg keys, or "".
func Suggest(name string, known []string) string {
	var keys []Key
	for _, one := range known {
		keys = append(keys, Key{Name: one})
	}
	return newKeyIndex(keys).suggest(name)
}
