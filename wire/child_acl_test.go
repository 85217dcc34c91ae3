package wire

import (
	"slices"
	"strings"
	"testing"
)

func TestChildACL_CopiesTheParentOrRefuses(t *testing.T) {
	parse := func(text string) (acl []ACL) {
		for entry := range strings.FieldsSeq(text) {
			first, last := strings.Index(entry, ":"), strings.LastIndex(entry, ":")
			perms, _ := ParsePerms(entry[last+1:])
			acl = append(acl, ACL{perms, ID{entry[:first], entry[first+1 : last]}})
		}
		return acl
	}
	me, web, kerberos := []ID{{"sasl", "me"}}, []ID{{"digest", "web:hash"}}, []ID{{Scheme: "auth"}}
	for _, c := range []struct {
		parent  string
		creator []ID
		want    string // "" for a refusal
	}{
		{parent: "world:anyone:cdrwa", creator: me, want: "world:anyone:cdrwa"},
		{parent: "world:anyone:cdr", want: "world:anyone:cdr"},
		{parent: "world:anyone:cdr", creator: me, want: "world:anyone:cdr sasl:me:cdrwa"},
		{parent: "sasl:me:cdrwa world:anyone:c", creator: me, want: "sasl:me:cdrwa world:anyone:c"},
		{parent: "sasl:me:cd sasl:other:cdrwa world:anyone:r", creator: me, want: "sasl:me:cd sasl:other:cdrwa world:anyone:r sasl:me:cdrwa"},
		{parent: "sasl:me:cdrw sasl:other:cr", creator: me, want: "sasl:me:cdrw sasl:other:cr"},
		{parent: "ip:10.0.0.1:cdrw", creator: me, want: "ip:10.0.0.1:cdrw"},
		{parent: "x509:CN=a:cr", creator: me, want: "x509:CN=a:cr sasl:me:cdrwa"},
		{parent: "sasl:app:cdrwa world:anyone:r", creator: kerberos, want: "sasl:app:cdrwa world:anyone:r"},
		{parent: "sasl:app:cdr", creator: kerberos, want: "sasl:app:cdr auth::cdrwa"},
		// A super user's hash stays out of an application's ACL.
		{parent: "sasl:app:cdr", creator: []ID{{"digest", "super:hash"}}, want: "sasl:app:cdr"},
		{parent: "sasl:app:cdrw world:anyone:c", creator: []ID{{"sasl", "super"}}, want: "sasl:app:cdrw world:anyone:c"},
		{parent: "digest:web:x:cdrw ip:10.0.0.1:r", creator: web, want: "digest:web:hash:cdrw ip:10.0.0.1:r"},
		{parent: "digest:web:x:cr", creator: web, want: "digest:web:hash:cr digest:web:hash:cdrwa"},
		{parent: "digest:admin:x:cdrwa world:anyone:cdrw", creator: me, want: "world:anyone:cdrw"},
		{parent: "digest:web:x:cdrw digest:lb:x:r world:anyone:r", creator: web, want: "digest:web:hash:cdrw world:anyone:r"},
		{parent: "digest:web:x:cdrw digest:janitor:x:d", creator: web, want: "digest:web:hash:cdrw"},
		{parent: "digest:web:x:cdrw digest:lb:x:r", creator: web},
		{parent: "digest:web:x:cdrw digest:admin:x:cdrwa world:anyone:r", creator: web},
		{parent: "digest:web:x:cdrw digest:web:x:cdrw", creator: web},
		{parent: "digest:web:x:cdrwa world:anyone:cr", creator: web},
		{parent: "digest:web2:x:rw world:anyone:cr", creator: web},
		{parent: "", creator: me},
	} {
		if got := ChildACL(parse(c.parent), c.creator); !slices.Equal(got, parse(c.want)) {
			t.Errorf("below %q, for %v: got %v, want %s", c.parent, c.creator, got, c.want)
		}
	}
}
