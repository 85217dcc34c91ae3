package httpapi

import (
	"encoding/base64"
	"net/http"
	"strings"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/security/sasl/kerberos"
)

// negotiateScheme is the HTTP scheme by which browsers and curl authenticate with a Kerberos ticket (RFC 4559).
const negotiateScheme = "Negotiate"

// openKerberos returns the service with the server's keytab, or nil without Kerberos.
func openKerberos(c *config.Config, log zerolog.Logger) *kerberos.Service {
	service, err := c.KerberosService()
	if err != nil { // rare: the keytab was readable when the configuration was validated
		log.Error().Str("code", "admin_keytab_unusable").Err(err).
			Msg("cannot load the keytab; Kerberos authentication to the admin server is disabled until a restart")
		return nil
	}
	return service
}

// sendNegotiateChallenge sends WWW-Authenticate: Negotiate, without which browsers send no Kerberos ticket.
func (s *authService) sendNegotiateChallenge(w http.ResponseWriter) {
	if s.kerberos() != nil && w.Header().Get("WWW-Authenticate") == "" {
		w.Header().Set("WWW-Authenticate", negotiateScheme)
	}
}

// authenticateKerberos authenticates a caller with a Kerberos ticket.
func (s *authService) authenticateKerberos(q *commandRequest, token string) (status int, why string) {
	user, ok := s.verifyTicket(q.out, q.Request, token)
	if !ok {
		return s.unauthenticated()
	}
	q.caller.IDs, q.caller.Authenticated = append(q.caller.IDs, s.saslIDs(user)...), true
	return http.StatusOK, ""
}

// verifyTicket verifies a request's Kerberos ticket, and returns its user. It adds the mutual authentication token if the
// client asks for one.
func (s *authService) verifyTicket(w http.ResponseWriter, r *http.Request, token string) (user string, ok bool) {
	text, err := base64.StdEncoding.DecodeString(strings.TrimSpace(token))
	tickets := s.kerberos()
	if err != nil || tickets == nil {
		return "", false
	}
	user, answer, err := tickets.Negotiate(text)
	if err != nil {
		s.o.Log.Warn().Str("code", "admin_kerberos_failed").Err(err).Stringer("client", remoteAddress(r).Addr()).
			Msg("Kerberos authentication to the admin server failed")
		return "", false
	}
	if answer != nil {
		w.Header().Set("WWW-Authenticate", negotiateScheme+" "+base64.StdEncoding.EncodeToString(answer))
	}
	return user, true
}

// logInByTicket logs a user in to the web console with a Kerberos ticket.
func (s *consoleService) logInByTicket(w http.ResponseWriter, r *http.Request) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, negotiateScheme) {
		if user, ok := s.auth.verifyTicket(w, r, token); ok {
			if ids := s.auth.saslIDs(user); s.admitLogin(w, r, ids) {
				s.startLogin(w, r, user, ids)
				replyJSON(w, http.StatusOK, orderedObject{{"user", user}})
			}
			return
		}
		s.o.Info.Metrics.AuthFailed.Add(1)
	}
	s.auth.sendNegotiateChallenge(w)
	writeConsoleError(w, http.StatusUnauthorized, "login", "a Kerberos ticket is required")
}
