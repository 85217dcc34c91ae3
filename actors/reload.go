package actors

import (
	"troupe/actors/config"
	"troupe/actors/ensemble/link"
)

// secretSecurity authenticates peers by the shared quorum secrets. It picks up new secrets when the configuration is
// reloaded.
func secretSecurity(cfg *config.Config) (link.Security, error) {
	first, err := secretKeys(cfg)
	if err != nil {
		return first, err
	}
	return link.RotatingSecurity(config.MemoizePerCredentials(cfg, func(now *config.Config) link.Security {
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

// ReloadCredentials replaces the passwords, super users and quorum secrets with those in the given configuration, and
// returns the names of the settings that have changed. Established connections stay open. The server must have been
// started with a configuration from config.Config.Reloadable.
func (s *Server) ReloadCredentials(next *config.Config) (changed []string, err error) {
	// Deriving keys and fingerprints from a secret is slow on purpose. The calls below compute and cache both now, so
	// that no later handshake has to wait for them.
	if len(next.QuorumSecret) > 0 {
		if _, err := secretKeys(next); err != nil {
			return nil, err
		}
	}
	changed = s.current().config.ReloadCredentials(next)
	if s.current().config.Ensemble() {
		s.current().config.CurrentSharedSettings()
	}
	return changed, nil
}
