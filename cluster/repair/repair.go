// Package repair decides whether a server with damaged files may discard them and copy the data from its peers. It follows
// protocol-aware recovery (Alagappan et al., FAST 2018): a server whose log may be incomplete does not vote, and local data are
// given up only when they are known to be redundant.
//
// Invariant: a repair never discards the last copy of an acknowledged write. Such a write is on a quorum, and any two quorums
// intersect. So if a quorum of intact, synchronized servers exists without the damaged one, one of them has the write. The argument
// needs no fresh answers. It does need that two damaged servers never count each other: a server reports its damage to others before
// it asks them.
//
// The package does no I/O, reads no clock and starts no goroutine.
package repair

import (
	"slices"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// More than MaxRepairs within RepairWindow point at failing hardware, which another copy does not fix.
const (
	MaxRepairs   = 3
	RepairWindow = 24 * time.Hour
)

// Policy has what decides whether a server may repair itself at all.
type Policy struct {
	Enabled        bool
	HasPeers       bool
	TrustEmpty     bool            // the emptied server would vote at once
	PastRepairAges []time.Duration // how long ago each earlier repair was
}

// Refusal is why a server does not repair itself.
type Refusal int

// The reasons why a server does not repair itself.
const (
	NotRefused Refusal = iota
	NoPeers
	Disabled
	EmptyLogTrusted
	TooManyRepairs
)

// Refusal returns why the server must not repair itself, whatever its peers say.
func (p Policy) Refusal() Refusal {
	recent := 0
	for _, age := range p.PastRepairAges {
		if age.Abs() < RepairWindow { // the clock may have been set back
			recent++
		}
	}
	switch {
	case !p.HasPeers:
		return NoPeers
	case !p.Enabled:
		return Disabled
	case p.TrustEmpty:
		return EmptyLogTrusted
	case recent >= MaxRepairs:
		return TooManyRepairs
	}
	return NotRefused
}

// LocalData is what a damaged server still knows about its data.
type LocalData struct {
	Self          wire.ServerID
	ClusterID     string    // the cluster id; "" if it is not known
	CommittedZxid wire.Zxid // the last zxid known committed; 0 if it is not known
	Empty         bool      // the log is known to have had no records
}

// Peer is another server's answer, with the configuration in it parsed.
type Peer struct {
	peermsg.Health
	Config quorum.Config
}

// Verdict is the outcome of one round of questions.
type Verdict int

// The verdicts. All but SafeToRepair mean that the server asks again later.
const (
	// NoQuorum says that the intact peers that serve are no quorum.
	NoQuorum Verdict = iota
	// SafeToRepair says that the damaged data are redundant.
	SafeToRepair
	// UnknownCluster says that the damaged files do not tell which cluster they are from.
	UnknownCluster
	// OtherCluster says that only servers of another cluster serve.
	OtherCluster
	// PeersLackWrites says that the quorum lacks a record that this server knows to be committed. Its disks were rolled back.
	PeersLackWrites
)

// Decide returns whether the answers allow a repair, and the healthy servers that count, in order.
func Decide(l LocalData, peers []Peer) (v Verdict, healthy []wire.ServerID) {
	if l.ClusterID == "" && !l.Empty {
		return UnknownCluster, nil
	}
	votes, foreign, complete := make(map[wire.ServerID]bool), false, false
	var newest *Peer // it has the latest configuration
	for i := range peers {
		p := &peers[i]
		switch {
		case p.Server == l.Self || !p.Serving || p.Damaged || votes[p.Server]:
		case p.ClusterID != l.ClusterID && !l.Empty:
			foreign = true
		default:
			votes[p.Server], healthy, complete = true, append(healthy, p.Server), complete || p.has(l.CommittedZxid)
			if newest == nil || p.last() > newest.last() {
				newest = p
			}
		}
	}
	slices.Sort(healthy)
	switch {
	case newest == nil && foreign:
		return OtherCluster, nil
	case newest == nil || !newest.Config.Quorum().IsQuorum(votes):
		return NoQuorum, healthy
	case !complete:
		return PeersLackWrites, healthy
	}
	return SafeToRepair, healthy
}

func (p *Peer) last() wire.Zxid {
	if len(p.EpochEnds) == 0 {
		return 0
	}
	return p.EpochEnds[0]
}

// has reports whether the peer's history includes z, as far as its log reaches back.
func (p *Peer) has(z wire.Zxid) bool {
	i := slices.IndexFunc(p.EpochEnds, func(end wire.Zxid) bool { return end.Epoch() <= z.Epoch() })
	if i < 0 {
		return p.last() >= z
	}
	return p.EpochEnds[i] >= z
}
