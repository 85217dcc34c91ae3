package discovery

import (
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Peer is another member, as this server knows it.
type Peer struct {
	ID      wire.ServerID
	Listed  string // its address in the membership
	Dialed  string // the address that its link dials
	Process uint64 // id of the process at the other end of the link; 0 while the link is down
}

// Location is the address at which a member has answered.
type Location struct {
	ID      wire.ServerID
	Address string
	// Move is the address change to commit. It is nil unless the member advertises Address and is listed at another
	// one.
	Move *membership.Move
}

// Locate returns the locations of the peers that have answered. own is this server's NodeInfo.
//
// While a peer's link is up, only that process counts, so a clone cannot displace it. Otherwise the first answer with
// its id wins: the driver orders the seeds first, then listed addresses, then addresses learned from other members.
// Without cluster ids to compare, that answer may come from an earlier ensemble on the same machines, so an answer at
// the listed address takes precedence.
func Locate(own peermsg.NodeInfo, peers []Peer, probes []Probe) (all []Location) {
	for _, peer := range peers {
		isPeer := func(p Probe) bool {
			return isFellow(own, p.Info) && p.Info.ID == peer.ID && (peer.Process == 0 || p.Info.ProcessID == peer.Process)
		}
		i := slices.IndexFunc(probes, isPeer)
		if i < 0 {
			continue
		}
		listed := slices.IndexFunc(probes, func(p Probe) bool { return p.Address == peer.Listed && isPeer(p) })
		if first := probes[i].Info; listed >= 0 && !probes[listed].answeredBy(first.ProcessID) && (own.Ensemble == "" || first.Ensemble == "") {
			i = listed
		}
		info := probes[i].Info
		answersAt := func(address string) bool {
			return slices.ContainsFunc(probes, func(p Probe) bool { return p.Address == address && p.answeredBy(info.ProcessID) })
		}
		l := Location{ID: peer.ID, Address: probes[i].Address}
		switch advertised := membership.QuorumAddress(info.Server); {
		case answersAt(advertised):
			if l.Address = advertised; advertised != peer.Listed {
				l.Move = &membership.Move{ID: peer.ID, From: peer.Listed, Server: info.Server}
			}
		case answersAt(peer.Dialed):
			l.Address = peer.Dialed
		}
		all = append(all, l)
	}
	return all
}

// isFellow reports whether a NodeInfo is that of another member of the same ensemble. A server has no cluster id until the first election
// after a bootstrap, a restore or a snapshot transfer. Until then, both memberships must list one of the two servers at the same address.
func isFellow(own peermsg.NodeInfo, c *peermsg.NodeInfo) bool {
	switch {
	case c == nil || !c.Member || c.ProcessID == own.ProcessID || c.ID == own.ID:
		return false
	case own.Ensemble != "" && own.Ensemble == c.Ensemble:
		return true
	case own.Ensemble != "" && c.Ensemble != "" && !own.Imported && !c.Imported: // the id is provisional until a write follows the import
		return false
	}
	ids := []wire.ServerID{own.ID, c.ID}
	if own.Restore.ID != "" && own.Restore.ID == c.Restore.ID { // both may have moved since, so any voter will do
		ids = append(ids, membership.Voters(own.Servers)...)
	}
	return slices.ContainsFunc(ids, func(id wire.ServerID) bool {
		listed := listedAt(own.Servers, id)
		return listed != "" && listed == listedAt(c.Servers, id)
	})
}

// listedAt returns the address that a membership has for an id, or "".
func listedAt(servers string, id wire.ServerID) string {
	for line := range strings.Lines(servers) {
		if server, found := strings.CutPrefix(line, fmt.Sprintf("server.%d=", id)); found {
			return membership.QuorumAddress(server)
		}
	}
	return ""
}

// AddressesToProbe returns the addresses that answering members advertise, and those at which they have found other
// members.
func AddressesToProbe(own peermsg.NodeInfo, probes []Probe) (addresses []string) {
	for _, p := range probes {
		if !isFellow(own, p.Info) {
			continue
		}
		if advertised := membership.QuorumAddress(p.Info.Server); advertised != "" {
			addresses = append(addresses, advertised)
		}
		addresses = append(addresses, p.Info.Peers...)
	}
	return addresses
}

// AdvertisedAddress returns the address that a caller advertises, or "" if the caller is not a member of this ensemble.
// That address is not in any configuration, so the cluster id or the restored backup must match.
func AdvertisedAddress(own, caller peermsg.NodeInfo) string {
	same := own.Ensemble != "" && own.Ensemble == caller.Ensemble || own.Restore.ID != "" && own.Restore.ID == caller.Restore.ID
	if !same || !isFellow(own, &caller) {
		return ""
	}
	return membership.QuorumAddress(caller.Server)
}
