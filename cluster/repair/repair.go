// Package repair decides whether a server with damaged files may discard them and copy the data from its peers. It
// follows protocol-aware recovery (Alagappan et al., FAST 2018): a server whose log may be incomplete does not vote,
// and local data are given up only when they are known to be redundant.
//
// Invariant: a repair never discards the last copy of an acknowledged write. Such a write is on a quorum, and any two
// quorums intersect. So if a quorum of intact, synchronized servers exists without the damaged one, one of them has the
// write. The argument needs no fresh answers. It does need that two damaged servers never count each other: a server
// reports its damage to others before it asks them.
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

// Policy holds the settings and history that decide whether a server may repair itself at all.
type Policy struct {
	Enabled           bool
	HasPeers          bool
	TrustEmptyServers bool            // trustEmptyServers is set, so the emptied server would vote at once
	PastRepairAges    []time.Duration // how long ago each earlier repair was
}

// Refusal is why a server does not repair itself.
type Refusal int

// The reasons why a server does not repair itself.
const (
	Allowed Refusal = iota
	NoPeers
	Disabled
	TrustEmptyServersSet
	TooManyRepairs
)

// RefusalReason returns why the server must not repair itself, whatever its peers say.
func (p Policy) RefusalReason() Refusal {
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
	case p.TrustEmptyServers:
		return TrustEmptyServersSet
	case recent >= MaxRepairs:
		return TooManyRepairs
	}
	return Allowed
}

// LocalData is what a server with corrupt files still knows about its data.
type LocalData struct {
	Self          wire.ServerID
	ClusterID     string    // the cluster id; "" if it is not known
	CommittedZxid wire.Zxid // the last zxid known committed; 0 if it is not known
	Empty         bool      // the log is known to have had no records
}

// PeerHealth is a peer's answer to a health probe, with its configuration parsed.
type PeerHealth struct {
	peermsg.Health
	Config quorum.Config
}

// Verdict is the outcome of probing the peers once.
type Verdict int

// The verdicts. After any but SafeToRepair, the server probes its peers again later.
const (
	// NoQuorum means that the intact, serving peers do not form a quorum.
	NoQuorum Verdict = iota
	// SafeToRepair says that the damaged data are redundant.
	SafeToRepair
	// UnknownCluster means that the cluster id cannot be read from the damaged files.
	UnknownCluster
	// OtherCluster means that all serving peers belong to another cluster.
	OtherCluster
	// PeersLackWrites means that the quorum lacks a record that this server knows to be committed, so the peers' disks
	// must have been rolled back.
	PeersLackWrites
)

// DecideRepair returns whether the peers' answers allow a repair, and the sorted ids of the healthy peers that count towards
// the quorum.
func DecideRepair(l LocalData, peers []PeerHealth) (v Verdict, healthy []wire.ServerID) {
	if l.ClusterID == "" && !l.Empty {
		return UnknownCluster, nil
	}
	votes, foreign, complete := make(map[wire.ServerID]bool), false, false
	var newest *PeerHealth // the peer with the latest log, and so the latest configuration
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

func (p *PeerHealth) last() wire.Zxid {
	if len(p.LastZxidPerEpoch) == 0 {
		return 0
	}
	return p.LastZxidPerEpoch[0]
}

// has reports whether the peer's history includes z, as far as its log reaches back.
func (p *PeerHealth) has(z wire.Zxid) bool {
	i := slices.IndexFunc(p.LastZxidPerEpoch, func(end wire.Zxid) bool { return end.Epoch() <= z.Epoch() })
	if i < 0 {
		return p.last() >= z
	}
	return p.LastZxidPerEpoch[i] >= z
}
