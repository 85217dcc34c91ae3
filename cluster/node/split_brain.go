package node

import (
	"slices"

	"troupe/cluster/origin"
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
	// ConfigSuperseded means that the peer has all of this server's history and a newer committed configuration. This
	// server must not lead until it has that configuration too.
	ConfigSuperseded
	// StandaloneDataMismatch means that both servers have data from running standalone, and that neither log is known to
	// contain the other.
	StandaloneDataMismatch
	// DuplicateProcess means that one of the two runs from a copy of a member's disk: see duplicate_id.go.
	DuplicateProcess
	// SplitBrain means that the two servers belong to different groups. This server reports that, and goes on serving.
	SplitBrain
	// MustYield means that the two servers belong to different groups, and that this server fences itself.
	MustYield
)

// ForbidsConnection reports whether the two servers must not link, because an election could replace either history
// with the other.
func (v LineageVerdict) ForbidsConnection() bool { return v >= StandaloneDataMismatch }

// CompareLineage compares this server's lineage with a peer's, to detect a split brain or a stale configuration.
//
// No rule can tell a clone from its original, or a retired ensemble from its successor, so none picks a winner. Only an
// unused server and a stale sole voter yield.
//
// Invariants: the verdict is never MustYield for a member of a group of several voters that is in use, and
// CompareLineage(a, b) and CompareLineage(b, a) are never both MustYield.
func CompareLineage(self, peer peermsg.SplitBrainInfo) LineageVerdict {
	eitherAcceptsWrites := acceptsWrites(self) || acceptsWrites(peer)
	listEachOther := listsAddressOf(self, peer) && listsAddressOf(peer, self)
	oneSupersedes := supersedes(self, peer) || supersedes(peer, self)
	switch {
	case self.Duplicate, peer.Duplicate, isOldCopy(self, peer):
		return DuplicateProcess
	case self.Fenced && peer.Fenced:
		return Compatible
	case self.ClusterID != "" && self.ClusterID == peer.ClusterID:
		return compareSameCluster(self, peer)
	case eitherAcceptsWrites && oneSupersedes:
		return SplitBrain
	case standaloneLogsDiffer(self, peer):
		return StandaloneDataMismatch
	case yieldsAsUnused(self, peer):
		return MustYield
	case !isEstablished(self) || !isEstablished(peer):
		return Compatible
	// An operator has created a restored server on purpose, so the ensemble that lists it may be the one it replaces.
	case !self.Restored && outnumbersSoleVoter(peer, self) && hasClientWrites(peer) && configLeadsTo(self, peer) && listsAddressOf(peer, self):
		return MustYield
	case self.Fenced || peer.Fenced:
		return SplitBrain
	case acceptsWrites(self) && acceptsWrites(peer):
		return SplitBrain
	case eitherAcceptsWrites && !listEachOther:
		return SplitBrain // no failed handshake would alert the operators of both groups
	}
	return Compatible
}

// compareSameCluster compares two servers that have the same cluster id.
func compareSameCluster(self, peer peermsg.SplitBrainInfo) LineageVerdict {
	behind := lacksConfig(self, peer)
	ahead := lacksConfig(peer, self)
	related := listsAddressOf(peer, self) || configLeadsTo(self, peer)
	// Two copies of a sole voter's disk will diverge with their next writes.
	clones := self.IsSoleVoter && peer.IsSoleVoter && self.ConfigVersion == peer.ConfigVersion
	if !diverged(self, peer) && !clones {
		// A group of several voters that serves has a quorum of its own. If that quorum is outdated, it ends by itself.
		servesWithPeers := self.Serving && !self.IsSoleVoter
		startsAlone := !self.Serving && self.IsSoleVoter
		peerConfigApplies := related || startsAlone
		if behind && !servesWithPeers && peerConfigApplies {
			return ConfigSuperseded
		}
		return Compatible
	}
	alreadyFenced := self.Fenced || peer.Fenced
	bothAcceptWrites := acceptsWrites(self) && acceptsWrites(peer)
	staleSelfAcceptsWrites := behind && acceptsWrites(self)
	stalePeerAcceptsWrites := ahead && acceptsWrites(peer)
	switch {
	case outnumbersSoleVoter(peer, self) && behind && !ahead && related:
		return MustYield
	case alreadyFenced, bothAcceptWrites, staleSelfAcceptsWrites, stalePeerAcceptsWrites:
		return SplitBrain
	case !isListedMember(self, peer):
		return SplitBrain // a copy that went on elsewhere must not take a member's place, or replace this server's data
	}
	return Compatible // a quorum picks one history, and the other is quarantined (see zab.LogDiverged)
}

