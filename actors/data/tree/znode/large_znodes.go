package znode

import (
	"cmp"
	"slices"

	"troupe/actors/internal/data/tree/slab"
)

// Percentages of jute.maxbuffer from which a znode is listed, and from which the server warns of it.
const (
	ListedPercent = 50
	WarnPercent   = 80
)

// LargeZnode is a znode whose value or child list is approaching jute.maxbuffer, beyond which Java clients cannot read
// it. The JSON names are part of the admin API.
type LargeZnode struct {
	Path       string `json:"path"`
	Part       string `json:"part"` // "value" or "children", whichever makes the larger reply
	Children   int    `json:"children"`
	ReplyBytes int    `json:"reply_bytes"`
	Percent    int    `json:"maxbuffer_percent"`
}

// TrackLargeZnodes begins to track the znodes that approach maxBuffer, which is jute.maxbuffer. That is a setting of
// this server, and has no effect on the replicated state.
func (t *Tree) TrackLargeZnodes(maxBuffer int) {
	t.maxBuffer = maxBuffer
	atLeast := func(percent int) int { return (maxBuffer*percent + 99) / 100 }
	t.nodes.TrackLargeNodes(atLeast(ListedPercent), atLeast(WarnPercent), maxBuffer+1)
}

// LargeZnodes returns up to limit of the znodes from ListedPercent on, largest first, and the number of all that have
// reached WarnPercent.
func (t *Tree) LargeZnodes(limit int) (largest []LargeZnode, warnings int) {
	type sized struct {
		n     slab.NodeID
		bytes int
	}
	var all []sized
	for n := range t.nodes.LargeNodes() {
		value, children := t.nodes.ReplyBytes(n)
		all = append(all, sized{n, max(value, children)})
		if max(value, children)*100 >= t.maxBuffer*WarnPercent {
			warnings++
		}
	}
	slices.SortFunc(all, func(a, b sized) int { return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.n, b.n)) })
	for _, s := range all[:min(limit, len(all))] {
		largest = append(largest, t.describeLarge(s.n))
	}
	return largest, warnings
}

// TakeGrownZnodes returns the znodes that have reached WarnPercent or exceeded jute.maxbuffer since its last call, and are
// still that large.
func (t *Tree) TakeGrownZnodes() (grown []LargeZnode) {
	for _, path := range t.nodes.TakeRisen() {
		if n := t.find(path); n != 0 {
			if z := t.describeLarge(n); z.Percent >= WarnPercent {
				grown = append(grown, z)
			}
		}
	}
	return grown
}

func (t *Tree) describeLarge(n slab.NodeID) LargeZnode {
	value, children := t.nodes.ReplyBytes(n)
	z := LargeZnode{Path: t.nodes.Path(n), Part: "value", Children: t.nodes.NumChildren(n), ReplyBytes: max(value, children)}
	if children > value {
		z.Part = "children"
	}
	z.Percent = z.ReplyBytes * 100 / t.maxBuffer
	return z
}
