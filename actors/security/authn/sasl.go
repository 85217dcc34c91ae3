package authn

import "strings"

// saslScheme is the scheme that identifies a client by its SASL user; see package sasl.
type saslScheme struct{ rejectAllScheme }

func (saslScheme) Matches(acl, id string) bool { return acl == id || id == "super" }

// IsValidID reports whether an id that contains an @ has the form of a Kerberos principal:
// name@REALM or name/host@REALM.
func (saslScheme) IsValidID(id string) bool {
	name, realm, found := strings.Cut(id, "@")
	return !found || !strings.ContainsAny(realm, "/@") && strings.Count(name, "/") <= 1
}
