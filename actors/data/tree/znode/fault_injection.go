//go:build faults

package znode

// Corrupt changes a node's data without a record, so that a server's tree differs from the others'. It returns
// false if the node does not exist.
func (t *Tree) Corrupt(path string, data []byte) bool {
	n := t.find(path)
	if n == 0 {
		return false
	}
	z := t.nodes.Value(n)
	z.Data = data
	t.applyChange(&Change{Kind: ChangeMetadata, Path: path, Node: &z}, nil)
	return true
}
