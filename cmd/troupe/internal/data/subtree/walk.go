package subtree

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/treewalk"
)

// visitedZnode is what Walk has read of a znode.
type visitedZnode struct {
	Node
	stat     wire.Stat
	deleted  bool
	deferred bool // its data and children are not read yet
}

// cost estimates the memory that a znode's data and the entries of its children take.
func (n *visitedZnode) cost() int { return int(n.stat.DataLength) + 100*int(n.stat.NumChildren) }

// hasMetadataOf reports whether the ACL and the kind that have been read still hold at a later Stat.
func (n *visitedZnode) hasMetadataOf(later wire.Stat) bool {
	return n.stat.Czxid == later.Czxid && n.stat.Aversion == later.Aversion
}

// maxEagerCost is the largest cost of a znode that is read ahead. Larger ones wait until a visit needs the first of them.
const maxEagerCost = 16 << 10

type walker struct {
	*Conn
	skip         func(parent, name string) bool
	allowsMasked bool // the ACLs are not copied, so they need not have their password hashes
	deferred     []*treewalk.Entry[*visitedZnode]
}

// Walk visits root and its descendants depth first, with children sorted by name. It skips system znodes, and subtrees
// for which the optional skip returns true. It fails if a znode or its ACL cannot be read. The result is not a
// consistent snapshot: it may contain concurrent writes.
func (c *Conn) Walk(ctx context.Context, root string, skip func(path string) bool, visit func(Node, wire.Stat) error) error {
	w := &walker{Conn: c, skip: func(parent, name string) bool { return skip != nil && skip(ChildPath(parent, name)) }}
	return w.walk(ctx, root, visit)
}

func (w *walker) walk(ctx context.Context, root string, visit func(Node, wire.Stat) error) error {
	if w.isSystemPath(root) {
		return fmt.Errorf("%s is reserved for the server and cannot be copied", QuotePath(root))
	}
	if err := w.checkGrant(ctx, root, grants.Read); err != nil {
		return err
	}
	read := func(batch []*treewalk.Entry[*visitedZnode]) error { return w.readAhead(ctx, batch) }
	return treewalk.Walk(&treewalk.Entry[*visitedZnode]{Path: root}, readBatch, read, func(e *treewalk.Entry[*visitedZnode]) error {
		if e.Value.deferred {
			if err := w.readDeferred(ctx); err != nil {
				return err
			}
		}
		switch {
		case !e.Value.deleted:
			return visit(e.Value.Node, e.Value.stat)
		case e.Path == root:
			return fmt.Errorf("%s: %w", QuotePath(root), wire.NoNode)
		}
		return nil
	})
}

// readAhead reads the metadata of znodes, and then the content of those that are small.
func (w *walker) readAhead(ctx context.Context, batch []*treewalk.Entry[*visitedZnode]) error {
	for _, e := range batch {
		e.Value = &visitedZnode{Path: e.Path}
	}
	if err := w.readMetadata(ctx, batch); err != nil {
		return err
	}
	var small []*treewalk.Entry[*visitedZnode]
	for _, e := range batch {
		e.Value.deferred = e.Value.cost() > maxEagerCost
		if e.Value.deferred {
			w.deferred = append(w.deferred, e)
		} else {
			small = append(small, e)
		}
	}
	return w.readContent(ctx, small)
}

// readMetadata reads the ACLs and kinds of znodes.
func (w *walker) readMetadata(ctx context.Context, batch []*treewalk.Entry[*visitedZnode]) error {
	if w.serverIsKeeper { // see readContent
		return nil
	}
	var requests []wire.Request
	var of []*treewalk.Entry[*visitedZnode]
	for _, e := range batch {
		requests, of = append(requests, &wire.GetACL{Path: e.Path}), append(of, e)
		if w.serverIsTroupe {
			requests, of = append(requests, &wire.GetNodeKind{Path: e.Path}), append(of, e)
		}
	}
	replies, err := w.read(ctx, requests)
	for i := 0; err == nil && i < len(of); i++ {
		err = w.take(of[i], replies[i])
	}
	return err
}

