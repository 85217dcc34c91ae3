package config

import (
	"slices"

	"troupe/actors/security/authn"
	"troupe/actors/security/sasl"
)

// StatusOf judges a connection's credential by the most recently reloaded credentials. A super user who has become an
// ordinary user counts as revoked, because a connection cannot lose an identity.
func (c *Config) StatusOf(used authn.Credential) authn.CredentialStatus {
	c = c.WithCurrentCredentials()
	l := &c.Secure.Login
	switch id := used.ID.ID; used.ID.Scheme {
	case "digest":
		return statusAmong(id, c.SuperDigest, l.OldSuperDigest)
	case "x509":
		return statusAmong(id, c.Secure.SuperUser, "")
	}
	switch user := used.ID.ID; {
	case used.IsSuperUser && !slices.Contains(l.SuperUsers, user):
		return authn.CredentialRevoked
	case used.Password == "": // the KDC decides on Kerberos users
		return authn.CredentialCurrent
	default:
		return statusAmong(sasl.Password(used.Password), l.Users[user], l.OldPasswords[user])
	}
}

func statusAmong[T ~string](used, current, old T) authn.CredentialStatus {
	switch {
	case current == "": // an old password has no effect without a current one
		return authn.CredentialRevoked
	case used == current:
		return authn.CredentialCurrent
	case used == old:
		return authn.CredentialOld
	}
	return authn.CredentialRevoked
}
