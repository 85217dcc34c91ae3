package httpapi

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"troupe/actors/config"
	"troupe/wire/properties"
)

// privateKeys are known keys whose values are no password, but may contain one, or name a user. Anybody may ask for
// initial_configuration, whereas user names need the right to end sessions.
var privateKeys = []string{"superUser", "superUser.*", "X509AuthenticationProvider.superUser", "letAnySaslUserDoX", "security.auth_to_local",
	"traces.endpoint", "initialConfig"}

// numberedKey matches a key such as server.1. Any other suffix of a key with a wildcard may be a user's name, or make it
// a key of another program.
var numberedKey = regexp.MustCompile(`^(.*?)(\.?)\d+$`)

var publicKeys = sync.OnceValue(func() map[string]bool {
	public := map[string]bool{}
	for _, key := range config.Keys() {
		public[key.Name] = !slices.Contains(privateKeys, key.Name)
	}
	return public
})

func isPublicKey(key string) bool {
	name := strings.TrimPrefix(strings.TrimPrefix(key, "-D"), "zookeeper.")
	if m := numberedKey.FindStringSubmatch(name); m != nil && (publicKeys()[m[1]+m[2]+"*"] || publicKeys()[m[1]+"*"]) {
		return true
	}
	return publicKeys()[name]
}

// publicSettings returns the lines of config.RedactedText whose keys are known, and no secret. Comments and other keys may
// contain anything.
func publicSettings(redacted string, isKeeperFile bool) string {
	var b strings.Builder
	for _, p := range properties.Parse(properties.Text{Content: redacted}) {
		isPublic := isPublicKey(p.Key)
		if isKeeperFile { // its redaction hides the values of all elements that the server does not know
			key, isOwn := strings.CutPrefix(p.Key, "troupe.")
			isPublic = !isOwn || isPublicKey(key)
		}
		if isPublic && p.Value != "<hidden>" {
			b.WriteString(properties.FormatLine(p.Key, p.Value) + "\n")
		}
	}
	return b.String()
}
