package authn

import (
	"troupe/actors/security/sasl"
	"troupe/wire"
)

// Credential is what a connection has authenticated with, as far as a reload of the configuration can revoke it.
type Credential struct {
	ID          wire.ID
	Password    sasl.Password // of DIGEST-MD5; "" for a Kerberos ticket and for the other schemes
	IsSuperUser bool          // the credential has made the connection a super user
}

// User returns scheme:name, to be shown to operators.
func (c Credential) User() string { return c.ID.Scheme + ":" + UserName(c.ID) }

// CredentialStatus says whether a configuration accepts a Credential.
type CredentialStatus int

// The statuses of a credential.
const (
	CredentialCurrent CredentialStatus = iota
	CredentialOld                      // the old one of a user's two passwords, during a rotation
	CredentialRevoked
)
