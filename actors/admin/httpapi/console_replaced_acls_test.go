package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"troupe/wire"
)

// aclOf parses entries such as "sasl:bob:r ip:10.0.0.0/8:rw".
func aclOf(text string) (acl []wire.ACL) {
	for entry := range strings.FieldsSeq(text) {
		first, last := strings.Index(entry, ":"), strings.LastIndex(entry, ":")
		perms, _ := wire.ParsePerms(entry[last+1:])
		acl = append(acl, wire.ACL{Perms: perms, ID: wire.ID{Scheme: entry[:first], ID: entry[first+1 : last]}})
	}
	return acl
}

func TestACLTally_NamesWhoGainsWhat(t *testing.T) {
	for _, c := range []struct{ old, next, gains string }{
		{old: "sasl:bob:cdrwa", next: "world:anyone:r", gains: "world:anyone:r"},
		{old: "sasl:bob:cdrwa", next: "sasl:bob:r"},
		{old: "world:anyone:cdrwa", next: "sasl:bob:cdrwa ip:10.0.0.1:r"},
		{old: "world:anyone:r sasl:bob:c", next: "sasl:bob:cr sasl:bob:w", gains: "sasl:bob:w"},
		{old: "sasl:bob:r", next: "x509:bob:r", gains: "x509:bob:r"},
		{old: "digest:bob:old:r", next: "digest:bob:new:r", gains: "digest:bob:new:r"},
		{old: "ip:10.0.0.0/8:r", next: "ip:10.1.0.0/16:r ip:10.2.3.4:r"},
		{old: "ip:10.0.0.0/16:r", next: "ip:10.0.0.0/8:r ip:10.1.0.1:r", gains: "ip:10.0.0.0/8:r ip:10.1.0.1:r"},
		{old: "", next: "world:anyone:cdrwa"},
	} {
		tally := newACLTally(aclOf(c.next))
		tally.add("/a", aclOf(c.old))
		changes := tally.changes()
		var gains []string
		for _, g := range changes.Gains {
			gains = append(gains, g.Scheme+":"+g.ID+":"+g.Perms)
		}
		if got := strings.Join(gains, " "); got != c.gains || changes.Replaced[0].Widened != (c.gains != "") {
			t.Errorf("%q to %q: gains = %q, widened = %v; want %q", c.old, c.next, got, changes.Replaced[0].Widened, c.gains)
		}
	}
}

func TestACLTally_WarnsOfACLsThatItCannotList(t *testing.T) {
	tally := newACLTally(aclOf("world:anyone:r"))
	tally.add("/first", aclOf("sasl:bob:r"))
	const tenants = 5000
	for i := range tenants {
		tally.add(fmt.Sprint("/tenant", i), aclOf(fmt.Sprintf("world:anyone:r sasl:%01000d:w", i)))
	}
	tally.add("/last", aclOf("sasl:eve:r"))
	c := tally.changes()
	if len(tally.replaced) >= tenants || len(c.Replaced) != maxListedACLs || c.Unlisted != tenants+2-maxListedACLs {
		t.Errorf("%d ACLs are kept, %d listed, and %d znodes unlisted; want the limits to hold", len(tally.replaced), len(c.Replaced), c.Unlisted)
	}
	if c.Replaced[0].Example != "/first" || c.Gains[0].Count != 2 {
		t.Errorf("the first ACL is %+v, and the gain %+v; want /first, and both private znodes", c.Replaced[0], c.Gains[0])
	}
}
