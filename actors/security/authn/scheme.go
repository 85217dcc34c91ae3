// Package authn has the authentication schemes that identify clients in ACLs, with one file and type each.
//
// To add a scheme, implement Scheme and add it to schemes. All servers must evaluate an ACL identically, so a scheme
// that ACLs may name also needs a cluster version: see scheme.go in package znode.
package authn

import "troupe/wire"

// Scheme is an authentication scheme, like ZooKeeper's AuthenticationProvider.
type Scheme interface {
	// Authenticate returns the identities for the credentials of an auth request.
	Authenticate(s *Settings, credentials []byte) ([]wire.ID, Outcome)
	// IsValidID reports whether an id has the form that an ACL may name.
	IsValidID(id string) bool
	// Matches reports whether the id in an ACL entry applies to a client with the given authenticated id.
	Matches(acl, id string) bool
	// UserName returns the part of an id that may be logged.
	UserName(id string) string
}

var schemes = map[string]Scheme{"digest": digestScheme{}, "ip": ipScheme{}, "sasl": saslScheme{}, "x509": x509Scheme{}, "ensemble": ensembleScheme{}}

// LookupScheme returns the named authentication scheme. For an unknown name, it returns one that rejects everything.
func LookupScheme(name string) Scheme {
	if s, known := schemes[name]; known {
		return s
	}
	return rejectAllScheme{}
}

// UserName returns the name of an identity for logs.
func UserName(id wire.ID) string { return LookupScheme(id.Scheme).UserName(id.ID) }

// Settings configure the authentication schemes.
type Settings struct {
	DigestDisabled        bool     // the scheme digest is not supported
	SuperDigest           string   // user:hash of the super user, who may do everything; "": there is none
	OldSuperDigest        string   // accepted besides SuperDigest during a rotation
	DigestAlg             string   // SHA1, SHA-256 or SHA3-256
	EnsembleSchemeEnabled bool     // the "ensemble" scheme is enabled; without EnsembleNames it accepts every name
	EnsembleNames         []string // names that the scheme ensemble accepts
}

// Authenticate returns the identities that a client proves with a scheme's credentials.
func (s *Settings) Authenticate(scheme string, credentials []byte) ([]wire.ID, Outcome) {
	return LookupScheme(scheme).Authenticate(s, credentials)
}

// Outcome is the result of an attempt to authenticate.
type Outcome int

// The outcomes of an authentication.
const (
	Authenticated Outcome = iota
	Failed                // the client gets an error, and the connection is closed
	Disconnect            // the connection is closed without an answer
)

// rejectAllScheme is the scheme that rejects everything. Other schemes embed it for default behaviour.
type rejectAllScheme struct{}

func (rejectAllScheme) Authenticate(*Settings, []byte) ([]wire.ID, Outcome) { return nil, Failed }
func (rejectAllScheme) IsValidID(string) bool                               { return false }
func (rejectAllScheme) Matches(_, _ string) bool                            { return false }
func (rejectAllScheme) UserName(id string) string                           { return id }
