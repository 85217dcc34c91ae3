package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"troupe/wire"
)

// subtreeSize is the size of a subtree.
type subtreeSize struct {
	Path   string `json:"path"`
	Bytes  int64  `json:"bytes"`
	Znodes int64  `json:"znodes"`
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
	err = (&lister{invocation: c}).walk(root, func(path string, z listing) error {
		if parent, _ := wire.SplitPath(path); parent == root && path != root {
			subtrees = append(subtrees, &subtreeSize{Path: path})
		}
		switch {
		case z.err == nil:
			total.add(z.dataLength)
			if path != root {
				subtrees[len(subtrees)-1].add(z.dataLength)
			}
		case path != root && errors.Is(z.err, wire.NoNode): // deleted meanwhile
		case path != root && errors.Is(z.err, wire.NoAuth):
			denied++
			c.warn(zkCliError(z.err, path).Error())
		default:
			return zkCliError(z.err, path)
		}
		return nil
	})
	return total, subtrees, denied, err
}

func (u *subtreeSize) add(dataLength int32) {
	u.Bytes += int64(dataLength)
	u.Znodes++
}
