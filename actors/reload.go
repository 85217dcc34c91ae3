package actors

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/actors/ensemble/members"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsstore"
	"troupe/cluster/membership"
)

// peerCheckTimeout limits the handshake of checkPeerCredentials, which may look up host names.
const peerCheckTimeout = 10 * time.Second

// checkPeerCredentials returns why peers with the same trust store would reject a certificate, as 'troupe check' does.
// Established links would hide that until the next restart of a peer.
func checkPeerCredentials(cfg *config.Config, next *tlsstore.Credentials) error {
	ctx, cancel := context.WithTimeout(context.Background(), peerCheckTimeout)
	defer cancel()
	return quorumport.CheckCredentials(ctx, next, cfg.QuorumTLS, ownHosts(cfg))
}

// ownHosts returns the hosts at which peers dial this server, or none if they are not known.
func ownHosts(cfg *config.Config) (hosts []string) {
	self := cfg.Self()
	if cfg.Gather.Enabled() { // the address may have been registered, or have changed, since the start
		if host, _, err := net.SplitHostPort(cfg.Gather.Own); err == nil {
			return []string{host}
		}
		// Without a valid membership file, the host stays that of the start.
		if last, id, err := members.LastMembership(cfg); err == nil && last.Lists(id) {
			self, _ = last.Server(id)
		}
	}
	for _, a := range self.Addresses() {
		if a.Host != "" && !membership.IsWildcard(a.Host) {
			hosts = append(hosts, a.Host)
		}
	}
	return hosts
}

// secretSecurity authenticates peers by the shared quorum secrets. It picks up new secrets when the configuration is
// reloaded.
func secretSecurity(cfg *config.Config) (quorumport.Security, error) {
	first, err := secretKeys(cfg)
	if err != nil {
		return first, err
	}
	return quorumport.RotatingSecurity(config.MemoizePerCredentials(cfg, func(now *config.Config) quorumport.Security {
		if keys, err := secretKeys(now); err == nil { // ReloadCredentials has already refused invalid secrets
			return keys
		}
		return first
	})), nil
}

func secretKeys(cfg *config.Config) (quorumport.Security, error) {
	all := cfg.QuorumSecrets()
	return quorumport.AuthBySecret(all[0], all[1:]...)
}

// ReloadCredentials replaces the passwords, super users and quorum secrets with those in the given configuration, and
// returns the names of the settings that have changed. Call DisconnectRevoked afterwards. The server must have
// been started with a configuration from config.Config.Reloadable.
func (s *Server) ReloadCredentials(next *config.Config) (changed []string, err error) {
	if now := s.current().config.WithCurrentCredentials(); len(now.Secure.Login.Users) > 0 && next.Secure.Login.Users != nil && len(next.Secure.Login.Users) == 0 {
		return nil, errors.New("the JAAS file has no user left, as if a template had come out empty; to remove the last user, restart the server")
	}
	// Deriving keys from a secret is slow on purpose. They are cached now, so that no later handshake has to wait.
	if len(next.QuorumSecret) > 0 {
		if _, err := secretKeys(next); err != nil {
			return nil, err
		}
	}
	return s.current().config.ReloadCredentials(next), nil
}

// DisconnectRevoked closes the connections of clients and peers whose credentials are no longer valid, and returns their number by
// user. A link counts as a connection of "server N". It also reopens the links that rest on this server's previous secret or
// certificate, and may wait some seconds for its peers.
func (s *Server) DisconnectRevoked() map[string]int {
	in := s.current()
	byUser := in.stalls.connections.DisconnectRevoked(in.system.Root, in.config)
	if in.network != nil {
		for _, id := range in.network.DisconnectRevoked() {
			byUser[fmt.Sprintf("server %d", id)]++
		}
	}
	return byUser
}

// RecheckCertificates looks up the certificates of connected clients and peers in their CRLs and at their OCSP responders, until
// ctx ends. With refetch, no cached result counts. If it reports a revocation, call DisconnectRevoked.
func (s *Server) RecheckCertificates(ctx context.Context, refetch bool) (foundRevoked bool) {
	in := s.current()
	var all []*revocation.Accepted
	if in.config.Secure.TrustStore.Revocation != (revocation.Methods{}) {
		all = in.stalls.connections.Certificates()
	}
	if in.network != nil {
		all = append(all, in.network.PeerCertificates()...)
	}
	if refetch {
		revocation.ExpireCachedResults(all)
	}
	return revocation.Recheck(ctx, all)
}

// OldPasswordConnections returns the client connections that have authenticated with the old one of two passwords.
func (s *Server) OldPasswordConnections() (all []adminapi.OldPasswordConnection) {
	in := s.current()
	for _, c := range in.stalls.connections.WithOldPassword(in.config) {
		all = append(all, adminapi.OldPasswordConnection{User: c.User, Session: c.Session.String(), Address: c.Remote.String()})
	}
	return all
}
