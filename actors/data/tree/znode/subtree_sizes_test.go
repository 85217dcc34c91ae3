package znode

import (
	"fmt"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestSubtreeSizes_PagesAddUpToWholeTree: the results of all calls add up to the whole tree, and none has more nodes
// than asked for.
func TestSubtreeSizes_PagesAddUpToWholeTree(t *testing.T) {
	l := NewLoader()
	for i := range 3 {
		l.AddNode(fmt.Sprintf("/d%d", i), &schema.Znode{ACL: &wire.OpenACL})
		for j := range 100 {
			l.AddNode(fmt.Sprintf("/d%d/n%02d", i, j), &schema.Znode{ACL: &wire.OpenACL, Data: make([]byte, 10*i)})
		}
	}
	tree := l.Tree(1, 1)
	sum, pieces := map[string]SubtreeSize{}, 0
	for from := uint32(0); pieces == 0 || from != 0; pieces++ {
		var by Sizes
		by, from = tree.SubtreeSizes(from, 50)
		n := 0
		for path, s := range by.ByBranch {
			sum[path] = SubtreeSize{sum[path].Nodes + s.Nodes, sum[path].Bytes + s.Bytes}
			n += s.Nodes
		}
		if n > 50 {
			t.Errorf("one call returned %d nodes, want at most 50", n)
		}
	}
	want := map[string]SubtreeSize{"/": {1, 0}, "/zookeeper": {3, 0}, "/d0": {101, 0}, "/d1": {101, 1000}, "/d2": {101, 2000}}
	if fmt.Sprint(sum) != fmt.Sprint(want) || pieces != (tree.Counts().Nodes+49)/50 {
		t.Errorf("%v after %d calls, want %v", sum, pieces, want)
	}
}
