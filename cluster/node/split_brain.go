package node

import (
	"cmp"
	"slices"

	"troupe/wire/peermsg"
)

// LineageVerdict is the outcome, for this server, of comparing its lineage (cluster id, history and configuration) with
// a peer's.
type LineageVerdict int

// The outcomes of a lineage comparison.
const (
	// Compatible means that the two servers' histories and configurations do not conflict. Package handshake may still
	// reject the link.
	Compatible LineageVerdict = iota
	// ConfigSuperseded means that the peer has a newer committed configuration, and that this server must not lead until it
	// has that configuration too.
	ConfigSuperseded
	// StandaloneDataMismatch means that both servers have data from running standalone, and that the data differ.
	StandaloneDataMismatch
	// SplitBrainWon means that there is a split brain, and that this server is not fenced.
	SplitBrainWon
	// SplitBrainLost means that there is a split brain, and that this server is fenced.
	SplitBrainLost
)

// ForbidsConnection reports whether the two servers must not link, because an election could replace either history with the
// other.
func (v LineageVerdict) ForbidsConnection() bool { return v >= StandaloneDataMismatch }

// CompareLineage compares this server's lineage (cluster id, history and configuration) with a peer's, to detect a
// split brain or a stale configuration. The two servers are assumed to belong together, because one has the other's
// address in its configuration or among its discovery addresses.
//
// Invariant: CompareLineage(a, b) and CompareLineage(b, a) are never both SplitBrainLost.
func CompareLineage(self, peer peermsg.SplitBrainInfo) LineageVerdict {
	switch {
	case self.Fenced && peer.Fenced:
		return Compatible
	case self.ClusterID != "" && self.ClusterID == peer.ClusterID:
		return compareSameCluster(self, peer)
	case differ(self.StandaloneLog, peer.StandaloneLog):
		return StandaloneDataMismatch
	case yields(self, peer):
		return SplitBrainLost
	case yields(peer, self):
		return SplitBrainWon
	case !established(self) || !established(peer):
		return Compatible
	case self.Fenced:
		return SplitBrainLost
	case peer.Fenced:
		return SplitBrainWon
	case writable(self) && writable(peer):
		return splitBrainVerdict(comparePrecedence(self, peer), peer)
	case (writable(self) || writable(peer)) && !(slices.Contains(self.Members, peer.Address) && slices.Contains(peer.Members, self.Address)):
		return SplitBrainWon // the two groups do not list each other, so no failed handshake would alert the operators
	}
	return Compatible
}

// compareSameCluster compares two members of one cluster.
func compareSameCluster(self, peer peermsg.SplitBrainInfo) LineageVerdict {
	behind, ahead := lacksConfig(self, peer), lacksConfig(peer, self)
	// Two copies of a sole voter's disk will diverge with their next writes.
	clones := self.IsSoleVoter && peer.IsSoleVoter && self.ConfigVersion == peer.ConfigVersion
	if !diverged(self, peer) && !clones {
		if behind {
			return ConfigSuperseded
		}
		return Compatible
	}
	order := cmp.Or(cmp.Compare(lastSharedZxid(self, peer), lastSharedZxid(peer, self)), compareBools(ahead, behind))
	if clones { // prefer the original over its copy, which has been serving for a shorter time
		order = cmp.Or(order, compareBools(self.Serving, peer.Serving), cmp.Compare(len(peer.EpochHistory), len(self.EpochHistory)))
	}
	order = cmp.Or(order, comparePrecedence(self, peer))
	switch {
	case self.Fenced:
		return SplitBrainLost
	case peer.Fenced:
		return SplitBrainWon
	case writable(self) && (writable(peer) || behind), writable(peer) && ahead:
		return splitBrainVerdict(order, peer)
	case behind && (!ahead || order < 0):
		return ConfigSuperseded
	}
	return Compatible // no fencing: a quorum picks one history, and the other is quarantined (see zab.LogDiverged)
}

// splitBrainVerdict decides which side of a split brain is fenced. order is positive if this server's group takes precedence.
func splitBrainVerdict(order int, peer peermsg.SplitBrainInfo) LineageVerdict {
	if order < 0 && writable(peer) {
		return SplitBrainLost
	}
	return SplitBrainWon
}

// comparePrecedence returns a positive number if a's group takes precedence over b's. It uses only facts on which all
// members of a group agree, so that every pair of servers picks the same group.
func comparePrecedence(a, b peermsg.SplitBrainInfo) int {
	return cmp.Or(
		compareBools(unused(b), unused(a)),
		// If one group runs at an address that the other lists as a member, it was formed later, and loses.
		compareBools(overlap(a.Members, b.ConnectedMembers), overlap(b.Members, a.ConnectedMembers)),
		compareBools(meantToJoin(b, a), meantToJoin(a, b)),
		cmp.Compare(a.Voters, b.Voters),
		cmp.Compare(a.ClusterID, b.ClusterID),
		cmp.Compare(lastTerm(a), lastTerm(b)),
		cmp.Compare(a.Address, b.Address))
}

// meantToJoin reports whether a is a single-member ensemble whose discovery addresses lead to b. The rule cannot apply
// to larger groups: their members' addresses may differ, so the two groups could fence each other.
func meantToJoin(a, b peermsg.SplitBrainInfo) bool {
	return len(a.Members) == 1 && overlap(a.Seeds, b.ConnectedMembers)
}

// yields reports whether a must be fenced in favor of b, even if b has no quorum. That is so if a is an empty
// single-member ensemble and b is another ensemble with data. Most likely a has lost its disk, and would serve its
// clients an empty tree.
func yields(a, b peermsg.SplitBrainInfo) bool {
	return a.IsSoleVoter && len(a.Members) == 1 && unused(a) && b.ClusterID != "" && b.ConfigVersion != 0 && b.Znodes > 0 && !b.Fenced
}

// unused reports whether a group has no client znodes, and has never been reconfigured.
func unused(l peermsg.SplitBrainInfo) bool { return l.ConfigVersion == 0 && l.Znodes == 0 }

// established reports whether a server's data permanently belongs to one ensemble. That is so if the server has a
// cluster id, or has served as the only member of a static configuration, which never gets a cluster id.
func established(l peermsg.SplitBrainInfo) bool {
	return l.ClusterID != "" || len(l.Members) == 1 && (l.Serving || l.Fenced)
}

// writable reports whether a server accepts writes, or could do so without any other server.
func writable(l peermsg.SplitBrainInfo) bool { return !l.Fenced && (l.Serving || l.IsSoleVoter) }

// differ reports whether two standalone logs are known not to be copies of one another.
func differ(a, b peermsg.LogFingerprint) bool {
	unequal := func(x, y uint64) bool { return x != 0 && y != 0 && x != y }
	return unequal(a.FirstRecordHash, b.FirstRecordHash) || a.Zxid == b.Zxid && unequal(a.LastRecordHash, b.LastRecordHash)
}

func lastTerm(l peermsg.SplitBrainInfo) uint64 {
	if h := historyUpTo(l.EpochHistory, l.AppliedZxid); len(h) > 0 {
		return h[len(h)-1].Number
	}
	return 0
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(address string) bool { return slices.Contains(b, address) })
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
