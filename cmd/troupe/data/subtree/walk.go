package subtree

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/treewalk"
)

// visitedZnode is what Walk has read of a znode.
type visitedZnode struct {
	Node
	stat    wire.Stat
	deleted bool
}

// Walk visits root and its descendants depth first, with children sorted by name. It skips system znodes, and subtrees
// for which the optional skip returns true. It fails if a znode or its ACL cannot be read. The result is not a
// consistent snapshot: it may contain concurrent writes.
func (c *Conn) Walk(ctx context.Context, root string, skip func(path string) bool, visit func(Node, wire.Stat) error) error {
	if c.isSystemPath(root) {
		return fmt.Errorf("%s is reserved for the server and cannot be copied", QuotePath(root))
	}
	read := func(batch []*treewalk.Entry[visitedZnode]) error { return c.fetch(ctx, batch, skip) }
	return treewalk.Walk(&treewalk.Entry[visitedZnode]{Path: root}, readBatch, read, func(e *treewalk.Entry[visitedZnode]) error {
		switch {
		case !e.Value.deleted:
			return visit(e.Value.Node, e.Value.stat)
		case e.Path == root:
			return fmt.Errorf("%s: %w", QuotePath(root), wire.NoNode)
		}
		return nil
	})
}

func (c *Conn) fetch(ctx context.Context, batch []*treewalk.Entry[visitedZnode], skip func(string) bool) error {
	paths := make([]string, len(batch))
	for i, e := range batch {
		paths[i] = e.Path
	}
	states, err := c.readZnodes(ctx, paths)
	if err != nil {
		return err
	}
	var requests []wire.Request
	var of []*treewalk.Entry[visitedZnode]
	for i, e := range batch {
		s, n := &states[i], &e.Value
		n.Path, n.deleted = e.Path, s.code == wire.NoNode
		if n.deleted {
			continue
		}
		if s.code == wire.NoAuth || slices.ContainsFunc(s.acl, isPasswordMasked) {
			return fmt.Errorf("%s: %w: copying a znode needs the READ permission, and also ADMIN if its ACL has password hashes. "+
				"Authenticate with --auth, for example as the super user", QuotePath(e.Path), wire.NoAuth)
		}
		n.Data, n.ACL, n.stat = s.data, s.acl, s.stat
		n.Version, n.Aversion, n.NextSequence = s.stat.Version, s.stat.Aversion, c.nextSequence(s.stat)
		if s.stat.EphemeralOwner != 0 {
			n.Kind = wire.Ephemeral
		} else if c.serverIsTroupe {
			requests, of = append(requests, &wire.GetNodeKind{Path: e.Path}), append(of, e)
		}
		if s.stat.NumChildren > 0 || c.serverIsKeeper { // some releases of Keeper miscount children
			requests, of = append(requests, &wire.GetChildren{Path: e.Path}), append(of, e)
		}
	}
	replies, err := c.read(ctx, requests)
	if err != nil {
		return err
	}
	for i, e := range of {
		switch body := replies[i].body.(type) {
		case *wire.NodeKindReply:
			e.Value.Kind, e.Value.TTL = body.Kind, body.TTL
		case *wire.NamesReply:
			slices.Sort(body.Names)
			e.Value.HasSequentialChild = slices.ContainsFunc(body.Names, hasSequenceSuffix)
			for _, name := range body.Names {
				if path := ChildPath(e.Path, name); !c.isSystemPath(path) && (skip == nil || !skip(path)) {
					e.AddChild(name)
				}
			}
		default:
			e.Value.deleted = true
			if replies[i].code != wire.NoNode {
				return fmt.Errorf("read %s: %w", QuotePath(e.Path), replies[i].code)
			}
		}
	}
	return nil
}

// hasSequenceSuffix reports whether a name ends with ten digits, as that of a sequential znode does.
func hasSequenceSuffix(name string) bool {
	return len(name)-len(strings.TrimRight(name, "0123456789")) >= 10
}
