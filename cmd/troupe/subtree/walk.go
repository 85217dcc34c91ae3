package subtree

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
)

// readAhead limits the znodes that Walk reads before it visits the next one.
const readAhead = 4 * readBatch

// entry is a znode that Walk has yet to visit.
type entry struct {
	Node
	stat          wire.Stat
	read, deleted bool
	children      []*entry
}

// Walk visits root and its descendants depth first, with children sorted by name. It skips system znodes, and subtrees
// for which the optional skip returns true. It fails if a znode or its ACL cannot be read. The result is not a
// consistent snapshot: it may contain concurrent writes.
func (c *Conn) Walk(ctx context.Context, root string, skip func(path string) bool, visit func(Node, wire.Stat) error) error {
	if c.reserved(root) {
		return fmt.Errorf("%s is reserved for the server and cannot be copied", QuotePath(root))
	}
	for stack := []*entry{{Node: Node{Path: root}}}; len(stack) > 0; {
		e := stack[len(stack)-1]
		if !e.read {
			if err := c.prefetch(ctx, stack, skip); err != nil {
				return err
			}
		}
		stack[len(stack)-1] = nil
		stack = stack[:len(stack)-1]
		if e.deleted && e.Path == root {
			return fmt.Errorf("%s: %w", QuotePath(root), wire.NoNode)
		}
		if e.deleted {
			continue
		}
		if err := visit(e.Node, e.stat); err != nil {
			return err
		}
		slices.Reverse(e.children)
		stack = append(stack, e.children...)
	}
	return nil
}

// prefetch reads the entries at the top of the stack, and then their descendants, level by level.
func (c *Conn) prefetch(ctx context.Context, stack []*entry, skip func(string) bool) error {
	var queue []*entry
	for i := len(stack) - 1; i >= 0 && len(queue) < readBatch && !stack[i].read; i-- {
		queue = append(queue, stack[i])
	}
	for done := 0; done < len(queue); {
		batch := queue[done:min(done+readBatch, len(queue))]
		if err := c.fetch(ctx, batch, skip); err != nil {
			return err
		}
		done += len(batch)
		for _, e := range batch {
			queue = append(queue, e.children[:min(len(e.children), readAhead-len(queue))]...)
		}
	}
	return nil
}

func (c *Conn) fetch(ctx context.Context, batch []*entry, skip func(string) bool) error {
	paths := make([]string, len(batch))
	for i, e := range batch {
		paths[i] = e.Path
	}
	states, err := c.inspect(ctx, paths)
	if err != nil {
		return err
	}
	var requests []wire.Request
	var of []*entry
	for i, e := range batch {
		s := &states[i]
		if e.read, e.deleted = true, s.code == wire.NoNode; e.deleted {
			continue
		}
		if s.code == wire.NoAuth || slices.ContainsFunc(s.acl, masked) {
			return fmt.Errorf("%s: %w: copying a znode needs the READ permission, and also ADMIN if its ACL has password hashes. Authenticate with --auth, for example as the super user", QuotePath(e.Path), wire.NoAuth)
		}
		e.Data, e.ACL, e.stat = s.data, s.acl, s.stat
		e.Version, e.Aversion, e.NextSequence = s.stat.Version, s.stat.Aversion, c.sequence(s.stat)
		if s.stat.EphemeralOwner != 0 {
			e.Kind = wire.Ephemeral
		} else if c.kinds {
			requests, of = append(requests, &wire.GetNodeKind{Path: e.Path}), append(of, e)
		}
		if s.stat.NumChildren > 0 || c.keeper { // some releases of Keeper miscount children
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
			e.Kind, e.TTL = body.Kind, body.TTL
		case *wire.NamesReply:
			slices.Sort(body.Names)
			e.HasSequentialChild = slices.ContainsFunc(body.Names, hasSequenceSuffix)
			for _, name := range body.Names {
				if path := ChildPath(e.Path, name); !c.reserved(path) && (skip == nil || !skip(path)) {
					e.children = append(e.children, &entry{Node: Node{Path: path}})
				}
			}
		default:
			if e.deleted = true; replies[i].code != wire.NoNode {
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
