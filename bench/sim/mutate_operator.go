package sim

import (
	"slices"

	"troupe/cluster/bootstrap"
	lifecycle "troupe/cluster/node"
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

// alterLocalState lets a planted bug alter a server's description of its disk. With AssumeEqualZxidsMeanEqualTrees, the logs of all standalone
// servers have the same hashes.
func (m PlantedBug) alterLocalState(f lifecycle.LocalState) lifecycle.LocalState {
	if m == AssumeEqualZxidsMeanEqualTrees && f.StandaloneLog.Zxid != 0 {
		f.StandaloneLog.FirstRecordHash, f.StandaloneLog.LastRecordHash = 1, 1
	}
	return f
}
