package authn

import (
	"slices"

	"troupe/wire"
)

// namelessDigest stands for the name in digest credentials without a colon.
const namelessDigest = "(no user name)"

// UserNames returns scheme:name for each identity except the address, to be shown to operators.
func UserNames(ids []wire.ID) []string {
	var names []string
	for _, id := range ids {
		if id.Scheme == "ip" || id.ID == "" {
			continue
		}
		name := UserName(id)
		if id.Scheme == "digest" && isWholeCredential(name, id.ID) {
			name = namelessDigest
		}
		names = append(names, id.Scheme+":"+name)
	}
	return names
}

// isWholeCredential reports whether a digest identity's name is all that the client has sent. A client that sends "secret"
// instead of "user:secret" gets an identity whose name is its password.
func isWholeCredential(name, id string) bool {
	return slices.ContainsFunc([]string{"SHA1", "SHA-256", "SHA3-256"}, func(algorithm string) bool {
		return (&Settings{DigestAlg: algorithm}).hash(name) == id
	})
}

// IsKnownScheme reports whether a scheme exists.
func IsKnownScheme(name string) bool { return schemes[name] != nil }
