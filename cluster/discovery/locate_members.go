package discovery

import (
	"slices"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Peer is another member, as this server knows it.
type Peer struct {
	ID                wire.ServerID
	ConfiguredAddress string // the member's address in the membership
	DialedAddress     string // the address that the link to the member currently dials
	ProcessID         uint64 // id of the process at the other end of the link; 0 while the link is down
}

// Location is the address at which a member has answered.
type Location struct {
	ID      wire.ServerID
	Address string
	// AddressChange is the address change to commit. It is nil unless the member advertises Address and the membership lists a
	// different address for it.
	AddressChange *membership.AddressChange
}

// Locate returns the locations of the peers that have answered. own is this server's NodeInfo.
//
// While a peer's link is up, only that process counts. Otherwise the process at the peer's committed address does, so a
// copy never displaces a running member. If none answers there, the first answer with the peer's id wins: the driver
// orders the seeds first, then addresses learned from other members.
func Locate(own peermsg.NodeInfo, peers []Peer, probes []ProbeResult) (all []Location) {
	for _, peer := range peers {
		isPeer := func(p ProbeResult) bool {
			if !isFellowMember(own, p.Info) || p.Info.ID != peer.ID {
				return false
			}
			return peer.ProcessID == 0 || p.Info.ProcessID == peer.ProcessID
		}
		i := slices.IndexFunc(probes, isPeer)
		if i < 0 {
			continue
		}
		listed := slices.IndexFunc(probes, func(p ProbeResult) bool { return p.Address == peer.ConfiguredAddress && isPeer(p) })
		if listed >= 0 && !probes[listed].answeredBy(probes[i].Info.ProcessID) {
			i = listed
		}
		info := probes[i].Info
		answersAt := func(address string) bool {
			return slices.ContainsFunc(probes, func(p ProbeResult) bool { return p.Address == address && p.answeredBy(info.ProcessID) })
		}
		l := Location{ID: peer.ID, Address: probes[i].Address}
		line, err := membership.ParseServer(info.ServerLine) // a release that advertises no address sends no line
		switch advertised := line.CanonicalAddress(); {
		case err == nil && answersAt(advertised):
			l.Address = advertised
			if advertised != peer.ConfiguredAddress {
				l.AddressChange = &membership.AddressChange{ID: peer.ID, OldAddress: peer.ConfiguredAddress, Line: line}
			}
		case answersAt(peer.DialedAddress):
			l.Address = peer.DialedAddress
		}
		all = append(all, l)
	}
	return all
}

// isFellowMember reports whether a NodeInfo is that of another member of the same ensemble. A server has no cluster id
// until the first election after a bootstrap, a restore or a snapshot transfer. Until then, both memberships must list
// one of the two servers at the same address.
func isFellowMember(own peermsg.NodeInfo, c *peermsg.NodeInfo) bool {
	switch {
	case c == nil || !c.IsMember || c.ProcessID == own.ProcessID || c.ID == own.ID:
		return false
	case own.ClusterID != "" && own.ClusterID == c.ClusterID:
		return true
	// Differing cluster ids prove nothing for imported data, whose id is provisional until the next write.
	case own.ClusterID != "" && c.ClusterID != "" && !own.DataImported && !c.DataImported:
		return false
	}
	ours := membership.AnnouncedBy(own)
	theirs := membership.AnnouncedBy(*c)
	ids := []wire.ServerID{own.ID, c.ID}
	if own.Restore.ID != "" && own.Restore.ID == c.Restore.ID {
		// Both servers were restored from the same backup, and both may have moved. So it is enough that the two
		// memberships agree on any voter's address.
		ids = append(ids, ours.Voters()...)
	}
	return slices.ContainsFunc(ids, func(id wire.ServerID) bool {
		listed := memberAddress(ours, id)
		if listed == "" && id == own.ID { // this server has installed a snapshot from before it joined
			listed = membership.QuorumAddress(own.ServerLine)
		}
		return listed != "" && listed == memberAddress(theirs, id)
	})
}

// memberAddress returns the address that a membership has for an id, or "".
func memberAddress(l membership.Membership, id wire.ServerID) string {
	s, _ := l.Server(id)
	return s.CanonicalAddress()
}

// AddressesToProbe returns the addresses that answering members advertise, and those at which they have found other
// members.
func AddressesToProbe(own peermsg.NodeInfo, probes []ProbeResult) (addresses []string) {
	for _, p := range probes {
		if !isFellowMember(own, p.Info) {
			continue
		}
		if advertised := membership.QuorumAddress(p.Info.ServerLine); advertised != "" {
			addresses = append(addresses, advertised)
		}
		addresses = append(addresses, p.Info.ChangedPeerAddresses...)
	}
	return addresses
}

// AdvertisedAddress returns the address that a caller advertises, or "" if the caller is not a member of this ensemble.
// That address is not in any configuration, so the cluster id or the restored backup must match.
func AdvertisedAddress(own, caller peermsg.NodeInfo) string {
	sameCluster := own.ClusterID != "" && own.ClusterID == caller.ClusterID
	sameBackup := own.Restore.ID != "" && own.Restore.ID == caller.Restore.ID
	related := sameCluster || sameBackup
	if !related || !isFellowMember(own, &caller) {
		return ""
	}
	return membership.QuorumAddress(caller.ServerLine)
}
