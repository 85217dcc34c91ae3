package znode

import (
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// withHiddenZnodes returns a fixture with znodes that only ZooKeeper or an earlier release can have stored.
func withHiddenZnodes(t *testing.T, paths ...string) *fixture {
	w := newFixture(t)
	w.flags = schema.FlagFromZooKeeper
	w.ok(create("/keeper"))
	for _, path := range paths {
		w.ok(create(path))
	}
	w.flags = 0
	return w
}

func TestListRecursive_SkipsUnreadableAndHiddenSubtrees(t *testing.T) {
	w := withHiddenZnodes(t, KeeperConfigPath)
	w.ok(createACL("/keeper/private", anyone(wire.PermCreate)), create("/keeper/private/a"), create("/keeper/open"), create("/keeper/open/a"))
	var got []string
	canRead := func(acl *[]wire.ACL) bool { return Permitted(*acl, wire.PermRead, nil) }
	w.tree.ListRecursive("/keeper", nil, canRead, func(l wire.PathList) bool {
		for _, name := range l.Names {
			got = append(got, l.Below+name)
		}
		return true
	})
	if want := []string{"/keeper/open", "/keeper/open/a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if all, children := w.tree.CountHiddenByVirtualPaths("/keeper"); all != 1 || children != 1 {
		t.Errorf("%d descendants and %d children are hidden, want 1 and 1", all, children)
	}
}

func TestDelete_HiddenZnodesExcuseNoOtherChildren(t *testing.T) {
	w := withHiddenZnodes(t, KeeperConfigPath)
	w.ok(create("/p"), create("/p/a"))
	w.fails(wire.NotEmpty, del("/p"))
	withHiddenZnodes(t, KeeperConfigPath, KeeperConfigPath+"/a").fails(wire.NotEmpty, del("/keeper"))
}

func TestRemoveRecursive_ChecksTheSubtreeAsTheMultiHasLeftIt(t *testing.T) {
	locked := createACL("/p/a", anyone(wire.PermRead))
	w := newFixture(t)
	w.ok(create("/p"), create("/p/a"))
	if out := w.do(multi(removeAll("/p", 9), create("/p"), locked, removeAll("/p", 9))); out.Cause.ACLPath != "/p/a" {
		t.Errorf("got %+v, want a refusal by the new ACL of /p/a", out)
	}
	w.ok(del("/p/a"), multi(locked, del("/p/a"), removeAll("/p", 9)))
}

func TestRemoveRecursive_ChecksEveryZnodeAlsoInChunks(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/p"), createACL("/p/a", anyone(wire.PermRead)))
	if _, out := w.tree.EvaluateIncrementally(w.record(removeAll("/p", 9)), func(int) {}); out.Err != wire.NoAuth {
		t.Errorf("got %+v, want NoAuth", out)
	}
}

func TestSubtreeCounts_NeedNoPauseAndNoExistingPath(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/p"))
	for range readsPerWorkUnit {
		w.ok(createMode("/p/", wire.ModePersistentSequential))
	}
	got := []int{w.tree.CountDescendants("/p", nil), w.tree.CountDescendants("/missing", nil), w.tree.CountSubtreeUpTo("/missing", 9)}
	if want := []int{readsPerWorkUnit, 0, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
