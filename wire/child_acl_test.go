package wire

import (
	"slices"
	"strings"
	"testing"
)

func TestChildACL_IsNoMoreOpenThanTheParent(t *testing.T) {
	parse := func(text string) (acl []ACL) {
		for _, entry := range strings.Fields(text) {
			first, last := strings.Index(entry, ":"), strings.LastIndex(entry, ":")
			perms, _ := ParsePerms(entry[last+1:])
			acl = append(acl, ACL{perms, ID{entry[:first], entry[first+1 : last]}})
		}
		return acl
	}
	me := []ID{{"sasl", "me"}}
	for _, c := range []struct {
		parent  string
		creator []ID
		want    string
	}{
		{parent: "world:anyone:cdrwa", creator: me, want: "world:anyone:cdrwa"},
		{parent: "world:anyone:cdr", want: "world:anyone:cdrwa"},
		{parent: "sasl:app:cdr world:anyone:r sasl:ops:dw", creator: me, want: "sasl:app:cdrwa world:anyone:r sasl:ops:dw"},
		{parent: "digest:a:x:cdr digest:b:x:r ip:10.0.0.1:r", creator: me, want: "ip:10.0.0.1:r sasl:me:cdrwa"},
		{parent: "digest:a:x:r sasl:app:cr", creator: me, want: "sasl:app:cdrwa"},
		{parent: "digest:admin:x:cdrwa world:anyone:cdrw", creator: me, want: "world:anyone:cdrwa"},
		{parent: "", creator: me, want: "sasl:me:cdrwa"},
		{parent: "", want: ""},
	} {
		if got := ChildACL(parse(c.parent), c.creator); !slices.Equal(got, parse(c.want)) {
			t.Errorf("below %q, for %v: got %v, want %s", c.parent, c.creator, got, c.want)
		}
	}
}
