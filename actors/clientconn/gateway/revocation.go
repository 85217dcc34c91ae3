package gateway

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/security/authn"
	"troupe/actors/security/tlsserver"
	"troupe/actors/telemetry/disconnects"
	"troupe/wire"
)

// UserConnection is a connection, and the user as whom it has authenticated.
type UserConnection struct {
	User    string // scheme:name
	Session wire.SessionID
	Remote  netip.AddrPort
}

// userWith returns the user of a credential with a status, or "" if the connection has none.
func (s *client) userWith(cfg *config.Config, status authn.CredentialStatus) string {
	for _, used := range s.actor.Credentials() {
		if cfg.StatusOf(used) == status {
			return used.User()
		}
	}
	return ""
}

// DisconnectRevoked closes the connections whose credentials a reload has revoked, and returns their number by user. A
// request that arrives after it has returned is not executed.
func (all *Connections) DisconnectRevoked(root *actor.RootContext, cfg *config.Config) map[string]int {
	byUser := make(map[string]int)
	for _, s := range all.take(func(s *client) bool { return s.userWith(cfg, authn.CredentialRevoked) != "" }) {
		byUser[s.userWith(cfg, authn.CredentialRevoked)]++
		s.disconnect(root, disconnects.Reason(session.CredentialRevoked))
	}
	return byUser
}

// WithOldPassword returns the connections that the end of a password rotation would close, ordered by user and session.
func (all *Connections) WithOldPassword(cfg *config.Config) (found []UserConnection) {
	all.mu.Lock()
	for s := range all.open {
		if user := s.userWith(cfg, authn.CredentialOld); user != "" {
			found = append(found, UserConnection{User: user, Session: wire.SessionID(s.stats.Session.Load()), Remote: s.stats.Client()})
		}
	}
	all.mu.Unlock()
	slices.SortFunc(found, func(a, b UserConnection) int {
		return cmp.Or(cmp.Compare(a.User, b.User), cmp.Compare(a.Session, b.Session))
	})
	return found
}

// rememberCertificate records that a certificate has made a connection a super user. An in-process connection is not
// recorded: it lasts for one request of the admin server.
func (s *client) rememberCertificate() {
	secure, isTLS := s.conn.(*tlsserver.Conn)
	if !isTLS {
		return
	}
	if ids := secure.Identities(); len(ids) == 2 && ids[0].Scheme == "super" {
		s.actor.Remember(authn.Credential{ID: ids[1], IsSuperUser: true}) // the gateway checks it once a reload can find the connection
	}
}
