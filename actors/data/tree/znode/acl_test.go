package znode

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/schema"
)

func id(scheme, id string) wire.ID { return wire.ID{Scheme: scheme, ID: id} }

func ip(perms wire.Perm, s string) wire.ACL { return wire.ACL{Perms: perms, ID: id("ip", s)} }

func TestFixACL_AcceptsOnlyValidEntries(t *testing.T) {
	fine := []wire.ACL{anyone(0), anyone(31), anyone(63), anyone(-1), anyone(1 << 20),
		digest(31, "a:b"), digest(31, ":b"), digest(31, "a:b:"), digest(31, "a:b::"),
		ip(31, "10.0.0.1"), ip(1, "0.0.0.0"), ip(1, "255.255.255.255/32"), ip(1, "10.0.0.0/0"), ip(1, "01.+1.0.0/8"),
		ip(1, "::"), ip(1, "::1"), ip(1, "1::"), ip(1, "0:0:0:0:0:0:0:1"), ip(1, "FE80::1/10"), ip(1, "::/0"), ip(1, "1:2:3:4:5:6:7:8/128")}
	for _, a := range fine {
		if got, code := fixACL([]wire.ACL{a}, nil, 0); code != wire.OK || !reflect.DeepEqual(got, []wire.ACL{a}) {
			t.Errorf("%+v: got %+v, %v, want it unchanged", a, got, code)
		}
	}
	bad := []wire.ACL{{Perms: 31, ID: id("world", "")}, {Perms: 31, ID: id("world", "Anyone")}, {Perms: 31, ID: id("", "anyone")},
		{Perms: 31, ID: id("WORLD", "anyone")}, {Perms: 31, ID: id("Digest", "a:b")}, {Perms: 31, ID: id("sasl", "a")},
		{Perms: 31, ID: id("x509", "a")}, {Perms: 31, ID: id("super", "")}, {Perms: 31, ID: id("ensemble", "e")},
		digest(31, "ab"), digest(31, "a:"), digest(31, ":"), digest(31, ""), digest(31, "::"), digest(31, "a:b:c"),
		ip(1, ""), ip(1, "1.2.3"), ip(1, "1.2.3.4.5"), ip(1, "1.2.3.4."), ip(1, "1.2.3.256"), ip(1, "1.2.3.-1"), ip(1, "a.b.c.d"),
		ip(1, "1.2.3.4/"), ip(1, "1.2.3.4/33"), ip(1, "1.2.3.4/-1"), ip(1, "1.2.3.4/x"), ip(1, "1.2.3.4/8/8"), ip(1, " 1.2.3.4"),
		ip(1, ":"), ip(1, ":::"), ip(1, "1::2::3"), ip(1, "1:2:3:4:5:6:7"), ip(1, "1:2:3:4:5:6:7:8:9"), ip(1, "1:2:3:4::5:6:7:8"), ip(1, "::12345"),
		ip(1, "::g"), ip(1, "::1/129"), ip(1, "::1/"), ip(1, "::1/-1"), ip(1, "::1.2.3.4"), ip(1, "::ffff:1.2.3.4"), ip(1, "fe80::1%eth0"), ip(1, "[::1]")}
	for _, a := range bad {
		if got, code := fixACL([]wire.ACL{anyone(31), a}, []wire.ID{id("digest", "jo:x")}, 0); code != wire.InvalidACL {
			t.Errorf("%+v: got %+v, %v, want InvalidACL", a, got, code)
		}
	}
	for _, none := range [][]wire.ACL{nil, {}} {
		if _, code := fixACL(none, nil, 0); code != wire.InvalidACL {
			t.Error("an empty ACL is accepted")
		}
	}
}

func TestFixACL_ExpandsAuthAndDropsDuplicates(t *testing.T) {
	auth := func(perms wire.Perm, s string) wire.ACL { return wire.ACL{Perms: perms, ID: id("auth", s)} }
	me := []wire.ID{id("ip", "127.0.0.1"), id("super", ""), id("digest", "jo:1"), id("digest", "al:2")}
	both := func(perms wire.Perm) []wire.ACL { return []wire.ACL{digest(perms, "jo:1"), digest(perms, "al:2")} }
	for _, c := range []struct{ in, want []wire.ACL }{
		{[]wire.ACL{auth(31, "")}, both(31)},
		{[]wire.ACL{auth(31, ""), auth(31, "")}, both(31)},
		{[]wire.ACL{auth(31, "x"), anyone(1), auth(31, "")}, append(append(both(31), anyone(1)), both(31)...)},
		{[]wire.ACL{anyone(1), anyone(2), anyone(1), digest(1, "a:b"), digest(1, "a:b")}, []wire.ACL{anyone(1), anyone(2), digest(1, "a:b")}},
	} {
		if got, code := fixACL(c.in, me, 0); code != wire.OK || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%+v: got %+v, %v, want %+v", c.in, got, code, c.want)
		}
	}
	for _, who := range [][]wire.ID{nil, me[:1], me[:2]} {
		if got, code := fixACL([]wire.ACL{anyone(31), auth(31, "")}, who, 0); code != wire.InvalidACL {
			t.Errorf("fixACL with identities %+v = %+v, %v; want InvalidACL", who, got, code)
		}
	}
}

// A request may hold 45,000 entries, so validation must not compare each with all others. At this size, that would take
// many minutes instead of a fraction of a second, so it shows as a hang.
func TestFixACL_IsNotQuadraticInEntries(t *testing.T) {
	acl := make([]wire.ACL, 500_000)
	for i := range acl {
		acl[i] = anyone(wire.Perm(i))
	}
	fixed := make(chan []wire.ACL, 1)
	go func() {
		got, _ := fixACL(slices.Concat(acl, acl), nil, 0) // a refusal returns no entries
		fixed <- got
	}()
	if got := wait.Receive(t, fixed); !slices.Equal(got, acl) {
		t.Errorf("fixACL returned %d entries, want each of the %d once", len(got), len(acl))
	}
}

