package authn

import "troupe/wire"

// Credential is what a connection has authenticated with, as far as a reload of the configuration can revoke it.
type Credential struct {
	ID          wire.ID
	Password    string // of DIGEST-MD5; "" for a Kerberos ticket and for the other schemes
	IsSuperUser bool   // the credential has made the connection a super user
}

// String implements fmt.Stringer, so that printing a Credential shows no password.
func (c Credential) String() string { return c.User() }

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
