package znode

import (
	"cmp"
	"reflect"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestWrites_NeedExactlyTheirPermission(t *testing.T) {
	anyStat := wire.Stat{Czxid: ^wire.Zxid(0), Mzxid: ^wire.Zxid(0), Pzxid: ^wire.Zxid(0), Ctime: -1, Mtime: -1, Aversion: -1}
	for _, c := range []struct {
		request wire.Request
		needs   wire.Perm
		on      string
	}{
		{request: create("/p/new"), needs: wire.PermCreate, on: "/p"},
		{request: createKind(wire.OpCreateIfNotExists, "/p/a"), needs: wire.PermCreate, on: "/p"},
		{request: createTTL("/new", wire.ModeTTL, 1), needs: wire.PermCreate, on: "/"},
		{request: del("/p/a"), needs: wire.PermDelete, on: "/p"},
		{request: &wire.TryRemove{Path: "/p"}, needs: wire.PermDelete, on: "/"},
		{request: removeAll("/p", 9), needs: wire.PermDelete, on: "/"},
		{request: removeAll("/p", 9), needs: wire.PermDelete, on: "/p"},
		{request: removeAll("/p", 9), needs: wire.PermDelete, on: "/p/a"},
		{request: set("/p/a", "x"), needs: wire.PermWrite, on: "/p/a"},
		{request: setACL("/p/a", anyone(wire.PermAll)), needs: wire.PermAdmin, on: "/p/a"},
		{request: &wire.RaiseVersions{Path: "/p/a", Version: 9}, needs: wire.PermAdmin, on: "/p/a"},
		{request: &wire.Check{Path: "/p/a"}, needs: wire.PermRead, on: "/p/a"},
		{request: &wire.CheckStat{Path: "/p/a", Stat: anyStat}, needs: wire.PermRead, on: "/p/a"},
		{request: &wire.CheckNotExists{Path: "/p/a", Version: 9}, needs: wire.PermRead, on: "/p/a"},
	} {
		for _, q := range []wire.Request{c.request, multi(c.request)} {
			w := newFixture(t)
			w.ok(create("/p"), create("/p/a"), setACL(c.on, digest(c.needs, "bob:1"), digest(wire.PermAll&^c.needs, "eve:2")))
			w.as(id("digest", "eve:2"), func() {
				out := w.do(q)
				if m, isMulti := out.Body.(*wire.MultiReply); isMulti {
					out.Err = m.Results[0].Err
				}
				if want := (Cause{ACLPath: c.on, Missing: c.needs}); out.Err != wire.NoAuth || out.Cause != want {
					t.Errorf("%v as %v: got %v, %+v; want NoAuth, %+v", c.request.Op(), q.Op(), out.Err, out.Cause, want)
				}
			})
			w.as(id("digest", "bob:1"), func() { w.ok(q) })
		}
	}
}

func TestPermitted_NeverMatchesAcrossSchemes(t *testing.T) {
	for entry, client := range map[wire.ID]wire.ID{
		id("sasl", "anyone"):  id("ip", "::1"),
		id("x509", "CN=bob"):  id("sasl", "CN=bob"),
		id("digest", "bob:1"): id("sasl", "super"),
	} {
		if Permitted([]wire.ACL{{Perms: wire.PermAll, ID: entry}}, wire.PermRead, []wire.ID{client}) {
			t.Errorf("an ACL for %v admits %v", entry, client)
		}
	}
}

func TestACLQueries_FindWhatRestrictsReading(t *testing.T) {
	bob, ann := digest(wire.PermAll, "bob:1"), digest(wire.PermRead, "ann:2")
	w := newFixture(t)
	w.as(bob.ID, func() { w.ok(createACL("/p", bob), create("/p/open"), createACL("/p/open/a", ann)) })
	for path, want := range map[string][][]wire.ACL{"/": nil, "/p/open": {{bob}}, "/p/open/a/missing": {{ann}, {bob}}} {
		if got := w.tree.RestrictingACLs(path); !reflect.DeepEqual(got, want) {
			t.Errorf("RestrictingACLs(%s) = %v, want %v", path, got, want)
		}
	}
	if one, both := w.tree.CanReadAll([]wire.ID{bob.ID}), w.tree.CanReadAll([]wire.ID{bob.ID, ann.ID}); one || !both {
		t.Errorf("CanReadAll is %t for one user and %t for both, want false and true", one, both)
	}
	for user, want := range map[wire.ID]bool{bob.ID: true, ann.ID: true, id("digest", "bob:wrong"): false} {
		for _, path := range []string{"/p", "/missing"} {
			if got := w.tree.ACLMentions(user, path); got != want {
				t.Errorf("ACLMentions(%v, %s) = %t, want %t", user, path, got, want)
			}
		}
	}
}

func TestCreate_ValidatesItsACLByTheClientAndTheClusterVersion(t *testing.T) {
	for _, c := range []struct {
		entry, client wire.ID
		version       uint8 // 0 for the latest
		want          wire.ErrorCode
	}{
		{entry: id("world", wire.NullID), want: wire.MarshallingError},
		{entry: id("ip", wire.NullID), want: wire.MarshallingError},
		{entry: id("digest", wire.NullID), want: wire.MarshallingError},
		{entry: id("auth", wire.NullID), client: id("digest", "bob:1")},
		{entry: id("x509", "no subject"), client: id("super", ""), want: wire.InvalidACL},
		{entry: id("digest", "no hash"), client: id("x509", "spiffe://bob"), want: wire.InvalidACL},
		{entry: id("digest", "bob:1"), version: versionZooKeeper39 - 1},
		{entry: id("ip", "10.0.0.1"), version: versionZooKeeper39 - 1},
	} {
		w := newFixture(t)
		w.flags = schema.FlagX509
		w.clusterVersion = cmp.Or(c.version, w.clusterVersion)
		w.as(c.client, func() { w.fails(c.want, createACL("/a", wire.ACL{Perms: wire.PermAll, ID: c.entry})) })
	}
}

func TestWrites_IgnoreCertificatesBeforeTheirClusterVersion(t *testing.T) {
	w := newFixture(t)
	w.flags = schema.FlagX509
	w.auth = []wire.ID{id("x509", "CN=bob")}
	w.ok(createACL("/a", wire.ACL{Perms: wire.PermAll, ID: w.auth[0]}), set("/a", "x"))
	w.clusterVersion = versionSASLAndX509 - 1
	w.fails(wire.NoAuth, set("/a", "x"))
}

func TestWrites_NotEvenTheSuperUserOverwritesTheMembership(t *testing.T) {
	w := newFixture(t)
	w.auth = []wire.ID{id("super", "")}
	w.tree.SetMembership("server.1=a:1:2\n", w.zxid, w.time)
	w.fails(wire.BadArguments, set(ConfigPath, "x"))
	for _, path := range []string{ConfigPath, KeeperConfigPath, ""} {
		w.fails(wire.BadArguments, &wire.RaiseVersions{Path: path, Aversion: 9})
	}
}

func TestCreate_LocalSessionGetsNoEphemeral(t *testing.T) {
	w := newFixture(t)
	w.session++
	w.flags = schema.FlagLocalSession
	w.ok(create("/a"))
	w.fails(wire.EphemeralOnLocal, createMode("/e", wire.ModeEphemeral))
}
