package target

import (
	"crypto/tls"
	"os"
	"slices"

	"troupe/actors/config"
	"troupe/actors/security/tlsserver"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// UserTLS returns the user's TLS settings, or nil if there are none. A local server is often reached over loopback, so
// its certificate may instead name its host in the membership, or this machine's host name.
func UserTLS(id *remote.Identity, cfg *config.Config, own bool, host string) *tls.Config {
	to := id.TLS
	if to == nil {
		return nil
	}
	settings, others := to(host), []string{cfg.Self().Host}
	if name, err := os.Hostname(); err == nil {
		others = append(others, name)
	}
	if verify := settings.VerifyConnection; own {
		settings.VerifyConnection = func(cs tls.ConnectionState) error {
			if slices.ContainsFunc(others, func(name string) bool { return name != "" && to(name).VerifyConnection(cs) == nil }) {
				return nil
			}
			return verify(cs)
		}
	}
	return settings
}

// clientTLS returns the TLS settings for the port that clientAddress chooses: the user's, or else the server's own stores.
func clientTLS(cfg *config.Config, isOwn bool, id *remote.Identity, host string) (*tls.Config, error) {
	switch {
	case id.TLS != nil:
		return UserTLS(id, cfg, isOwn, host), nil
	case !cfg.Secure.Only:
		return nil, nil
	case isOwn:
		return daemon.ClientTLS(cfg)
	}
	return tlsserver.PeerClientConfig(cfg.Secure.Stores(), host)
}

// ProbeTLS returns the TLS settings for the client port of any member, or nil for plaintext.
func (t *Target) ProbeTLS() func(host string) *tls.Config {
	cfg := t.Config
	if cfg == nil || t.ID.TLS == nil && !cfg.Secure.Only {
		return t.ID.TLS
	}
	ownHost, _ := clientAddress(cfg, t.ID.TLS != nil)
	return func(host string) *tls.Config {
		peer, peerErr := clientTLS(cfg, false, t.ID, host)
		if peerErr == nil && host != ownHost {
			return peer
		}
		own, ownErr := clientTLS(cfg, true, t.ID, host)
		switch {
		case ownErr != nil && peerErr != nil:
			return &tls.Config{ServerName: host} // without keys, the handshake fails with an explanatory error
		case ownErr != nil:
			return peer
		case peerErr != nil:
			return own
		}
		verifyOwn := own.VerifyConnection
		own.VerifyConnection = func(cs tls.ConnectionState) error { // other members may share the host
			if err := verifyOwn(cs); err != nil && peer.VerifyConnection(cs) != nil {
				return err
			}
			return nil
		}
		return own
	}
}
