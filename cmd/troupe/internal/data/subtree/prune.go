package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

var errEmptySource = output.WithCode(output.PreconditionFailed,
	errors.New("the source is empty, so --prune would delete the whole subtree. Nothing was written. If you want that, use 'troupe cli deleteall'"))

// isEmpty reports whether the nodes are only a root without data, and directories without files.
func (ns Nodes) isEmpty() bool {
	for n := range ns.all {
		isBareRoot := n.Path == ns.root && len(n.Data) == 0
		if !isBareRoot && !n.IsBareDirectory && !n.IsAboveSubtree && n.Kind != wire.Ephemeral {
			return false
		}
	}
	return true
}

// liveZnode is a znode that the source lacks.
type liveZnode struct {
	path string
	state
}

func (z *liveZnode) key() string    { return z.path }
func (z *liveZnode) dataBytes() int { return int(z.stat.DataLength) }

func (z *liveZnode) encode(e *wire.Encoder) {
	e.Buffer(z.data)
	e.Stat(&z.stat)
}

func (z *liveZnode) decode(path string, d *wire.Decoder) {
	*z = liveZnode{path: path, data: d.Buffer(), stat: d.Stat()}
}

// listChildren adds the names of their children to the states of the wanted znodes at or below the subtree's root.
func (p *Plan) listChildren(ctx context.Context, paths []string, states []state) error {
	var requests []wire.Request
	var of []int
	for i, s := range states {
		mayHaveChildren := s.stat.NumChildren > 0 || p.conn.serverIsKeeper // some releases of Keeper miscount children
		if s.code == wire.OK && mayHaveChildren && IsWithin(paths[i], p.root) {
			requests, of = append(requests, &wire.GetChildren{Path: paths[i]}), append(of, i)
		}
	}
	replies, err := p.conn.read(ctx, requests)
	if err != nil {
		return err
	}
	for j, i := range of {
		if names, ok := replies[j].body.(*wire.NamesReply); ok {
			states[i].children = slices.Sorted(slices.Values(names.Names))
		} else if code := replies[j].code; code != wire.NoNode {
			return unlistedError(paths[i], code)
		}
	}
	return nil
}

func unlistedError(path string, code wire.ErrorCode) error {
	return fmt.Errorf("--prune cannot read %s: %w. Nothing was written", QuotePath(path), withHint(code, &planStep{Node: new(Node)}))
}

// matchChildren notes that a znode is wanted, and prepares the search for those of its children that are not. A parent
// that the source only implies is not pruned: a file with /a/x and /b/y says nothing about /a/z or /c.
func (p *planPass) matchChildren(n *Node, live *state, self, up *parent) error {
	if !p.opts.Prune {
		return nil
	}
	_, name := wire.SplitPath(n.Path)
	p.passUnwanted(up, name)
	self.prunes = (up.prunes || !n.IsAboveSubtree) && !self.blocked
	switch {
	case self.prunes && live.code == wire.NoAuth:
		return unlistedError(n.Path, live.code)
	case self.prunes:
		self.unmatched = live.children
	}
	return nil
}

// passUnwanted advances over a parent's live children up to a wanted one, or for "" to the end.
func (p *planPass) passUnwanted(up *parent, wanted string) {
	for len(up.unmatched) > 0 && (wanted == "" || up.unmatched[0] <= wanted) {
		if path := ChildPath(up.path, up.unmatched[0]); up.unmatched[0] != wanted && !p.conn.isSystemPath(path) {
			p.unwanted.add(&liveZnode{path: path})
		}
		up.unmatched = up.unmatched[1:]
	}
}

