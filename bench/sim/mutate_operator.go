package sim

import (
	"slices"

	"troupe/cluster/bootstrap"
	lifecycle "troupe/cluster/node"
	"troupe/wire/peermsg"
)

// Most of these mutations reproduce the behavior of commit a337e7b8.

// judge compares the lineages of two servers.
func (m Mutation) judge(self, peer peermsg.Lineage) lifecycle.Verdict {
	switch v := lifecycle.CompareLineage(self, peer); {
	case m == NeverFence && v == lifecycle.SplitBrainLost:
		return lifecycle.SplitBrainWon
	case m == FenceBoth && v == lifecycle.SplitBrainWon:
		return lifecycle.SplitBrainLost
	case m == LeadStale && self.Cluster == peer.Cluster:
		return lifecycle.Compatible
	default:
		return v
	}
}

// bootstraps alters the result of a discovery round.
func (m Mutation) bootstraps(n *node, r bootstrap.Round) bootstrap.Round {
	switch {
	case m == IgnoreCallers:
		r.Answers = slices.DeleteFunc(r.Answers, func(a bootstrap.Answer) bool { return !slices.Contains(n.discoveryAddresses(), a.Address) })
	case m == StandaloneSeedsAlone && n.info.HasData:
		n.bootstrapper = n.disk.place.Bootstrapper(peermsg.NodeInfo{ProcessID: n.process(), Size: 1, HasData: true}, false)
		r.Answers, r.Listening = slices.DeleteFunc(r.Answers, func(a bootstrap.Answer) bool { return a.NodeInfo == nil }), false
	}
	return r
}

// facts alters a server's description of its disk.
func (m Mutation) facts(f lifecycle.Facts) lifecycle.Facts {
	if m == TrustEqualZxids && f.Standalone.Zxid != 0 {
		f.Standalone.First, f.Standalone.Last = 1, 1
	}
	return f
}

// loser returns the server whose data a fenced server's remedy tells the operator to move aside.
func (m Mutation) loser(fenced *node) *node {
	if m == BlameWinner {
		return fenced.w.nodeAt(fenced.winner)
	}
	return fenced
}
