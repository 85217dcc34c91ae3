package sim

import (
	"slices"

	"troupe/cluster/bootstrap"
	lifecycle "troupe/cluster/node"
	"troupe/wire/peermsg"
)

// The mutations in this file are bugs that only an operator's mistake exposes. Most of them reproduce the behavior of
// commit a337e7b8.

// compareLineage wraps the comparison that decides which side of a split brain is fenced, and alters its verdict for
// the planted fencing bugs.
func (m PlantedBug) compareLineage(self, peer peermsg.SplitBrainInfo) lifecycle.LineageVerdict {
	switch v := lifecycle.CompareLineage(self, peer); {
	case m == NeverFence && v == lifecycle.SplitBrainLost:
		return lifecycle.SplitBrainWon
	case m == FenceBothSides && v == lifecycle.SplitBrainWon:
		return lifecycle.SplitBrainLost
	case m == LeadFromStaleSnapshot && self.ClusterID == peer.ClusterID:
		return lifecycle.Compatible
	default:
		return v
	}
}

// alterBootstrapDiscovery alters the result of a round of peer discovery, for the planted bugs that make a server bootstrap when it
// must not.
func (m PlantedBug) alterBootstrapDiscovery(n *node, r bootstrap.DiscoveryRound) bootstrap.DiscoveryRound {
	switch {
	case m == BootstrapDespiteProbes:
		r.Answers = slices.DeleteFunc(r.Answers, func(a bootstrap.ProbeResult) bool { return !slices.Contains(n.discoveryAddresses(), a.Address) })
	case m == StandaloneBootstrapsWithoutPeers && n.info.HasData:
		n.bootstrapper = n.disk.memberState.Bootstrapper(peermsg.NodeInfo{ProcessID: n.process(), EnsembleSize: 1, HasData: true}, false)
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

// serverToDiscard returns the server whose data the operator is told to discard after a split brain. Unless a bug is planted,
// that is the fenced server.
func (m PlantedBug) serverToDiscard(fenced *node) *node {
	if m == DiscardSplitBrainWinner {
		return fenced.w.nodeAt(fenced.winner)
	}
	return fenced
}