// prune plans the deletion of the unwanted znodes and their descendants.
func (p *planPass) prune(ctx context.Context) error {
	if p.unwanted.count == 0 {
		return nil
	}
	found := &table[liveZnode, *liveZnode]{spool: p.spool}
	for level := &p.unwanted; level.count > 0; {
		next := &table[liveZnode, *liveZnode]{spool: p.spool}
		for batch := range batches(level.all) {
			if err := p.readUnwanted(ctx, batch, found, next); err != nil {
				return err
			}
		}
		level = next
	}
	if p.opts.Approved != nil {
		p.earlier = newCursor(p.opts.Approved.decisions)
		defer p.earlier.stop()
	}
	var open []*pruneCandidate // the current znode's unwanted ancestors
	closeUpTo := func(path string) {
		for len(open) > 0 && !IsWithin(path, open[len(open)-1].path) {
			done := open[len(open)-1]
			if open = open[:len(open)-1]; len(open) > 0 {
				p.planUnwanted(done, open[len(open)-1])
			} else {
				p.planUnwanted(done, new(pruneCandidate))
			}
		}
	}
	for z := range found.all {
		closeUpTo(z.path)
		open = append(open, &pruneCandidate{liveZnode: z, approved: p.earlierDecision(z.path)})
	}
	closeUpTo("")
	return nil
}

// readUnwanted adds the znodes of a batch to found, and their children to next.
func (p *Plan) readUnwanted(ctx context.Context, batch []*liveZnode, found, next *table[liveZnode, *liveZnode]) error {
	var requests []wire.Request
	for _, z := range batch {
		if p.opts.Diff { // first, so that a write between the two reads is later detected as a conflict
			requests = append(requests, &wire.GetData{Path: z.path})
		}
		requests = append(requests, &wire.GetChildren{Path: z.path, WithStat: true})
	}
	replies, err := p.conn.read(ctx, requests)
	if err != nil {
		return err
	}
	perZnode := len(requests) / len(batch)
	for i, z := range batch {
		first, last := replies[i*perZnode], replies[(i+1)*perZnode-1]
		listed, ok := last.body.(*wire.NamesStatReply)
		switch {
		case last.code == wire.NoNode || first.code == wire.NoNode:
			continue
		case !ok:
			return unlistedError(z.path, last.code)
		}
		z.stat = listed.Stat
		if data, ok := first.body.(*wire.DataReply); ok {
			z.data, z.stat = data.Data, data.Stat
		}
		found.add(z)
		for _, name := range listed.Names {
			if child := ChildPath(z.path, name); !p.conn.isSystemPath(child) {
				next.add(&liveZnode{path: child})
			}
		}
	}
	return nil
}

// earlierDecision advances to the decision of Options.Approved for a path.
func (p *planPass) earlierDecision(path string) (last Decision) {
	if p.earlier == nil {
		return last
	}
	for d := p.earlier.take(path); d != nil; d = p.earlier.take(path) {
		if string(d.Path) == path {
			last = *d
		}
	}
	return last
}

// pruneCandidate is an unwanted znode, with what has been decided about its descendants.
type pruneCandidate struct {
	*liveZnode
	approved                   Decision
	hasEphemeral, hasKeptChild bool
}

// planUnwanted decides about an unwanted znode after its children.
func (p *Plan) planUnwanted(z, up *pruneCandidate) {
	n, since := &Node{Path: z.path}, p.opts.UnchangedSince
	p.approved = z.approved
	switch {
	case z.stat.EphemeralOwner != 0:
		p.note(n, Skip, "ephemeral")
		p.EphemeralCount++
		up.hasEphemeral = true
	case z.hasEphemeral:
		p.note(n, Skip, "an ephemeral znode is below it")
		p.EphemeralCount++
		up.hasEphemeral = true
	case z.approved.Conflict:
		p.leaveAlone(n, "the plan has a conflict for it, and does not delete it")
	case p.opts.Approved != nil && !z.approved.Delete:
		p.leaveAlone(n, "the source lacks it, and the plan does not delete it")
	case p.opts.Approved != nil && !z.approved.allowsDelete(z.stat), since != 0 && z.stat.Mzxid > since:
		p.leaveAlone(n, "changed after the plan")
	case z.hasKeptChild:
		p.leaveAlone(n, "one of its children stays")
	case since != 0 && z.stat.Aversion != 0:
		p.leaveAlone(n, "its ACL may have been set after the plan")
		p.UnverifiedCount++
	default:
		p.planDelete(z.path, &z.state)
		return
	}
	up.hasKeptChild = true
}
