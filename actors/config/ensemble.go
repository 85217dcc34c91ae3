package config

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"troupe/actors/security/tlsstore"
	"troupe/cluster/membership"
	"troupe/wire"
)

// QuorumTLS holds the settings for mutual TLS between servers.
type QuorumTLS struct {
	KeyStore   tlsstore.Store // this server's key and certificate chain
	TrustStore tlsstore.Store // the CAs that sign servers' certificates
	// ClientKeyStore and ServerTrustStore are optional stores for one role: see tlsstore.Stores.
	ClientKeyStore, ServerTrustStore tlsstore.Store
	Reload                           bool // read the stores again when their files have changed
	// AnyName disables hostname verification: a peer's certificate need not match the host in its server.N line.
	AnyName bool
	// AnyClientName disables it only for the certificate of a peer that dials this server.
	AnyClientName bool
	// NoReverseLookup rejects a certificate that matches only the reverse DNS name of the peer's address.
	NoReverseLookup bool
}

// Stores returns the key stores and trust stores.
func (q *QuorumTLS) Stores() tlsstore.Stores {
	return tlsstore.Stores{Key: q.KeyStore, Trust: q.TrustStore, ClientKey: q.ClientKeyStore, ServerTrust: q.ServerTrustStore}
}

// Ensemble reports whether this server is an ensemble member rather than standalone: there are several voters, or
// observers, or others may join.
func (c Config) Ensemble() bool {
	return len(c.List().Voters()) > 1 || len(c.List().Observers()) > 0 || c.acceptsJoiners() || c.Gather.Enabled()
}

// Self returns the server.N line of this server, or the zero Server if there is none.
func (c Config) Self() membership.Server {
	s, _ := c.List().Server(c.MyID)
	return s
}

// OtherServers returns the other servers of the ensemble.
func (c Config) OtherServers() []membership.Server {
	if !c.Ensemble() {
		return nil // a standalone server's only server.N line is its own, regardless of myid
	}
	return slices.DeleteFunc(slices.Clone(c.Servers), func(s membership.Server) bool { return s.ID == c.MyID })
}

// ClientPortOf returns a peer's client port, or 0 if it is unknown. If a remote peer's line has no client port, it is
// assumed to equal this server's.
func (c Config) ClientPortOf(s membership.Server) int {
	if s.ClientPort == 0 && s.Host != c.Self().Host {
		return c.ClientPort
	}
	return s.ClientPort
}

// Voters returns the sorted ids of the voters. For a standalone server, it returns that server's id.
func (c Config) Voters() []wire.ServerID {
	if !c.Ensemble() {
		return []wire.ServerID{c.MyID}
	}
	return c.List().Voters()
}

// Observers returns the ids of the observers, sorted.
func (c Config) Observers() []wire.ServerID { return c.List().Observers() }

// Observer reports whether this server is an observer, which has no vote.
func (c Config) Observer() bool { return c.Self().Role == membership.Observer }

// QuorumUnauthenticated reports whether peers are identified only by address, without a quorum secret or TLS.
func (c Config) QuorumUnauthenticated() bool {
	return c.Ensemble() && c.QuorumTLS == nil && len(c.QuorumSecret) == 0
}

// ConfigZnodeData returns the data of /zookeeper/config: the server lines, the groups and the membership's version,
// without a trailing newline. On a standalone server it is empty. Servers are sorted by id, whereas Apache ZooKeeper's
// order for ids from 16 on differs from server to server.
//
// If reconfig is enabled, the configuration file's membership has the version firstVersion, which is lower than that of
// any reconfiguration. ZooKeeper uses the first leader's initial zxid, which has the same value in a new ensemble.
func (c Config) ConfigZnodeData() string {
	if !c.Ensemble() {
		return ""
	}
	version := c.Version
	if c.Reconfig && version == 0 {
		version = firstVersion
	}
	return fmt.Sprintf("%vversion=%x", c.List(), uint64(version))
}

