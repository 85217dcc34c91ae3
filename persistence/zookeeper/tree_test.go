package zookeeper

import (
	"maps"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// plainTree is the simplest implementation of Tree.
type plainTree struct {
	nodes    map[string]*schema.Znode
	sessions map[wire.SessionID]int32
	owned    map[wire.SessionID]map[string]bool
}

func newPlainTree() *plainTree {
	t := &plainTree{make(map[string]*schema.Znode), make(map[wire.SessionID]int32), make(map[wire.SessionID]map[string]bool)}
	for _, path := range []string{"/", "/zookeeper", "/zookeeper/quota"} {
		t.nodes[path] = &schema.Znode{ACL: &wire.OpenACL}
	}
	return t
}

func (t *plainTree) Lookup(path string) *schema.Znode { return t.nodes[path] }

func (t *plainTree) Insert(path string, z *schema.Znode) bool {
	parent, _ := wire.SplitPath(path)
	if parent != "" && t.nodes[parent] == nil {
		return false
	}
	t.nodes[path] = z
	if id := wire.SessionID(z.OwnerOrTTL); z.Kind == wire.Ephemeral {
		if t.owned[id] == nil {
			t.owned[id] = make(map[string]bool)
		}
		t.owned[id][path] = true
	}
	return true
}

func (t *plainTree) Replace(path string, z *schema.Znode) { t.nodes[path] = z }

func (t *plainTree) RemoveSubtree(path string, gone func(string, *schema.Znode)) {
	for p, z := range t.nodes {
		if p == path || strings.HasPrefix(p, path+"/") {
			gone(p, z)
			delete(t.nodes, p)
			if owned := t.owned[wire.SessionID(z.OwnerOrTTL)]; z.Kind == wire.Ephemeral {
				delete(owned, p)
				if len(owned) == 0 {
					delete(t.owned, wire.SessionID(z.OwnerOrTTL))
				}
			}
		}
	}
}

func (t *plainTree) OpenSession(id wire.SessionID, timeout int32) { t.sessions[id] = timeout }
func (t *plainTree) CloseSession(id wire.SessionID)               { delete(t.sessions, id) }

func (t *plainTree) Ephemerals(id wire.SessionID) []string {
	return slices.Sorted(maps.Keys(t.owned[id]))
}

func (t *plainTree) MissingEphemeralOwners() (missing []wire.SessionID) {
	for id := range t.owned {
		if _, there := t.sessions[id]; !there {
			missing = append(missing, id)
		}
	}
	slices.Sort(missing)
	return missing
}
