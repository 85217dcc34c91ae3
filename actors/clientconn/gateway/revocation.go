package gateway

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/clientconn/session"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/config"
	"troupe/actors/internal/security/revocation"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/authn"
	"troupe/actors/security/tlsserver"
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

// revokedUser returns the user whose access was taken away, and how. It returns "" if the connection may stay open.
func (s *client) revokedUser(cfg *config.Config) (user string, why connection.Reason) {
	if secure, isTLS := s.conn.(*tlsserver.Conn); isTLS && secure.Certificate().IsWithdrawn() {
		ids := secure.Identities()
		return authn.Credential{ID: ids[len(ids)-1]}.User(), session.CertificateWithdrawn
	}
	if user := s.userWith(cfg, authn.CredentialRevoked); user != "" {
		return user, session.CredentialRevoked
	}
	return s.userWithLostGrant(cfg), session.GrantLost
}

// list returns the open connections. Judging one may verify a signature, for which the gateway should not wait.
func (all *Connections) list() []*client {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.Collect(maps.Keys(all.open))
}

// DisconnectRevoked closes the connections whose access was taken away, and returns their number by user. A request that
// arrives after it has returned is not executed.
func (all *Connections) DisconnectRevoked(root *actor.RootContext, cfg *config.Config) map[string]int {
	byUser := make(map[string]int)
	for _, s := range all.list() {
		if user, why := s.revokedUser(cfg); user != "" {
			all.remove(s)
			byUser[user]++
			s.disconnect(root, disconnects.Reason(why))
		}
	}
	return byUser
}

// Certificates returns the certificates of the connected clients.
func (all *Connections) Certificates() (found []*revocation.Accepted) {
	for _, s := range all.list() {
		if secure, isTLS := s.conn.(*tlsserver.Conn); isTLS && secure.Certificate() != nil {
			found = append(found, secure.Certificate())
		}
	}
	return found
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
