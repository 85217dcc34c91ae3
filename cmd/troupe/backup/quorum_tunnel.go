package backup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/link"
	"troupe/cmd/troupe/remote"
)

// useQuorumPort directs later requests through the server's quorum port, for a server whose admin port is unreachable.
func (s *backupSource) useQuorumPort() error {
	security, err := quorumSecurity(s.cfg)
	if err != nil {
		return err
	}
	addresses := strings.Split(s.quorumAddress, "|")
	dial := func(ctx context.Context) (_ net.Conn, err error) {
		for _, address := range addresses {
			c, failed := dialTunnel(ctx, address, security)
			if failed == nil {
				return c, nil
			}
			err = errors.Join(err, failed)
		}
		return nil, err
	}
	s.endpoint.Close()
	s.endpoint = remote.TunnelEndpoint(addresses[0], dial)
	s.tunneled = true
	// Passwords, tickets and certificates are only for the admin port. A secret of the zoo.cfg can take their place.
	s.certificate = nil
	s.usesClientCert = false
	s.usesKerberos = false
	if len(secretsOf(s.cfg)) > 0 {
		s.auth = "ip"
	}
	return nil
}

func dialTunnel(ctx context.Context, address string, security link.Security) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*remote.DialTimeout)
	defer cancel()
	c, err := (&net.Dialer{Timeout: remote.DialTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return link.OpenBackupTunnel(ctx, c, address, security)
}

// quorumSecurity returns the credentials with which the server of a configuration authenticates to its peers.
func quorumSecurity(cfg *config.Config) (link.Security, error) {
	q := cfg.QuorumTLS
	switch {
	case q == nil && len(cfg.QuorumSecret) == 0:
		return link.AuthByAddress(), nil
	case q == nil:
		return link.AuthBySecret(cfg.QuorumSecret, cfg.QuorumSecrets()...)
	}
	own, err := q.Stores().ForDialing().Open()
	if err != nil {
		return link.Security{}, fmt.Errorf("quorum TLS: %v", err) // not wrapped: an *fs.PathError stands for the backup's storage
	}
	return link.AuthByQuorumTLS(own, q), nil
}
