package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
)

const (
	// CredentialsGrace is how long credentials may differ before that is reported. A rotation changes one server after
	// the other.
	CredentialsGrace = 3 * time.Minute
	// maxComparisonAge is how long the result of a comparison is reported if the peer no longer answers.
	maxComparisonAge = time.Minute
	// forgetComparisonAfter bounds the results that are kept about peers that are gone.
	forgetComparisonAfter = 24 * time.Hour
)

// CredentialComparisons tracks in which kinds of credentials, such as "SASL users", the peers differ from this server. The
// zero value is ready for use.
type CredentialComparisons struct {
	byKind map[string]map[wire.ServerID]comparison
}

type comparison struct {
	at           time.Time
	differsSince time.Time // zero if the credentials were equal
}

// Record records the result of a comparison.
func (c *CredentialComparisons) Record(now time.Time, peer wire.ServerID, kind string, equal bool) {
	if c.byKind == nil {
		c.byKind = make(map[string]map[wire.ServerID]comparison)
	}
	if c.byKind[kind] == nil {
		c.byKind[kind] = make(map[wire.ServerID]comparison)
	}
	peers := c.byKind[kind]
	maps.DeleteFunc(peers, func(_ wire.ServerID, old comparison) bool { return now.Sub(old.at) > forgetComparisonAfter })
	next := comparison{at: now}
	switch since := peers[peer].differsSince; {
	case equal:
	case since.IsZero():
		next.differsSince = now
	default:
		next.differsSince = since
	}
	peers[peer] = next
}

// CredentialDifference is a kind of credentials in which some members have differed from others for CredentialsGrace.
type CredentialDifference struct {
	Kind      string
	Same      []wire.ServerID // this server, and the peers that agree with it
	Differing []wire.ServerID // the peers that do not; they may also differ from each other
}

// Differences returns the lasting differences between self and its peers.
func (c *CredentialComparisons) Differences(now time.Time, self wire.ServerID) (all []CredentialDifference) {
	for _, kind := range slices.Sorted(maps.Keys(c.byKind)) {
		d := CredentialDifference{Kind: kind, Same: []wire.ServerID{self}}
		for peer, last := range c.byKind[kind] {
			switch {
			case now.Sub(last.at) > maxComparisonAge:
			case last.differsSince.IsZero():
				d.Same = append(d.Same, peer)
			case last.at.Sub(last.differsSince) >= CredentialsGrace:
				d.Differing = append(d.Differing, peer)
			}
		}
		if len(d.Differing) > 0 {
			slices.Sort(d.Same)
			slices.Sort(d.Differing)
			all = append(all, d)
		}
	}
	return all
}

// LacksMajority reports whether no more servers agree with this server than differ from it. The majority may be the side
// that is out of date.
func (d CredentialDifference) LacksMajority() bool { return len(d.Same) <= len(d.Differing) }

// String names the smaller side first, so that all members give the same text if one of them differs.
func (d CredentialDifference) String() string {
	few, many := d.Differing, d.Same
	if len(many) < len(few) {
		few, many = many, few
	}
	return fmt.Sprintf("the %s of %s have differed from those of %s for more than %d minutes: "+
		"unless that is intended, give all servers the current files, and reload them", d.Kind, quorum.NameServers(few), quorum.NameServers(many), CredentialsGrace/time.Minute)
}
