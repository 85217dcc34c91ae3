package backup

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/resolver"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// useQuorumPort directs later requests through the server's quorum port.
func (s *backupSource) useQuorumPort() error {
	security, err := quorumSecurity(s.cfg)
	if err != nil {
		return err
	}
	dial := func(ctx context.Context) (net.Conn, error) {
		names := resolver.New(resolver.Options{Log: zerolog.Nop()})
		defer names.Close()
		client := peerrpc.Client{Dialer: quorumport.Dialer{Security: security, Resolver: names, LocalAddress: s.localAddress}}
		return client.OpenBackupTunnel(ctx, s.quorumAddress, remote.DialTimeout)
	}
	first, _, _ := strings.Cut(s.quorumAddress, "|")
	s.endpoint.Close()
	s.endpoint = remote.TunnelEndpoint(first, dial)
	s.tunneled = true
	// Passwords, tickets and certificates are only for the admin port. A secret of the zoo.cfg can take their place.
	s.certificate = nil
	s.usesClientCert = false
	s.usesKerberos = false
	if len(secretsOf(s.cfg)) > 0 || hasEncryptedQuorumPort(s.cfg) {
		s.auth = "ip"
	}
	return nil
}

func hasEncryptedQuorumPort(cfg *config.Config) bool {
	return cfg.QuorumTLS != nil || len(cfg.QuorumSecret) > 0
}

// quorumSecurity returns the credentials with which the server of a configuration authenticates to its peers.
func quorumSecurity(cfg *config.Config) (quorumport.Security, error) {
	q := cfg.QuorumTLS
	switch {
	case q == nil && len(cfg.QuorumSecret) == 0:
		return quorumport.AuthByAddress(), nil
	case q == nil:
		return quorumport.AuthBySecret(cfg.QuorumSecret, cfg.QuorumSecrets()...)
	}
	own, err := q.Stores().ForDialing().Open()
	if err != nil {
		return quorumport.Security{}, fmt.Errorf("quorum TLS: %v", err) // not wrapped: an *fs.PathError stands for the backup's storage
	}
	return quorumport.AuthByQuorumTLS(own, q), nil
}
