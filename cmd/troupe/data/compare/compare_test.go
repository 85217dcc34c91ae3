package compare

import (
	"fmt"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func tree(nodes map[string]wire.Stat) *Tree {
	t := &Tree{Nodes: make(map[string]Node)}
	for path, stat := range nodes {
		t.add(path, []byte("data"), wire.OpenACL, stat)
	}
	return t
}

func TestTrees_DiffListsDifferingZnodeFields(t *testing.T) {
	a := tree(map[string]wire.Stat{"/": {}, "/a": {Version: 1, Czxid: 5}, "/b": {}, "/zookeeper/config": {Mtime: 1}})
	if found := DiffTrees(a, tree(map[string]wire.Stat{"/": {}, "/a": {Version: 1, Czxid: 5}, "/b": {}, "/zookeeper/config": {Mtime: 2}}), 0); found != nil {
		t.Errorf("equal trees differ: %v", found)
	}
	b := tree(map[string]wire.Stat{"/": {}, "/a": {Version: 2, Czxid: 6}, "/c": {}})
	want := "[{/a czxid 0x5 0x6} {/a version 1 2} {/b znode there missing} {/c znode missing there}]"
	if found := fmt.Sprint(DiffTrees(a, b, 0)); found != want {
		t.Errorf("%s, not %s", found, want)
	}
	if found := DiffTrees(a, b, 1); len(found) != 1 {
		t.Errorf("differences = %v, want one", found)
	}
	b = tree(map[string]wire.Stat{"/": {}, "/a": {Version: 1, Czxid: 5}})
	b.add("/b", []byte("other"), wire.ReadACL, wire.Stat{})
	if found := DiffTrees(a, b, 0); len(found) != 2 || found[0].Field != "data" || found[1].Field != "acl" {
		t.Errorf("differences = %v, want data and acl", found)
	}
}

// A data directory may hold a stored copy of Keeper's virtual znodes. Servers hide it from clients, so compare does,
// too.
func TestHideVirtual_ComparisonIgnoresClickHouseKeeperSystemZnodes(t *testing.T) {
	keeper := schema.Znode{ChildrenCreated: 3}
	stored := tree(map[string]wire.Stat{"/keeper": keeper.Stat(3), "/keeper/configs": {}, "/keeper/feature_flags": {},
		"/keeper/config": {}, "/keeper/config/below": {}})
	stored.hideVirtual()
	if found := DiffTrees(stored, tree(map[string]wire.Stat{"/keeper": keeper.Stat(1), "/keeper/configs": {}}), 0); found != nil {
		t.Errorf("differences = %v, want none", found)
	}
}
