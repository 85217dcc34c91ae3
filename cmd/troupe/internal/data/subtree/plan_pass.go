package subtree

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"troupe/wire"
)

// planPass plans the nodes, depth first. Besides the plan's tables it keeps only the ancestors of the current node.
type planPass struct {
	*Plan
	ancestors []*parent // the first is "/"
	counters  *cursor[sequenceCounter, *sequenceCounter]
	earlier   *cursor[Decision, *Decision] // nil without Options.Approved
	inherited map[string][]wire.ACL        // the ACLs of new znodes, by that of their parent
	unwanted  table[liveZnode, *liveZnode] // the children of wanted znodes that the source lacks, for Options.Prune
}

// initTables prepares an empty plan for the nodes.
func (p *Plan) initTables(nodes Nodes) {
	p.spool, p.root, p.counts = nodes.spool, nodes.root, make(map[Action]int)
	p.changes.spool, p.checks.spool = p.spool, p.spool
	for _, steps := range p.stepTables() {
		steps.spool = p.spool
	}
}

// compareAll plans the writes for all nodes.
func (p *Plan) compareAll(ctx context.Context, nodes Nodes) error {
	p.initTables(nodes)
	if p.opts.Prune && nodes.isEmpty() {
		return cmp.Or(p.spool.err, errEmptySource)
	}
	counters := &table[sequenceCounter, *sequenceCounter]{spool: p.spool}
	total, err := p.checkPaths(nodes, counters)
	if err != nil {
		return err
	}
	if _, err := p.conn.read(ctx, []wire.Request{&wire.Sync{Path: "/"}}); err != nil {
		return err
	}
	p.Zxid = p.conn.LastZxid()
	pass := &planPass{Plan: p, counters: newCursor(counters.all), inherited: make(map[string][]wire.ACL)}
	pass.unwanted.spool = p.spool
	defer pass.counters.stop()
	if earlier := p.opts.Approved; earlier != nil {
		if p.Zxid < earlier.Zxid {
			return fmt.Errorf("the plan was made at zxid %v, but the ensemble is only at %v, so the plan is for another ensemble. Nothing was written",
				earlier.Zxid, p.Zxid)
		}
		pass.earlier = newCursor(earlier.decisions)
		defer pass.earlier.stop()
	}
	p.opts.Progress.Start("Comparing", total, "znodes")
	defer p.opts.Progress.Stop()
	return pass.run(ctx, nodes)
}

// checkPaths refuses the paths that the server cannot write. It also collects the counters that the names imply, and
// counts the znodes to compare.
func (p *Plan) checkPaths(nodes Nodes, counters *table[sequenceCounter, *sequenceCounter]) (total int64, err error) {
	last := ""
	for n := range nodes.withAncestors {
		switch {
		case !p.conn.validPath(n.Path):
			return 0, fmt.Errorf("%q is not a valid path for a znode", n.Path)
		case p.conn.isSystemPath(n.Path):
			return 0, fmt.Errorf("%s is reserved for the server and cannot be written", QuotePath(n.Path))
		case n.Path == last:
			return 0, fmt.Errorf("the znode %s is listed twice", QuotePath(n.Path))
		}
		if c, ok := impliedCounter(n); ok {
			counters.add(&c)
		}
		last, total = n.Path, total+1
	}
	return total, nil
}

func (p *planPass) run(ctx context.Context, nodes Nodes) error {
	root, err := p.conn.readZnodes(ctx, []string{"/"})
	if err != nil {
		return err
	}
	p.ancestors = []*parent{parentAt(&root[0])}
	p.ancestors[0].path = "/"
	if err := p.compareChildren(ctx, "/", &root[0], p.ancestors[0]); err != nil {
		return err
	}
	for batch := range batches(nodes.withAncestors) {
		if err := p.compareBatch(ctx, batch); err != nil {
			return err
		}
		p.opts.Progress.Add(len(batch))
	}
	for len(p.ancestors) > 0 {
		if err := p.leaveSubtree(); err != nil {
			return err
		}
	}
	p.seekApproved("")
	if err := p.prune(ctx); err != nil {
		return err
	}
	return p.noteLostDeletes(ctx)
}

func (p *planPass) compareBatch(ctx context.Context, batch []*Node) error {
	var paths []string
	var needsACL []bool
	missing := slices.IndexFunc(p.ancestors, func(up *parent) bool { return up.missing })
	for _, n := range batch {
		if missing < 0 || !IsWithin(n.Path, p.ancestors[missing].path) {
			paths = append(paths, n.Path)
			needsACL = append(needsACL, !n.isFile) // a file has no ACL to compare, and no children to pass one to
		}
	}
	states, err := p.conn.readZnodesWithSomeACLs(ctx, paths, needsACL)
	if err == nil && p.opts.Prune {
		err = p.listChildren(ctx, paths, states)
	}
	if err != nil {
		return err
	}
	for _, n := range batch {
		live := &state{code: wire.NoNode}
		if len(paths) > 0 && paths[0] == n.Path {
			live, paths, states = &states[0], paths[1:], states[1:]
		}
		if err := p.compareNode(ctx, n, live); err != nil {
			return err
		}
	}
	return nil
}

func (p *planPass) compareNode(ctx context.Context, n *Node, live *state) error {
	if live.missingGrant != nil && !n.IsAboveSubtree {
		return live.missingGrant
	}
	up := &parent{}
	if n.Path == "/" { // it is the first node
		p.ancestors = nil
	}
	for len(p.ancestors) > 0 {
		if up = p.ancestors[len(p.ancestors)-1]; IsWithin(n.Path, up.path) {
			break
		}
		if err := p.leaveSubtree(); err != nil {
			return err
		}
	}
	p.inferCounter(n)
	p.HasCounters = p.HasCounters || max(n.NextSequence, n.Version, n.Aversion) > 0
	p.seekApproved(n.Path)
	plan := p.add
	if n.Reversal != nil {
		plan = p.planUndo
	} else if err := p.inheritACL(ctx, n, live, up); err != nil {
		return err
	}
	self := plan(n, live, up)
	if err := p.matchChildren(n, live, self, up); err != nil {
		return err
	}
	self.path, self.wantedSequence = n.Path, n.NextSequence
	p.ancestors = append(p.ancestors, self)
	return p.compareChildren(ctx, n.Path, live, self)
}

// leaveSubtree completes the plan of the deepest ancestor, whose children have all been planned.
func (p *planPass) leaveSubtree() error {
	done := p.ancestors[len(p.ancestors)-1]
	p.ancestors = p.ancestors[:len(p.ancestors)-1]
	p.passUnwanted(done, "")
	if done.created != nil { // the root is never among these
		p.planCreated(done.created, p.ancestors[len(p.ancestors)-1])
	}
	if done.step != nil {
		p.writes.add(done.step)
		p.needsStaging = p.needsStaging || done.step.staged()
	}
	return p.checkSequenceCounter(done)
}

// seekApproved advances to the earlier plan's decision for a path, or for "" to the end. The writes that it passes are
// for znodes that are no longer wanted, and so are conflicts.
func (p *planPass) seekApproved(path string) {
	p.approved = Decision{}
	if p.earlier == nil {
		return
	}
	for d := p.earlier.take(path); d != nil; d = p.earlier.take(path) {
		switch {
		case string(d.Path) == path:
			p.approved = *d
		case d.Delete && p.opts.Prune: // prune compares it
		case d.Delete:
			p.note(&Node{Path: string(d.Path)}, Conflict, "the plan deletes it, which needs --prune")
		case d.writes():
			p.note(&Node{Path: string(d.Path)}, Conflict, "the source no longer has it")
		}
	}
}
