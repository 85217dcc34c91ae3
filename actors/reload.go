package actors

import (
	"troupe/actors/config"
	"troupe/actors/ensemble/link"
)

// secretSecurity authenticates peers by the quorum secrets of the last reload.
func secretSecurity(cfg *config.Config) (link.Security, error) {
	first, err := secretKeys(cfg)
	if err != nil {
		return first, err
	}
	return link.RotatingSecurity(config.CacheUntilRotation(cfg, func(now *config.Config) link.Security {
		if keys, err := secretKeys(now); err == nil { // ReloadCredentials has already refused invalid secrets
			return keys
		}
		return first
	})), nil
}

func secretKeys(cfg *config.Config) (link.Security, error) {
	all := cfg.QuorumSecrets()
	return link.AuthBySecret(all[0], all[1:]...)
}

// ReloadCredentials replaces the passwords, super users and quorum secrets with those of next, and names what has
// changed. The server must have been started with a config.Config.Reloadable. Established connections stay.
func (s *Server) ReloadCredentials(next *config.Config) (changed []string, err error) {
	// Keys and fingerprints are slow to derive on purpose. Both are cached, so no handshake has to wait for them.
	if len(next.QuorumSecret) > 0 {
		if _, err := secretKeys(next); err != nil {
			return nil, err
		}
	}
	if changed = s.config.ReloadCredentials(next); s.config.Ensemble() {
		s.config.LiveSharedSettings()
	}
	return changed, nil
}
