package subtree

import (
	"cmp"
	"iter"
	"slices"
)

// Nodes are the znodes that a plan is to write. Those of a large file are not in memory.
type Nodes struct {
	all   iter.Seq[*Node] // depth first; it can be iterated repeatedly
	root  string          // the deepest path that has all nodes, other than those above the subtree, at or below it
	spool *spool
}

// NodesOf sorts nodes, and returns them for a plan.
func NodesOf(nodes []Node) Nodes {
	slices.SortFunc(nodes, func(a, b Node) int { return ComparePaths(a.Path, b.Path) })
	root := ""
	for i := range nodes {
		if !nodes[i].IsAboveSubtree {
			root = commonRoot(root, nodes[i].Path)
		}
	}
	return Nodes{root: cmp.Or(root, "/"), spool: new(spool), all: func(yield func(*Node) bool) {
		for _, n := range nodes {
			if !yield(&n) {
				return
			}
		}
	}}
}

// commonRoot returns the deepest common ancestor of a path and of root, which is "" before the first path.
func commonRoot(root, path string) string {
	for root = cmp.Or(root, path); !IsWithin(path, root); {
		root = parentOf(root)
	}
	return root
}

// Root returns the deepest common ancestor of the nodes, and whether it is one of them.
func (ns Nodes) Root() (path string, isListed bool) {
	for n := range ns.all {
		if !n.IsAboveSubtree {
			return ns.root, n.Path == ns.root
		}
	}
	return ns.root, false
}

// MovedTo returns the nodes with their deepest common ancestor replaced by another path.
func (ns Nodes) MovedTo(root string) Nodes {
	return Nodes{root: root, spool: ns.spool, all: func(yield func(*Node) bool) {
		for n := range ns.all {
			if n.Path = Rebase(n.Path, ns.root, root); !yield(n) {
				return
			}
		}
	}}
}

// withAncestors is an iter.Seq of the nodes and their missing ancestors, which get the ACL of the first node below them.
func (ns Nodes) withAncestors(yield func(*Node) bool) {
	last := "" // in depth-first order, only the ancestors of the previous node can be shared with later nodes
	for n := range ns.all {
		var missing []string
		for up := parentOf(n.Path); up != "" && up != "/" && !IsWithin(last, up); up = parentOf(up) {
			missing = append(missing, up)
		}
		for _, path := range slices.Backward(missing) {
			if !yield(&Node{Path: path, ACL: n.ACL, Line: n.Line, IsAboveSubtree: true}) {
				return
			}
		}
		if last = n.Path; !yield(n) {
			return
		}
	}
}
