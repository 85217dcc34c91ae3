package sim

import (
	"slices"

	"troupe/cluster/bootstrap"
	"troupe/wire/peermsg"
)

// The mutations in this file are bugs that only an operator's mistake exposes. Most of them reproduce the behavior of
// commit a337e7b8.

// alterBootstrapDiscovery alters the result of a round of peer discovery, for the planted bugs that make a server bootstrap when it
// must not.
func (m PlantedBug) alterBootstrapDiscovery(n *node, r bootstrap.DiscoveryRound) bootstrap.DiscoveryRound {
	switch {
	case m == BootstrapDespiteProbes:
		r.Answers = slices.DeleteFunc(r.Answers, func(a bootstrap.ProbeResult) bool { return !slices.Contains(n.discoveryAddresses(), a.Address) })
	case m == StandaloneBootstrapsWithoutPeers && n.info.HasData:
		n.bootstrapper = n.disk.memberState.Bootstrapper(peermsg.NodeInfo{ProcessID: n.processID(), EnsembleSize: 1, HasData: true}, false)
		r.Answers, r.InStartupGrace = slices.DeleteFunc(r.Answers, func(a bootstrap.ProbeResult) bool { return a.NodeInfo == nil }), false
	}
	return r
}
