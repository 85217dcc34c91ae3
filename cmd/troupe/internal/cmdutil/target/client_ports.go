package target

import (
	"crypto/tls"
	"net"
	"slices"
	"strconv"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// memberConfigs returns a configuration for each member of the ensemble, derived from cfg, with cfg first.
func memberConfigs(cfg *config.Config) []*config.Config {
	all := []*config.Config{cfg}
	for _, one := range cfg.Servers {
		if cfg.Ensemble() && one.ID != cfg.MyID {
			all = append(all, MemberConfig(one, cfg))
		}
	}
	return all
}

// MemberConfig derives another member's configuration from cfg.
func MemberConfig(one membership.Server, cfg *config.Config) *config.Config {
	orHost := func(address string) string { // replaces a wildcard address
		if membership.IsWildcard(address) {
			return one.Host
		}
		return address
	}
	c := *cfg
	c.MyID, c.Admin.Address, c.ClientAddress, c.Secure.Address = one.ID, one.Host, orHost(one.ClientAddress), orHost(one.SecureAddress)
	if one.ClientPort > 0 {
		c.ClientPort = one.ClientPort
	}
	if one.SecurePort > 0 {
		c.Secure.Port = one.SecurePort
	}
	return &c
}

// clientAddress is the one choice among a server's client ports: the TLS port if the user has asked for TLS or there is no
// other, and otherwise the plaintext port.
func clientAddress(cfg *config.Config, userHasTLS bool) (host string, port int) {
	seen := *cfg
	if userHasTLS && cfg.Secure.Port != 0 {
		seen.Secure.Only = true
	}
	return daemon.ClientAddress(&seen)
}

func joinedClientAddress(cfg *config.Config, id *remote.Identity) string {
	host, port := clientAddress(cfg, id.TLS != nil)
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// ClientEndpoint returns the client address of a configuration's server, and its TLS settings or nil. isOwn is false for a
// result of MemberConfig.
func ClientEndpoint(cfg *config.Config, isOwn bool, id *remote.Identity) (address string, settings *tls.Config, err error) {
	host, _ := clientAddress(cfg, id.TLS != nil)
	settings, err = clientTLS(cfg, isOwn, id, host)
	return joinedClientAddress(cfg, id), settings, err
}

// memberAddresses returns the client addresses of the zoo.cfg's members, beginning with that of its own server.
func (t *Target) memberAddresses() (all []string) {
	for _, member := range memberConfigs(t.Config) {
		if address := joinedClientAddress(member, t.ID); !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

// AvoidsPlaintextPorts reports whether the command uses TLS although the members also have ports that do not speak it.
// Their server.N lines and health reports name those ports.
func (t *Target) AvoidsPlaintextPorts() bool {
	return t.ID.TLS != nil && t.Config != nil && !t.Config.Secure.Only && !t.Config.Secure.Unified
}
