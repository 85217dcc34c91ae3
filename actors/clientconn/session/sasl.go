package session

import (
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/authn"
	"troupe/actors/security/sasl"
	"troupe/wire"
)

// authFailureDelay delays the reply to a failed authentication, to slow down password guessing. Other clients are not
// affected.
const authFailureDelay = time.Second

// authDelay returns authFailureDelay, capped so that the client does not time out first.
func (s *Session) authDelay() time.Duration { return min(authFailureDelay, s.conn.Timeout()/4) }

// handleSASLToken handles one token of a SASL exchange.
func (s *Session) handleSASLToken(q *wire.Sasl) connection.AuthResult {
	if q.Token == nil {
		return connection.AuthResult{CloseReason: &connection.CloseReason{Reason: connection.BadRequest, Fields: []any{"error", "malformed SASL token"}}}
	}
	if s.o.Auth.NewSASLServer == nil {
		// SASL is not configured. Apache ZooKeeper would reply with success and no token, which makes some clients
		// retry forever.
		p := s.rejectAuth(saslToken{}, noSASL)
		p.Reply.Reason = "SASL is not configured on this server"
		return p
	}
	if s.saslServer == nil {
		s.saslServer = s.o.Auth.current().NewSASLServer()
	}
	a, err := s.saslServer.Step(q.Token)
	if err != nil {
		s.saslServer = nil
		return s.failedSASL(err)
	}
	p := connection.AuthResult{Reply: &responder.PrecomputedReply{Body: saslToken{a.Token}}}
	if a.Done {
		s.saslServer = nil
		p.IDs = []wire.ID{{Scheme: "sasl", ID: a.User}}
		isSuperUser := slices.Contains(s.o.Auth.current().SuperUsers, a.User)
		if !s.Remember(authn.Credential{ID: p.IDs[0], Password: string(a.Password), IsSuperUser: isSuperUser}) {
			return closeAsRevoked()
		}
		s.noteAcceptedLogin()
		if isSuperUser {
			p.IDs = append(p.IDs, wire.ID{Scheme: "super"})
		}
		if a.UsedOldPassword {
			s.o.Metrics.OldPasswordAuths.Add(1)
		}
		s.o.Log.Debug().Stringer("session", s.conn.Session()).Stringer("client", s.o.Stats.Remote).Str("user", truncate(a.User)).
			Bool("old_password", a.UsedOldPassword).Msg("client authenticated by SASL")
	}
	return p
}

// failedSASL returns the delayed reply to a failed SASL authentication. It does not reveal the cause to the client.
func (s *Session) failedSASL(why error) connection.AuthResult {
	required := slices.Contains(s.o.Limits.RequiredAuthSchemes, "sasl")
	reason := truncate(why.Error())
	if s.o.Auth.AllowFailedSASL && !required {
		s.o.Metrics.AuthFailed.Add(1)
		reason += "; the client is not told, and stays connected (allowSaslFailedClients)"
		return connection.AuthResult{Reply: &responder.PrecomputedReply{Body: saslToken{}, Reason: reason}, Delay: s.authDelay()}
	}
	p := s.rejectAuth(saslToken{}, authFailed, "scheme", "sasl", "error", disconnects.Traceable(reason))
	p.Reply.Reason = reason
	p.Delay = s.authDelay()
	if required {
		p.Reply.Err = wire.SessionClosedSasl
	}
	return p
}

// saslToken is the body of the answer to a SASL request.
type saslToken struct{ token []byte }

// Encode implements wire.Body.
func (t saslToken) Encode(e *wire.Encoder) { e.Buffer(t.token) }

// Authenticator verifies credentials. It is immutable, and shared by all connections.
type Authenticator struct {
	authn.Settings

	NewSASLServer   func() sasl.Server // starts a SASL exchange; nil if SASL is not configured
	SuperUsers      []string           // SASL users who bypass ACLs
	AllowFailedSASL bool               // a client may stay connected after a failed SASL authentication

	// Current returns the Authenticator with the credentials of the last reload; nil if there are no reloads.
	Current func() *Authenticator
	// StatusOf judges a credential by the last reload; nil if there are no reloads.
	StatusOf func(authn.Credential) authn.CredentialStatus
}

func (a *Authenticator) current() *Authenticator {
	if a.Current == nil {
		return a
	}
	return a.Current()
}
