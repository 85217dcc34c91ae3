package gateway

import (
	"troupe/actors/config"
	"troupe/actors/security/authn"
	"troupe/actors/security/tlsserver"
	"troupe/wire"
)

// userWithLostGrant returns the user whose grant a reload has narrowed or removed, or "". The connection cannot stay open,
// because its watches there would fall silent.
func (s *client) userWithLostGrant(cfg *config.Config) string {
	earlier, current := s.grants.Load(), cfg.CurrentGrants()
	if earlier == current {
		return ""
	}
	if lost, found := current.Lost(earlier, s.identities()); found {
		return authn.Credential{ID: lost.Identity}.User()
	}
	s.grants.CompareAndSwap(earlier, current)
	return ""
}

// identities returns the identities that matter to grants.
func (s *client) identities() (ids []wire.ID) {
	if secure, isTLS := s.conn.(*tlsserver.Conn); isTLS {
		ids = append(ids, secure.Identities()...)
	}
	for _, used := range s.actor.Credentials() {
		ids = append(ids, used.ID)
		if used.IsSuperUser {
			ids = append(ids, wire.ID{Scheme: "super"})
		}
	}
	return ids
}
