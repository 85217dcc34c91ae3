package znode

import (
	"slices"
	"strings"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire/schema"
)

// WalkDepthFirst visits a subtree, with children in the order of their names, and skips the descendants of a znode for which
// visit returns false. It follows the lists of children, because looking up each path misses the CPU's caches.
func (t *Tree) WalkDepthFirst(root string, visit func(path string, z schema.Znode, children int) bool) {
	var walk func(n slab.NodeID, path string)
	walk = func(n slab.NodeID, path string) {
		count := t.nodes.NumChildren(n)
		if !visit(path, t.nodes.Value(n), count) || count == 0 {
			return
		}
		children := make([]walkItem, 0, count)
		for c := range t.nodes.ChildNodes(n) {
			children = append(children, walkItem{name: t.nodes.Name(c), node: c})
		}
		slices.SortFunc(children, func(a, b walkItem) int { return strings.Compare(a.name, b.name) })
		for _, c := range children {
			walk(c.node, strings.TrimSuffix(path, "/")+"/"+c.name)
		}
	}
	if n := t.find(root); n != 0 {
		walk(n, root)
	}
}
