package sim

import (
	"cmp"
	"slices"

	"troupe/cluster/discovery"
	lifecycle "troupe/cluster/node"
	"troupe/wire/peermsg"
)

// compareLineage wraps the comparison of two servers' lineages, and alters its verdict for the planted fencing bugs.
func (m PlantedBug) compareLineage(self, peer peermsg.SplitBrainInfo) lifecycle.LineageVerdict {
	switch v := lifecycle.CompareLineage(self, peer); {
	case m == NeverFence && v == lifecycle.MustYield:
		return lifecycle.SplitBrain
	case m == FenceBothSides && v == lifecycle.SplitBrain:
		return lifecycle.MustYield
	case m == GuessSplitBrainWinner && v == lifecycle.SplitBrain && peer.Serving && guessPrecedence(self, peer) < 0:
		return lifecycle.MustYield
	case m == HideSplitBrain && v == lifecycle.SplitBrain:
		return lifecycle.StandaloneDataMismatch // refuses the link, and reports nothing while the server serves
	case m == CopyWaitsForItsTurn && v == lifecycle.DuplicateProcess && !self.Duplicate && !peer.Duplicate:
		return lifecycle.Compatible
	case m == LeadFromStaleSnapshot && self.ClusterID == peer.ClusterID:
		return lifecycle.Compatible
	default:
		return v
	}
}

// guessPrecedence ranks two groups by a planted guess: a group loses if it runs at an address that the other lists,
// and otherwise if it is smaller. The result is positive if a wins.
func guessPrecedence(a, b peermsg.SplitBrainInfo) int {
	lists := func(a, b peermsg.SplitBrainInfo) int {
		if slices.ContainsFunc(a.Members, func(address string) bool { return slices.Contains(b.ConnectedMembers, address) }) {
			return 1
		}
		return 0
	}
	return cmp.Or(lists(a, b)-lists(b, a), cmp.Compare(a.Voters, b.Voters), cmp.Compare(a.ClusterID, b.ClusterID))
}

// alterLocateProbes makes a server take the first process that answers with a member's id, under the planted bug
// AdmitDuplicatesPerLink.
func (m PlantedBug) alterLocateProbes(probes []discovery.ProbeResult) []discovery.ProbeResult {
	if m != AdmitDuplicatesPerLink {
		return probes
	}
	var first []discovery.ProbeResult
	for _, p := range probes {
		if !slices.ContainsFunc(first, func(o discovery.ProbeResult) bool { return o.Info.ID == p.Info.ID }) {
			first = append(first, p)
		}
	}
	return first
}

// looksForDuplicates reports whether a server checks that no other process has its id.
func (m PlantedBug) looksForDuplicates(n *node) bool {
	return m != AdmitDuplicatesPerLink && !(m == CopyWaitsForItsTurn && n.isClone)
}
