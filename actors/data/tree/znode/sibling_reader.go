package znode

import (
	"strings"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire/schema"
)

// SiblingReader reads many znodes, and looks up a parent only once for consecutive siblings. Only the parents go through
// the path cache, so a long list of paths does not evict the hot ones. The tree must not change while it is in use.
type SiblingReader struct {
	tree       *Tree
	parentPath string
	parent     slab.NodeID // 0 if parentPath does not exist
}

// SiblingReader returns a reader for the tree as it is now.
func (t *Tree) SiblingReader() SiblingReader { return SiblingReader{tree: t} }

// Read is like Tree.Read, and reports whether the znode exists.
func (r *SiblingReader) Read(path string, z *schema.Znode) bool {
	slash := strings.LastIndexByte(path, '/')
	if slash <= 1 || r.tree.preImage != nil { // the root, its children, some malformed paths, or a record in progress
		_, exists := r.tree.Read(path, z)
		return exists
	}
	if parentPath := path[:slash]; parentPath != r.parentPath {
		r.parentPath, r.parent = parentPath, r.tree.find(parentPath)
	}
	if r.parent == 0 {
		return false
	}
	n := r.tree.nodes.Child(r.parent, path[slash+1:])
	if n != 0 {
		*z = r.tree.nodes.Value(n)
	}
	return n != 0
}
