package config

import (
	"strings"
	"testing"
)

// TestKeys_WarnOnceIfARequiredSettingIsMissing: a key gets exactly one warning if the setting that it depends on is
// missing, and none otherwise.
func TestKeys_WarnOnceIfARequiredSettingIsMissing(t *testing.T) {
	const san = "ssl.x509.clientCertIdType=SAN\n"
	for _, c := range []struct {
		prerequisite        *prerequisite
		line, without, with string
	}{
		{needClientTLS, "ssl.clientAuth=none", "", secured},
		{needQuorumTLS, "ssl.quorum.hostnameVerification=false", pair, pair + certificates},
		{needAltName, "ssl.x509.clientCertIdSanMatchType=6", secured, secured + san},
		{needJAAS, "sasl.serverconfig=Other", "", jaasKey + "=/jaas.conf\n"},
		{needEnforce, "enforce.auth.schemes=digest", enforceKey + "=false\n", enforceKey + "=true\n"},
		{needDigest, "DigestAuthenticationProvider.superDigest=super:x", "DigestAuthenticationProvider.enabled=false\n", ""},
		{needDiscovery, "ensemble.size=3", "", discoveryKey + "=zk.example\n"},
	} {
		key, _, _ := strings.Cut(c.line, "=")
		for want, text := range []string{c.with, c.without} {
			_, warnings, _ := parseString(enough + text + c.line + "\n")
			if all := describeWarnings(warnings); strings.Count(all, key+": "+c.prerequisite.warning) != want {
				t.Errorf("%s beside %q: want %d of its warning, got\n%s", c.line, text, want, all)
			}
		}
	}
}