// readDeferred reads the content of the next large znodes, at least of one.
func (w *walker) readDeferred(ctx context.Context) error {
	slices.SortFunc(w.deferred, func(a, b *treewalk.Entry[*visitedZnode]) int { return ComparePaths(a.Path, b.Path) })
	n := 0
	for cost := 0; n < len(w.deferred) && cost < 4*batchBytes; n++ {
		w.deferred[n].Value.deferred = false
		cost += w.deferred[n].Value.cost()
	}
	err := w.readContent(ctx, w.deferred[:n])
	w.deferred = slices.Delete(w.deferred, 0, n)
	return err
}

// readContent reads the data and the children of znodes. It reads outdated metadata again, or a secret could be copied with
// the open ACL that its znode had before.
func (w *walker) readContent(ctx context.Context, batch []*treewalk.Entry[*visitedZnode]) error {
	var requests []wire.Request
	var of []*treewalk.Entry[*visitedZnode]
	for _, e := range batch {
		if e.Value.deleted {
			continue
		}
		requests, of = append(requests, &wire.GetData{Path: e.Path}), append(of, e)
		if w.serverIsKeeper { // a migration compares Stats to find changes, so the Stat must be read before the ACL
			requests, of = append(requests, &wire.GetACL{Path: e.Path}), append(of, e)
		}
		if e.Value.stat.NumChildren > 0 || w.serverIsKeeper { // some releases of Keeper miscount children
			requests, of = append(requests, &wire.GetChildren{Path: e.Path}), append(of, e)
		}
	}
	replies, err := w.read(ctx, requests)
	var outdated []*treewalk.Entry[*visitedZnode]
	for i := 0; err == nil && i < len(of); i++ {
		if data, ok := replies[i].body.(*wire.DataReply); ok && !of[i].Value.hasMetadataOf(data.Stat) {
			outdated = append(outdated, of[i])
		}
		if acl, ok := keeperACL(replies[i]); ok && requests[i].Op() == wire.OpGetACL {
			replies[i] = reply{body: &wire.ACLReply{ACL: acl.ACL, Stat: of[i].Value.stat}}
		}
		err = w.take(of[i], replies[i])
	}
	if err != nil || len(outdated) == 0 {
		return err
	}
	return w.readMetadata(ctx, outdated)
}

// take adds what a reply says to its znode.
func (w *walker) take(e *treewalk.Entry[*visitedZnode], r reply) error {
	n := e.Value
	switch body := r.body.(type) {
	case *wire.ACLReply:
		n.ACL, n.stat = body.ACL, body.Stat
		if !w.allowsMasked && slices.ContainsFunc(n.ACL, isPasswordMasked) {
			r.code = wire.NoAuth
		}
	case *wire.NodeKindReply:
		n.Kind, n.TTL = body.Kind, body.TTL
	case *wire.DataReply:
		n.Data, n.stat = body.Data, body.Stat
		n.Version, n.Aversion, n.NextSequence = n.stat.Version, n.stat.Aversion, w.nextSequence(n.stat)
		if n.stat.EphemeralOwner != 0 {
			n.Kind, n.TTL = wire.Ephemeral, 0
		}
	case *wire.NamesReply:
		slices.Sort(body.Names)
		n.HasSequentialChild = slices.ContainsFunc(body.Names, hasSequenceSuffix)
		for _, name := range body.Names {
			if !n.deleted && !w.isSystemPath(ChildPath(e.Path, name)) && !w.skip(e.Path, name) {
				e.AddChild(name)
			}
		}
	}
	switch r.code {
	case wire.OK:
	case wire.NoNode:
		n.deleted = true
	case wire.NoAuth:
		return fmt.Errorf("%s: %w: copying a znode needs the READ permission, and also ADMIN if its ACL has password hashes. "+
			"Authenticate with --auth, for example as the super user", QuotePath(e.Path), wire.NoAuth)
	default:
		return fmt.Errorf("read %s: %w", QuotePath(e.Path), r.code)
	}
	return nil
}

// hasSequenceSuffix reports whether a name ends with ten digits, as that of a sequential znode does.
func hasSequenceSuffix(name string) bool {
	isOther := func(c rune) bool { return c < '0' || c > '9' }
	return len(name) >= sequenceDigits && !strings.ContainsFunc(name[len(name)-sequenceDigits:], isOther)
}
