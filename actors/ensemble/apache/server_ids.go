package apache

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/inject"
	"troupe/cluster/apache"
	"troupe/cluster/membership"
	"troupe/wire"
)

// A server id is a Java long. In the old ensemble, the new servers use ids near the top of that range. They must differ
// from all old ids, and exceed them: an old server closes an election connection from a lower id.
const (
	firstReservedID = 8_000_000_000_000_000_000 // the ids from here to watcherID appear only in a probe
	firstServerID   = 9_000_000_000_000_000_000
	serverIDRange   = 100_000_000_000_000_000
	// watcherID is the server id under which all new servers monitor the old ensemble after the cutover. They must not
	// use their own ids: the reconfiguration has made those ids voters, so the old leader would regain a quorum.
	watcherID = firstServerID - 1

	// The first byte of a session id names its server. 255 would make its ephemerals look like TTL znodes.
	firstSessionPrefix = 201
	maxNewServers      = 255 - firstSessionPrefix
)

// oldServerID maps a Troupe server's id to the id under which it joins the old ZooKeeper ensemble.
func oldServerID(id wire.ServerID) wire.ServerID {
	return firstServerID + (id%serverIDRange+serverIDRange)%serverIDRange
}

// successorIDs returns the sorted ids, in the old ensemble, of all new servers.
func successorIDs(c *config.Config) []wire.ServerID {
	ids := []wire.ServerID{oldServerID(c.MyID)} // a standalone server may be missing from its own membership
	for _, s := range c.OtherServers() {
		ids = append(ids, oldServerID(s.ID))
	}
	slices.Sort(ids)
	return ids
}

// isReservedID reports whether the new servers use an id in the old ensemble, for themselves or in a probe.
func isReservedID(id wire.ServerID, c *config.Config) bool {
	inProbe := id >= firstReservedID && id < firstReservedID+maxNewServers
	return inProbe || id == watcherID || slices.Contains(successorIDs(c), id)
}

// CheckServerIDs returns an error if the new servers cannot all have an id of their own in the old ensemble.
func CheckServerIDs(c *config.Config) error {
	ids := successorIDs(c)
	switch {
	case len(c.Follow) == 0:
	case len(ids) > maxNewServers:
		return fmt.Errorf("a live migration supports at most %d new servers: add the others after the cutover", maxNewServers)
	case len(slices.Compact(ids)) < len(ids):
		return fmt.Errorf("a live migration needs server ids that differ modulo %d: renumber the new servers", serverIDRange)
	}
	return nil
}

// options returns the learner options that are the same for every connection from this server to the old leader.
func (m *Migration) options() apache.Options {
	self := oldServerID(m.config.MyID)
	rank := slices.Index(successorIDs(m.config), self)
	return apache.Options{Self: self, SessionPrefix: byte(firstSessionPrefix + rank), PeerTimeout: m.config.PeerTimeout, NowMillis: inject.Wall().UnixMilli()}
}

// isCutoverMembership reports whether a membership of the old ensemble consists only of new servers.
func isCutoverMembership(list string, successors []wire.ServerID) bool {
	l, err := membership.Parse(list)
	isOld := func(s membership.Server) bool { return !slices.Contains(successors, s.ID) }
	return err == nil && len(l.Servers) > 0 && !slices.ContainsFunc(l.Servers, isOld)
}

// cutoverMembers returns the membership that the cutover's reconfiguration requests. It has only what every release of
// ZooKeeper can parse: one address for each server, and no TLS port.
func cutoverMembers(c *config.Config) string {
	var lines []string
	for _, s := range c.List().SortedByID() {
		s.More = nil
		s.SecurePort = 0
		lines = append(lines, fmt.Sprintf("server.%d=%s", oldServerID(s.ID), s.Line()))
	}
	return strings.Join(lines, ",")
}

// probeMembers returns a membership with the roles of the new servers, and ids that nobody has. It names no host, because
// the old leader would hold up all writes while it resolves one.
func probeMembers(c *config.Config) string {
	var lines []string
	for i, s := range c.List().SortedByID() {
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d:%v", firstReservedID+int64(i), 2*i+1, 2*i+2, s.Role))
	}
	return strings.Join(lines, ",")
}

// oldMembership is the old ensemble's membership, as its leader has sent it.
type oldMembership struct {
	servers []membership.Server // empty for ZooKeeper 3.4
	err     error               // why the membership cannot be read
}

// parseOldMembership parses the membership of the leader at an address. In a container, a server's own line often has
// the wildcard address.
func parseOldMembership(list, leaderAddress string) oldMembership {
	l, err := membership.Parse(list)
	if err != nil {
		return oldMembership{err: fmt.Errorf("the old ensemble's membership cannot be read: %w", err)}
	}
	for i, s := range l.Servers {
		if host, _, err := net.SplitHostPort(leaderAddress); err == nil && membership.IsWildcard(s.Host) {
			l.Servers[i].Host = host
		}
	}
	return oldMembership{servers: l.Servers}
}

// voters returns the servers that can become the leader.
func (o oldMembership) voters() []membership.Server {
	return slices.DeleteFunc(slices.Clone(o.servers), func(s membership.Server) bool { return s.Role != membership.Participant })
}

// electionAddresses returns the addresses at which the voters elect a leader.
func (o oldMembership) electionAddresses() (addresses []string) {
	for _, s := range o.voters() {
		addresses = append(addresses, net.JoinHostPort(s.Host, fmt.Sprint(s.ElectionPort)))
	}
	return addresses
}
