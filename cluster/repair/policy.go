package repair

import "time"

// More than MaxRepairs within RepairWindow point at failing hardware, which another copy does not fix.
const (
	MaxRepairs   = 3
	RepairWindow = 24 * time.Hour
)

// Policy holds the settings and history that decide whether a server may repair itself at all.
type Policy struct {
	Enabled           bool
	HasPeers          bool
	CanRebuild        bool            // the server can rebuild all its data from its own files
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
	case !p.HasPeers && !p.CanRebuild:
		return NoPeers
	case !p.Enabled:
		return Disabled
	case p.TrustEmptyServers && p.HasPeers:
		return TrustEmptyServersSet
	case recent >= MaxRepairs:
		return TooManyRepairs
	}
	return Allowed
}
