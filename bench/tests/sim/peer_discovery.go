package sim

import (
	"maps"
	"slices"
	"time"

	"troupe/cluster/discovery"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// This file drives package discovery for the members of a self-managed ensemble. Its probes take no simulated time and
// use no random numbers, so they do not change the rest of a seeded run.

const locateInterval = 500 * time.Millisecond

// peerLocator is a member's state for finding peers whose addresses have changed.
type peerLocator struct {
	located         map[wire.ServerID]relocation
	hints           map[wire.ServerID]string
	moves           []membership.AddressChange
	searchRequested bool // a peer has advertised a new address, so search even if all links are up
}

// relocation overrides a peer's address in the membership with the address at which discovery found the peer. The
// override ends when the membership gives the peer another address.
type relocation struct{ listed, address string }

// addressOf returns the address at which the server dials a member.
func (n *node) addressOf(id wire.ServerID, listed string) string {
	if r := n.located[id]; r.listed == listed {
		return r.address
	}
	return listed
}

// peers returns the other members, and this server's own address in the membership.
func (n *node) peers() (peers []discovery.Peer, listed string) {
	c, _ := n.config()
	for i, s := range c.list.Servers {
		if s.ID == n.id {
			listed = c.addresses[i]
			continue
		}
		p := discovery.Peer{ID: s.ID, ConfiguredAddress: c.addresses[i], DialedAddress: n.addressOf(s.ID, c.addresses[i])}
		if link := n.streams[s.ID]; link != nil {
			p.ProcessID = link.pair.nodes[1-link.pair.side(n)].processID()
		}
		peers = append(peers, p)
	}
	return peers, listed
}

// memberInfo returns a member's answer to discovery probes.
func (n *node) memberInfo() peermsg.NodeInfo {
	config, _ := n.config()
	c := peermsg.NodeInfo{ProcessID: n.processID(), IsMember: !n.duplicate, ID: n.id, Membership: config.text,
		InitialCluster: n.disk.memberState.InitialCluster, Leader: n.leaderAddress(),
		ServerLine: n.serverLine(), ClusterID: n.disk.ensemble, Restore: n.disk.restore, DataImported: n.disk.endsAt(n.importedZxid)}
	for _, id := range slices.Sorted(maps.Keys(n.located)) {
		c.ChangedPeerAddresses = append(c.ChangedPeerAddresses, n.located[id].address)
	}
	return c
}

// locate searches for members that have moved, every locateInterval.
func (n *node) locate() {
	if n.believedAddress != "" { // a real sole voter searches only once a minute
		return
	}
	n.after(locateInterval, n.locate)
	peers, listed := n.peers()
	n.moves = nil
	if listed != "" && listed != n.address() {
		n.moves = []membership.AddressChange{{ID: n.id, OldAddress: listed, Line: n.w.parse("server.1=" + n.serverLine()).Servers[0]}}
	} else if !n.searchRequested && !slices.ContainsFunc(peers, func(p discovery.Peer) bool {
		return p.ProcessID == 0 || p.DialedAddress != p.ConfiguredAddress
	}) {
		return
	}
	n.searchRequested = false
	own, addresses := n.memberInfo(), slices.Clone(n.discoveryAddresses())
	for _, p := range peers {
		addresses = append(addresses, p.DialedAddress, p.ConfiguredAddress)
	}
	for _, p := range peers {
		addresses = append(addresses, n.hints[p.ID])
	}
	probes := n.probeAll(own, addresses, nil)
	probes = n.w.o.PlantedBug.alterLocateProbes(n.probeAll(own, discovery.AddressesToProbe(own, probes), probes))
	for _, l := range discovery.Locate(own, peers, probes) {
		p := peers[slices.IndexFunc(peers, func(p discovery.Peer) bool { return p.ID == l.ID })]
		if l.AddressChange != nil {
			n.moves = append(n.moves, *l.AddressChange)
		}
		if l.Address != p.DialedAddress {
			n.tracef("finds server %d at %s", l.ID, l.Address)
			n.located[l.ID] = relocation{p.ConfiguredAddress, l.Address}
		}
	}
}

// probeAll probes the addresses that are not in probes yet, and appends the answers of members.
func (n *node) probeAll(own peermsg.NodeInfo, addresses []string, probes []discovery.ProbeResult) []discovery.ProbeResult {
	for _, address := range addresses {
		to := n.w.dial(n, address)
		if to == nil || to == n || !to.selfManaged || !to.isRunningMember() || !to.acceptsConnections() || n.w.pairOf(n, to).blocked != [2]int{} ||
			slices.ContainsFunc(probes, func(p discovery.ProbeResult) bool { return p.Address == address }) {
			continue
		}
		answer := to.memberInfo()
		if hint := discovery.AdvertisedAddress(answer, own); hint != "" && hint != to.hints[n.id] && slices.Contains(to.servers().AllServers(), n.id) {
			to.hints[n.id], to.searchRequested = hint, true
		}
		probes = append(probes, discovery.ProbeResult{Address: address, Info: &answer})
	}
	return probes
}

// startLocating is called when a member starts.
func (n *node) startLocating() {
	n.peerLocator = peerLocator{located: make(map[wire.ServerID]relocation), hints: make(map[wire.ServerID]string)}
	if n.w.operatorState != nil && n.w.o.PlantedBug != DialOnlyConfiguredAddress {
		n.after(n.w.params.networkLatency, n.locate)
	}
}

// readdress restarts servers at new addresses, and updates DNS and ensemble.servers. Servers with a static
// configuration restart at their old addresses.
func (w *world) readdress(nodes []*node, hosts []int) {
	renamed := make(map[string]string)
	for i, n := range nodes {
		if n.alive {
			w.stop(n)
			w.after(w.randUpTo(500*time.Millisecond), n.boot)
		}
		if n.selfManaged {
			renamed[n.address()], n.host = addressOf(hosts[i]), hosts[i]
		}
	}
	rename := func(addresses []string) []string {
		addresses = slices.Clone(addresses)
		for i, address := range addresses {
			if to, moved := renamed[address]; moved {
				addresses[i] = to
			}
		}
		return addresses
	}
	w.dnsRecords = rename(w.dnsRecords)
	for _, n := range w.nodes {
		n.seeds = rename(n.seeds)
	}
}

// newHosts returns addresses that no simulated machine has used yet.
func (w *world) newHosts(count int) (hosts []int) {
	for range count {
		w.hostsUsed++
		hosts = append(hosts, 100+w.hostsUsed)
	}
	return hosts
}