// yieldsAsUnused reports whether self has never been used, and stands in the way of another ensemble. Most likely it
// has lost its disk, and would serve an empty tree to that ensemble's clients. Fencing it hides no write.
func yieldsAsUnused(self, peer peermsg.SplitBrainInfo) bool {
	switch {
	case hasClientWrites(self) || self.Restored || !acceptsWrites(self) || peer.ClusterID == "" || peer.Fenced:
		return false
	case self.IsSoleVoter:
		peerHasPriority := hasClientWrites(peer) || outnumbersSoleVoter(peer, self)
		related := listsAddressOf(peer, self) || configLeadsTo(self, peer)
		return peerHasPriority && related
	}
	return hasClientWrites(peer) && peer.Serving && configLeadsTo(self, peer)
}

// outnumbersSoleVoter reports whether group serves with several voters, and sole is a sole voter that is not fenced.
func outnumbersSoleVoter(group, sole peermsg.SplitBrainInfo) bool {
	return sole.IsSoleVoter && !sole.Fenced && group.Serving && !group.IsSoleVoter
}

// listsAddressOf reports whether a's membership has b's address.
func listsAddressOf(a, b peermsg.SplitBrainInfo) bool { return slices.Contains(a.Members, b.Address) }

// configLeadsTo reports whether a's own configuration, its membership or its discovery addresses, names a running server of
// b's group.
func configLeadsTo(a, b peermsg.SplitBrainInfo) bool {
	return slices.ContainsFunc(b.ConnectedMembers, func(address string) bool {
		configured := slices.Contains(a.Members, address) || slices.Contains(a.Seeds, address)
		return configured && address != a.Address
	})
}

// isListedMember reports whether peer is a member of self's committed configuration, at its committed address.
func isListedMember(self, peer peermsg.SplitBrainInfo) bool {
	address, listed := self.CommittedAddresses[peer.Server]
	addressMatches := address == "" || address == peer.Address
	return listed && addressMatches
}

// hasClientWrites reports whether a client has ever written to a server's tree.
func hasClientWrites(l peermsg.SplitBrainInfo) bool { return l.HasClientWrites || l.Znodes > 0 }

// isEstablished reports whether a server's data permanently belongs to one ensemble. That is so if the server has a
// cluster id, or has served as the only member of a static configuration, which never gets a cluster id.
func isEstablished(l peermsg.SplitBrainInfo) bool {
	if l.ClusterID != "" {
		return true
	}
	hasServed := l.Serving || l.Fenced
	return len(l.Members) == 1 && hasServed
}

// acceptsWrites reports whether a server accepts writes, or could do so without any other server.
func acceptsWrites(l peermsg.SplitBrainInfo) bool {
	hasQuorum := l.Serving || l.IsSoleVoter
	return hasQuorum && !l.Fenced
}

// standaloneLogsDiffer reports whether two servers have standalone logs, and neither is known to contain the other.
func standaloneLogsDiffer(a, b peermsg.SplitBrainInfo) bool {
	x := origin.LogOf(a)
	y := origin.LogOf(b)
	return x.IsStandalone && y.IsStandalone && origin.Compare(x, y).MayLoseWrites()
}
