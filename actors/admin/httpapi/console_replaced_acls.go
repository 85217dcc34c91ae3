package httpapi

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/wire"
)

// A preview lists up to maxListedACLs. To find those that matter most, it tells ACLs apart up to maxTalliedACLBytes.
const maxListedACLs, maxTalliedACLBytes = 100, 4 << 20

// aclChanges is what a new ACL for a subtree replaces, and who gains by that.
type aclChanges struct {
	// Replaced begins with the ACLs whose replacement gives somebody access. Within both parts, the most frequent come first.
	Replaced []*replacedACL `json:"replaced"`
	Unlisted int            `json:"unlisted"` // the number of znodes whose ACLs are not in Replaced
	Gains    []*accessGain  `json:"gains"`    // for all znodes, including the unlisted ones
}

// znodeSample counts znodes, and names the first.
type znodeSample struct {
	Count   int    `json:"count"`
	Example string `json:"example"`
}

func (s *znodeSample) add(path string) {
	s.Count++
	s.Example = cmp.Or(s.Example, path)
}

type replacedACL struct {
	ACL []adminapi.ACLEntry `json:"acl"`
	znodeSample
	Widened bool `json:"widened"` // the new ACL grants something that this one does not
}

// accessGain has the permissions that an identity gains on at least one znode.
type accessGain struct {
	adminapi.ACLEntry
	znodeSample

	id              wire.ID
	granted, gained wire.Perm
}

// aclTally collects the aclChanges of a subtree.
type aclTally struct {
	gains    []*accessGain // one for each identity in the new ACL
	replaced map[string]*replacedACL
	bytes    int
	znodes   int
}

// newACLTally returns a tally for a new ACL, in which the scheme auth is resolved.
func newACLTally(acl []wire.ACL) *aclTally {
	t := &aclTally{replaced: make(map[string]*replacedACL)}
	for _, a := range acl {
		if i := slices.IndexFunc(t.gains, func(g *accessGain) bool { return g.id == a.ID }); i >= 0 {
			t.gains[i].granted |= a.Perms
		} else {
			t.gains = append(t.gains, &accessGain{id: a.ID, granted: a.Perms})
		}
	}
	return t
}

// add counts a znode whose ACL is to be replaced.
func (t *aclTally) add(path string, old []wire.ACL) {
	t.znodes++
	widened := false
	for _, g := range t.gains {
		if gained := g.granted &^ heldBy(g.id, old); gained != 0 {
			g.gained |= gained
			g.add(path)
			widened = true
		}
	}
	entries := showACL(old, wire.PermAdmin) // getACL has masked what the caller may not see
	key := fmt.Sprintf("%q", entries)
	if t.replaced[key] == nil {
		if t.bytes > maxTalliedACLBytes {
			return
		}
		t.bytes += len(key) + len(path)
		t.replaced[key] = &replacedACL{ACL: entries, Widened: widened}
	}
	t.replaced[key].add(path)
}

func (t *aclTally) changes() *aclChanges {
	c := &aclChanges{Replaced: []*replacedACL{}, Unlisted: t.znodes, Gains: []*accessGain{}}
	for _, r := range t.replaced {
		c.Replaced = append(c.Replaced, r)
	}
	slices.SortFunc(c.Replaced, func(a, b *replacedACL) int {
		switch {
		case a.Widened == b.Widened:
			return cmp.Or(b.Count-a.Count, strings.Compare(a.Example, b.Example))
		case a.Widened:
			return -1
		}
		return 1
	})
	c.Replaced = c.Replaced[:min(len(c.Replaced), maxListedACLs)]
	for _, r := range c.Replaced {
		c.Unlisted -= r.Count
	}
	for _, g := range t.gains {
		if g.gained != 0 {
			g.ACLEntry = adminapi.ACLEntry{Scheme: g.id.Scheme, ID: g.id.ID, Perms: g.gained.Letters()}
			c.Gains = append(c.Gains, g)
		}
	}
	return c
}

// heldBy returns the permissions that an ACL grants to every client that matches id.
func heldBy(id wire.ID, acl []wire.ACL) (held wire.Perm) {
	if len(acl) == 0 {
		return wire.PermAll
	}
	for _, a := range acl {
		isInNetwork := a.ID.Scheme == "ip" && id.Scheme == "ip" && networkContains(a.ID.ID, id.ID)
		if a.ID == id || a.ID.Scheme == "world" || isInNetwork {
			held |= a.Perms
		}
	}
	return held
}

// networkContains reports whether a network contains an address or another network. It is false for a notation that it cannot
// read, so that the preview warns when in doubt.
func networkContains(network, inner string) bool {
	outer, err := netip.ParsePrefix(network)
	if err != nil {
		return false
	}
	if address, err := netip.ParseAddr(inner); err == nil {
		return outer.Contains(address)
	}
	subnet, err := netip.ParsePrefix(inner)
	return err == nil && subnet.Bits() >= outer.Bits() && outer.Contains(subnet.Addr())
}
