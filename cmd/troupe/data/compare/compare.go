package compare

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// Node is a znode as clients see it.
type Node struct {
	DataHash [sha256.Size]byte // SHA-256 of the znode's data
	ACL      string
	Stat     wire.Stat
}

// Tree holds all znodes of a server, by path.
type Tree struct {
	Name  string
	Nodes map[string]Node
	// ChangedDuringRead means that clients wrote while the tree was read, so it mixes several states.
	ChangedDuringRead bool
}

// ignoredPaths are znodes that differ from server to server.
var ignoredPaths = map[string]bool{"/zookeeper": true, "/zookeeper/config": true}

func (t *Tree) add(path string, data []byte, acl []wire.ACL, stat wire.Stat) {
	if !ignoredPaths[path] {
		t.Nodes[path] = Node{sha256.Sum256(data), fmt.Sprint(acl), stat}
	}
}

// hideVirtual removes znodes stored at or below ClickHouse Keeper's virtual paths, such as /keeper/api_version. A data
// directory and Apache ZooKeeper show them, but Troupe hides them from clients, even in the parent's Stat.
func (t *Tree) hideVirtual() {
	for _, path := range znode.KeeperVirtualPaths {
		if _, stored := t.Nodes[path]; !stored {
			continue
		}
		maps.DeleteFunc(t.Nodes, func(p string, _ Node) bool { return p == path || strings.HasPrefix(p, path+"/") })
		above, _ := wire.SplitPath(path)
		parent := t.Nodes[above]
		parent.Stat.NumChildren--
		parent.Stat.Cversion++ // as if the child had been deleted
		t.Nodes[above] = parent
	}
}

// Difference is a difference between two trees.
type Difference struct {
	Path     string `json:"path"`
	Field    string `json:"field"` // the field that differs; "znode" if one of the trees lacks the znode
	ValueInA string `json:"a"`
	ValueInB string `json:"b"`
}

// DiffTrees lists the differences between two trees in path order, up to limit; 0 means no limit.
func DiffTrees(a, b *Tree, limit int) (found []Difference) {
	paths := make(map[string]struct{}, len(a.Nodes))
	for _, t := range []*Tree{a, b} {
		for path := range t.Nodes {
			paths[path] = struct{}{}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		one, inA := a.Nodes[path]
		two, inB := b.Nodes[path]
		switch {
		case !inA || !inB:
			found = append(found, Difference{path, "znode", describePresence(inA), describePresence(inB)})
		case one != two:
			found = append(found, differingFields(path, &one, &two)...)
		}
		if limit > 0 && len(found) >= limit {
			return found[:limit]
		}
	}
	return found
}

func describePresence(there bool) string {
	if there {
		return "there"
	}
	return "missing"
}

// differingFields lists the fields in which two znodes differ.
func differingFields(path string, a, b *Node) (found []Difference) {
	note := func(field string, a, b any) {
		if a != b {
			found = append(found, Difference{path, field, fmt.Sprint(a), fmt.Sprint(b)})
		}
	}
	s, o := &a.Stat, &b.Stat
	note("data", fmt.Sprintf("%d bytes, SHA-256 %x", s.DataLength, a.DataHash[:8]), fmt.Sprintf("%d bytes, SHA-256 %x", o.DataLength, b.DataHash[:8]))
	note("acl", a.ACL, b.ACL)
	note("czxid", s.Czxid, o.Czxid)
	note("mzxid", s.Mzxid, o.Mzxid)
	note("pzxid", s.Pzxid, o.Pzxid)
	note("ctime", s.Ctime, o.Ctime)
	note("mtime", s.Mtime, o.Mtime)
	note("version", s.Version, o.Version)
	note("cversion", s.Cversion, o.Cversion)
	note("aversion", s.Aversion, o.Aversion)
	note("ephemeralOwner", s.EphemeralOwner, o.EphemeralOwner)
	note("numChildren", s.NumChildren, o.NumChildren)
	return found
}
