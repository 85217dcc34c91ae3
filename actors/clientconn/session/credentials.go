package session

import (
	"slices"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/security/authn"
)

// CredentialRevoked is why a connection is closed after a reload.
const CredentialRevoked connection.Reason = "connection closed: a reload has removed its user, its password, or its rights as a super user"

// CertificateWithdrawn is why a connection is closed whose certificate would not be accepted again.
const CertificateWithdrawn connection.Reason = "connection closed: its certificate has been revoked, or a reload has removed its CA"

// GrantLost is why a connection is closed whose grants have shrunk.
const GrantLost connection.Reason = "connection closed: a reload has narrowed or removed one of its grants"

// Credentials returns what the connection has authenticated with. Any goroutine may call it.
func (s *Session) Credentials() []authn.Credential {
	if all := s.credentials.Load(); all != nil {
		return *all
	}
	return nil
}

// Remember records a credential, and reports whether it is still valid. A reload changes the configuration first, and then
// looks at the connections, so either that reload or this check finds a revocation. Only the actor calls it, or the
// gateway before it spawns the actor.
func (s *Session) Remember(used authn.Credential) (isValid bool) {
	if all := s.Credentials(); !slices.Contains(all, used) {
		s.credentials.Store(new(append(slices.Clip(all), used)))
	}
	return s.o.Auth.StatusOf == nil || s.o.Auth.StatusOf(used) != authn.CredentialRevoked
}

// closeAsRevoked ends an authentication that a reload has overtaken. The client tries again on a new connection.
func closeAsRevoked() connection.AuthResult {
	return connection.AuthResult{CloseReason: &connection.CloseReason{Reason: CredentialRevoked}}
}
