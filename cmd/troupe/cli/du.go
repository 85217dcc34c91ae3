package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"troupe/wire"
	"troupe/wire/treewalk"
)

// duInFlight is the maximum number of outstanding reads of the du command.
const duInFlight = 32

// subtreeSize is the size of a subtree.
type subtreeSize struct {
	Path   string `json:"path"`
	Bytes  int64  `json:"bytes"`
	Znodes int64  `json:"znodes"`
}

// duZnode is what the du command has read of a znode.
type duZnode struct {
	subtree *subtreeSize // the total to which its size is added; nil for the root
	stat    wire.Stat
	err     error
}

// du implements the du command, which prints the sizes of subtrees from the znodes' stats. Like du(1), it reports each
// znode that it lacks permission to read, prints the rest, and then fails.
func du(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	total, subtrees, denied, err := c.addSubtreeSizes(path)
	if err != nil {
		return err
	}
	slices.SortFunc(subtrees, func(a, b *subtreeSize) int {
		if c.hasFlag('n') && a.Znodes != b.Znodes {
			return cmp.Compare(b.Znodes, a.Znodes)
		}
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(b.Znodes, a.Znodes), cmp.Compare(a.Path, b.Path))
	})
	if !c.hasFlag('s') {
		for _, u := range subtrees {
			c.line("%d\t%d\t%s", u.Bytes, u.Znodes, u.Path)
		}
		c.setField("subtrees", subtrees)
	}
	c.line("%d\t%d\t%s", total.Bytes, total.Znodes, total.Path)
	c.setField("bytes", total.Bytes)
	c.setField("znodes", total.Znodes)
	if denied > 0 {
		return zkCliError(wire.NoAuth, fmt.Sprintf("%d subtree(s), which are not counted", denied))
	}
	return nil
}

// addSubtreeSizes returns the size of the subtree at root, and those of its children's subtrees. It also counts the znodes that
// it lacks permission to read.
func (c *invocation) addSubtreeSizes(root string) (total subtreeSize, subtrees []*subtreeSize, denied int, err error) {
	total, subtrees = subtreeSize{Path: root}, []*subtreeSize{}
	err = treewalk.Walk(&treewalk.Entry[duZnode]{Path: root}, duInFlight, c.readSizes, func(e *treewalk.Entry[duZnode]) error {
		z := e.Value
		if z.subtree != nil && z.subtree.Path == e.Path {
			subtrees = append(subtrees, z.subtree)
		}
		switch {
		case z.err == nil:
			total.add(z.stat)
			if z.subtree != nil {
				z.subtree.add(z.stat)
			}
		case e.Path != root && errors.Is(z.err, wire.NoNode): // deleted meanwhile
		case e.Path != root && errors.Is(z.err, wire.NoAuth):
			denied++
			c.warn(zkCliError(z.err, e.Path).Error())
		default:
			return zkCliError(z.err, e.Path)
		}
		return nil
	})
	return total, subtrees, denied, err
}

func (u *subtreeSize) add(znode wire.Stat) {
	u.Bytes += int64(znode.DataLength)
	u.Znodes++
}

func (c *invocation) readSizes(batch []*treewalk.Entry[duZnode]) error {
	var reads sync.WaitGroup
	for _, e := range batch {
		reads.Go(func() {
			var names []string
			names, e.Value.stat, e.Value.err = c.Children(c.ctx, e.Path, false)
			for _, name := range names {
				child := e.AddChild(name)
				child.Value.subtree = e.Value.subtree
				if child.Value.subtree == nil {
					child.Value.subtree = &subtreeSize{Path: child.Path}
				}
			}
		})
	}
	reads.Wait()
	return nil
}