func TestPermitted_MatchesIdentitiesByScheme(t *testing.T) {
	jo, local := id("digest", "jo:1"), id("ip", "127.0.0.1")
	for _, c := range []struct {
		acl  []wire.ACL
		auth []wire.ID
		want bool // whether reading is permitted
	}{
		{nil, nil, true}, {[]wire.ACL{anyone(wire.PermRead)}, nil, true},
		{[]wire.ACL{anyone(wire.PermAll &^ wire.PermRead)}, []wire.ID{local, jo}, false},
		{[]wire.ACL{anyone(0)}, []wire.ID{id("super", "")}, true},
		{[]wire.ACL{digest(1, "jo:1")}, []wire.ID{local, jo}, true}, {[]wire.ACL{digest(1, "jo:1")}, []wire.ID{local}, false},
		{[]wire.ACL{digest(2, "jo:1"), digest(1, "al:2")}, []wire.ID{jo}, false},
		{[]wire.ACL{digest(2, "jo:1"), digest(1, "jo:1")}, []wire.ID{jo}, true},
		{[]wire.ACL{digest(1, "127.0.0.1:")}, []wire.ID{local}, false},
		{[]wire.ACL{{Perms: 31, ID: id("world", "somebody")}}, []wire.ID{id("world", "somebody")}, false},
		{[]wire.ACL{ip(1, "127.0.0.1")}, []wire.ID{local}, true}, {[]wire.ACL{ip(1, "127.0.0.2")}, []wire.ID{local}, false},
		{[]wire.ACL{ip(1, "127.0.0.2/31")}, []wire.ID{local}, false}, {[]wire.ACL{ip(1, "127.0.0.0/31")}, []wire.ID{local}, true},
		{[]wire.ACL{ip(1, "255.0.0.0/0")}, []wire.ID{local}, true}, {[]wire.ACL{ip(1, "127.9.9.9/8")}, []wire.ID{local}, true},
		{[]wire.ACL{ip(1, "127.0.0.1")}, []wire.ID{id("ip", "0:0:0:0:0:0:0:1")}, false},
		{[]wire.ACL{ip(1, "0.0.0.0/0")}, []wire.ID{id("ip", "0:0:0:0:0:0:0:1")}, false},
		{[]wire.ACL{ip(1, "::/0")}, []wire.ID{local}, false}, {[]wire.ACL{ip(1, "::1")}, []wire.ID{id("ip", "0:0:0:0:0:0:0:1")}, true},
		{[]wire.ACL{ip(1, "::2")}, []wire.ID{id("ip", "0:0:0:0:0:0:0:1")}, false}, {[]wire.ACL{ip(1, "::2/126")}, []wire.ID{id("ip", "0:0:0:0:0:0:0:1")}, true},
		{[]wire.ACL{ip(1, "fe80::/10")}, []wire.ID{id("ip", "fe80:0:0:0:a:b:c:d")}, true},
		{[]wire.ACL{ip(1, "fe80::/10")}, []wire.ID{id("ip", "fec0:0:0:0:a:b:c:d")}, false},
	} {
		if got := Permitted(c.acl, wire.PermRead, c.auth); got != c.want {
			t.Errorf("Permitted(%+v, %+v) = %v, want %v", c.acl, c.auth, got, c.want)
		}
	}
	if !Permitted([]wire.ACL{anyone(wire.PermAdmin)}, wire.PermRead|wire.PermAdmin, nil) {
		t.Error("access is denied although the ACL grants one of the requested permissions")
	}
}

func TestMaskACL_HidesDigestHashes(t *testing.T) {
	in := []wire.ACL{digest(31, "jo:hash"), digest(1, ":b"), digest(1, "nocolon:Ra+cHr2ZoHvBjtNArFGNGlVie4g="), anyone(1), ip(1, "1.2.3.4")}
	want := []wire.ACL{digest(31, "jo:x"), digest(1, ":x"), digest(1, "nocolon:x"), anyone(1), ip(1, "1.2.3.4")}
	if got := MaskACL(in); !reflect.DeepEqual(got, want) || in[0].ID.ID != "jo:hash" {
		t.Errorf("MaskACL = %+v with its input now %+v; want %+v and the input unchanged", got, in, want)
	}
}

func TestTree_SkipACLBypassesPermissionChecks(t *testing.T) {
	w := newFixture(t)
	w.ok(createACL("/a", anyone(0)))
	w.fails(wire.NoAuth, set("/a", "x"))
	w.fails(wire.NoAuth, create("/a/b"))
	w.flags |= schema.FlagSkipACL
	w.ok(set("/a", "x"), create("/a/b"), &wire.Check{Path: "/a", Version: -1}, setACL("/a", anyone(0)), del("/a/b"))
	w.fails(wire.InvalidACL, createACL("/c")) // new ACLs must still be valid
}

// TestTree_EqualACLsAreShared: nodes with equal ACLs share one in memory, whether it was set by create or setACL.
func TestTree_EqualACLsAreShared(t *testing.T) {
	w := newFixture(t)
	for i := range 100 {
		w.ok(createACL(fmt.Sprintf("/n%d", i), anyone(31), digest(1, "a:b")))
	}
	w.ok(create("/set"), setACL("/set", anyone(31), digest(1, "a:b")))
	first, _ := w.tree.Lookup("/n0")
	for _, path := range []string{"/n1", "/n99", "/set"} {
		if z, _ := w.tree.Lookup(path); z.ACL != first.ACL {
			t.Errorf("%s does not share the interned ACL", path)
		}
	}
}
