//go:build faults

package tree

// Corrupt changes a znode's data on this server only, so that tests can provoke a digest mismatch.
func (t *Tree) Corrupt(path string, data []byte) { t.o.Tree.Corrupt(path, data) }
