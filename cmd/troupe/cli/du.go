package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"troupe/wire"
)

// duInFlight is the maximum number of outstanding reads of the du command.
const duInFlight = 32

// usage is the size of a subtree.
type usage struct {
	Path   string `json:"path"`
	Bytes  int64  `json:"bytes"`
	Znodes int64  `json:"znodes"`
}

// duNode is a znode that the du command has yet to read. It points to the subtree total to which its size is added.
type duNode struct {
	path string
	of   *usage

	children []string
	stat     wire.Stat
	err      error
}

// du implements the du command, which prints the sizes of subtrees from the znodes' stats. Like du(1), it reports each
// znode that it lacks permission to read, prints the rest, and then fails.
func du(c *call) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	names, stat, err := c.Children(c.ctx, path, false)
	if err != nil {
		return explain(err, path)
	}
	subtrees, todo := make([]usage, len(names)), make([]duNode, len(names))
	for i, name := range names {
		subtrees[i].Path = child(path, name)
		todo[i] = duNode{path: subtrees[i].Path, of: &subtrees[i]}
	}
	denied, err := c.measure(todo)
	if err != nil {
		return err
	}
	total := usage{path, int64(stat.DataLength), 1}
	slices.SortFunc(subtrees, func(a, b usage) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(b.Znodes, a.Znodes), cmp.Compare(a.Path, b.Path))
	})
	for _, u := range subtrees {
		if total.Bytes, total.Znodes = total.Bytes+u.Bytes, total.Znodes+u.Znodes; !c.flag('s') {
			c.line("%d\t%d\t%s", u.Bytes, u.Znodes, u.Path)
		}
	}
	if !c.flag('s') {
		c.field("subtrees", subtrees)
	}
	c.line("%d\t%d\t%s", total.Bytes, total.Znodes, total.Path)
	c.field("bytes", total.Bytes)
	c.field("znodes", total.Znodes)
	if denied > 0 {
		return explain(wire.NoAuth, fmt.Sprintf("%d subtree(s), which are not counted", denied))
	}
	return nil
}

// measure walks the given znodes and their descendants, and adds their sizes to their subtrees' totals. It returns the
// number of znodes that it lacks permission to read. The walk is depth first, to keep few paths in memory.
func (c *call) measure(todo []duNode) (denied int, err error) {
	for len(todo) > 0 {
		rest := max(0, len(todo)-duInFlight)
		batch := slices.Clone(todo[rest:])
		todo = todo[:rest]
		var all sync.WaitGroup
		for i := range batch {
			n := &batch[i]
			all.Go(func() { n.children, n.stat, n.err = c.Children(c.ctx, n.path, false) })
		}
		all.Wait()
		for _, n := range batch {
			switch {
			case errors.Is(n.err, wire.NoNode): // deleted meanwhile
			case errors.Is(n.err, wire.NoAuth):
				denied++
				c.warn(explain(n.err, n.path).Error())
			case n.err != nil:
				return denied, explain(n.err, n.path)
			default:
				n.of.Bytes, n.of.Znodes = n.of.Bytes+int64(n.stat.DataLength), n.of.Znodes+1
				for _, name := range n.children {
					todo = append(todo, duNode{path: child(n.path, name), of: n.of})
				}
			}
		}
	}
	return denied, nil
}