const firstVersion = 1 << 32

// MatchesConfigVersion reports whether the version in a reconfig request matches the active membership. -1 matches any.
// 0 matches the configuration file's membership, which earlier releases, and servers without reconfigEnabled=true,
// report as version 0.
func MatchesConfigVersion(asked int64, inForce wire.Zxid) bool {
	return asked == -1 || asked == int64(inForce) || asked == 0 && inForce == firstVersion
}

// List returns the ensemble's membership: its servers and quorum groups.
func (c Config) List() membership.Membership {
	return membership.Membership{Servers: c.Servers, Groups: c.Groups, LastID: c.Gather.lastID, AutopilotPaused: c.Gather.autopilotPaused}
}

// WithOwnLine returns a stored membership as this server's configuration file should list it. An own line with
// another host stays, because behind NAT the server cannot listen on the address that the others dial.
func (c Config) WithOwnLine(stored membership.Membership) membership.Membership {
	own := c.Self()
	if s, listed := stored.Server(c.MyID); listed && own.QuorumPort != 0 && !membership.SameHost(s.Host, own.Host) {
		own.Role = s.Role
		return stored.WithServer(own)
	}
	return stored
}

// CopyRuntimeState copies from a running server's configuration the fields of c that the server itself changes, or that
// are not settings. The two configurations then differ only by an operator's edits. active is the membership that the
// server uses now.
func (c *Config) CopyRuntimeState(running *Config, active membership.Membership) {
	c.Version, c.File = running.Version, running.File
	switch {
	case c.Gather.Enabled(): // the server id and the membership come from the data directory
		c.MyID, c.Gather.lastID, c.Gather.autopilotPaused = running.MyID, running.Gather.lastID, running.Gather.autopilotPaused
		c.Servers, c.Groups = running.Servers, running.Groups
	// The file lists the result of a reconfig, which is in effect already.
	case c.List().String() == active.String(), c.List().String() == active.WithServer(active.OwnLine(running.Self(), membership.Server{})).String():
		c.Servers, c.Groups = running.Servers, running.Groups
		// The server writes client addresses into the dynamicConfigFile in full: "" as 0.0.0.0, and IPv6 without "::".
		keepSpelling := func(host *string, was string) {
			if membership.SameHost(membership.HostOrWildcard(*host), membership.HostOrWildcard(was)) {
				*host = was
			}
		}
		keepSpelling(&c.ClientAddress, running.ClientAddress)
		keepSpelling(&c.Admin.Address, running.Admin.Address)
		keepSpelling(&c.Secure.Address, running.Secure.Address)
	}
}

// SourceAddress returns the IP address from which this server dials its peers, or "" if the kernel picks one.
func (c Config) SourceAddress() string {
	self := c.Self()
	if c.Gather.Enabled() { // the stored address may be outdated
		self.Host, _, _ = net.SplitHostPort(c.Gather.Own) // "" if ensemble.address is not set
	}
	if ip := net.ParseIP(self.Host); ip == nil || ip.IsUnspecified() || len(self.More) > 0 {
		return ""
	}
	return self.Host
}

// BindAddress returns the addresses on which the quorum port listens, as host:port separated by "|".
func (c Config) BindAddress() string {
	if c.NeedsBootstrap() || c.Gather.Enabled() && c.Gather.Own != "" { // with discovery, do not bind the stored address, which may be missing or outdated
		return c.Gather.bindAddress()
	}
	if len(c.Keeper.RaftHosts) > 0 {
		return c.raftAddresses()
	}
	if !c.QuorumListenOnAllIPs {
		return c.Self().QuorumAddress()
	}
	var all []string
	for _, a := range c.Self().Addresses() {
		if port := fmt.Sprintf(":%d", a.QuorumPort); !slices.Contains(all, port) {
			all = append(all, port)
		}
	}
	return strings.Join(all, "|")
}
