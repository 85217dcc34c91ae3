package session

import (
	"slices"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/authn"
	"troupe/wire"
)

// Reasons why an authenticating client is disconnected or delayed.
const (
	authFailed    connection.Reason  = "connection closed: authentication failed"
	noSASL        connection.Reason  = "connection closed: the client requests SASL authentication, which is not configured on this server"
	wrongEnsemble connection.Reason  = "connection closed: the client expects an ensemble with a different name (ensembleAuthName)"
	wrongSuper    disconnects.Reason = "wrong password for the super user (DigestAuthenticationProvider.superDigest)"
)

// Authenticate implements connection.Authenticator.
func (s *Session) Authenticate(q wire.Request) connection.AuthResult {
	switch q := q.(type) {
	case *wire.Auth:
		return s.authenticate(q)
	case *wire.Sasl:
		return s.handleSASLToken(q)
	}
	return connection.AuthResult{CloseReason: &connection.CloseReason{Reason: connection.UnknownOperation}}
}

func (s *Session) authenticate(q *wire.Auth) connection.AuthResult {
	if q.Scheme == "x509" && len(s.o.Identities) > 0 { // the TLS handshake has already authenticated x509 clients
		return connection.AuthResult{Reply: &responder.PrecomputedReply{}}
	}
	auth := s.o.Auth.current()
	ids, verdict := auth.Authenticate(q.Scheme, q.Auth)
	if q.Scheme == "ensemble" {
		s.countEnsembleAuth(verdict, len(q.Auth) > 0)
	}
	switch verdict {
	case authn.Authenticated:
		isSuperUser := len(ids) == 2 && ids[0].Scheme == "super" // the configuration has no other digest user
		if isSuperUser && !s.Remember(authn.Credential{ID: ids[1], IsSuperUser: true}) {
			return closeAsRevoked()
		}
		if slices.Contains(s.o.Limits.RequiredAuthSchemes, q.Scheme) && len(ids) > 0 {
			s.noteAcceptedLogin()
		}
		p := connection.AuthResult{IDs: ids, Reply: &responder.PrecomputedReply{}}
		if auth.IsWrongSuperPassword(ids) {
			s.o.DisconnectLog.Add(s.o.Stats.Remote, disconnects.NewError(wrongSuper))
			p.Delay = s.authDelay()
		}
		return p
	case authn.Disconnect:
		return connection.AuthResult{CloseReason: &connection.CloseReason{Reason: wrongEnsemble, Fields: []any{"asked", truncate(string(q.Auth))}}}
	default:
		return s.rejectAuth(nil, authFailed, "scheme", loggableScheme(q.Scheme))
	}
}

// loggableScheme hides a scheme that does not exist: a client that swaps addauth's arguments sends its password as the scheme.
func loggableScheme(scheme string) string {
	if !authn.IsKnownScheme(scheme) {
		return "(unknown)"
	}
	return scheme
}

// countEnsembleAuth updates the metrics of the "ensemble" auth scheme, by which a client checks the ensemble's name.
func (s *Session) countEnsembleAuth(v authn.Outcome, named bool) {
	switch t := &s.o.Metrics.Traffic; {
	case v == authn.Disconnect:
		t.EnsembleAuthFailed.Add(1)
	case v == authn.Authenticated && named:
		t.EnsembleAuthOK.Add(1)
	case v == authn.Authenticated:
		t.EnsembleAuthSkipped.Add(1)
	}
}

// rejectAuth replies AuthFailed and closes the connection.
func (s *Session) rejectAuth(body wire.Body, why connection.Reason, fields ...any) connection.AuthResult {
	s.o.Metrics.AuthFailed.Add(1)
	s.noteRefusedLogin()
	return connection.AuthResult{Reply: &responder.PrecomputedReply{Err: wire.AuthFailed, Body: body},
		CloseReason: &connection.CloseReason{Reason: why, Fields: fields}}
}
