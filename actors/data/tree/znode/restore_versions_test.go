package znode

import (
	"math"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestRaiseCounters_NeverLowersAZnodesVersionOrSequenceNumber(t *testing.T) {
	w := newFixture(t)
	w.ok(multi(create("/a"), &wire.RaiseVersions{Path: "/a", Version: 7, Aversion: 3, NextSequence: 40}))
	w.ok(multi(&wire.RaiseVersions{Path: "/a", Version: 2, Aversion: 5, NextSequence: 1}))
	if len(w.events) != 0 {
		t.Errorf("events = %v, want none", w.events)
	}
	if s := w.stat("/a"); s.Version != 7 || s.Aversion != 5 {
		t.Errorf("version, aversion = %d, %d, want 7, 5", s.Version, s.Aversion)
	}
	if got := wire.CreatedPath("", w.ok(createMode("/a/n-", wire.ModePersistentSequential))); got != "/a/n-0000000040" {
		t.Errorf("sequential name = %s, want /a/n-0000000040", got)
	}
	w.ok(multi(&wire.RaiseVersions{Path: "/a", Version: math.MaxInt32}), set("/a", ""), multi(&wire.RaiseVersions{Path: "/a", Version: 9}))
	if got := w.stat("/a").Version; got != math.MinInt32 {
		t.Errorf("overflowed version = %d, want %d", got, math.MinInt32)
	}
}

func TestRaiseCounters_NeedsAdminPermissionUnlessTheSameMultiCreatesTheZnode(t *testing.T) {
	w := newFixture(t)
	w.ok(multi(createACL("/a", anyone(wire.PermAll&^wire.PermAdmin)), &wire.RaiseVersions{Path: "/a", Version: 7}))
	for want, q := range map[wire.ErrorCode]*wire.RaiseVersions{
		wire.NoAuth: {Path: "/a", Version: 8}, wire.NoNode: {Path: "/b"}, wire.BadArguments: {Path: "/", NextSequence: -1},
	} {
		if got := w.do(multi(q)).Body.(*wire.MultiReply).Results[0].Err; got != want {
			t.Errorf("%+v: got %v, want %v", q, got, want)
		}
	}
}

// Earlier releases cannot decode these multis, and all servers must evaluate a record alike.
func TestRestoreOps_AreRejectedUntilTheClusterVersionSupportsThem(t *testing.T) {
	w := newFixture(t)
	w.clusterVersion = schema.ClusterVersionSubtreeRestore - 1
	w.fails(wire.MarshallingError, multi(create("/a"), &wire.RaiseVersions{Path: "/a", Version: 7}))
	w.fails(wire.MarshallingError, multi(del("/missing"), &wire.SetACL{Path: "/", ACL: wire.ReadACL, Version: -1, InMulti: true}))
	w.clusterVersion = schema.ClusterVersionSubtreeRestore
	w.ok(multi(create("/a"), &wire.SetACL{Path: "/a", ACL: wire.ReadACL, InMulti: true}))
	if got := w.stat("/a").Aversion; got != 1 {
		t.Errorf("aversion = %d, want 1", got)
	}
}

func TestDataDigest_IgnoresSessions(t *testing.T) {
	w := newFixture(t)
	before := w.tree.DataDigest()
	w.open(testSession + 1)
	if w.tree.DataDigest() != before {
		t.Errorf("digest after a new session = %x, want %x", w.tree.DataDigest(), before)
	}
	w.ok(create("/a"))
	if w.tree.DataDigest() == before {
		t.Errorf("digest after a create = %x, want another one", before)
	}
}
