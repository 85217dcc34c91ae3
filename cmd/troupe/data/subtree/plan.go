package subtree

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/cmdutil/progress"
	"troupe/wire"
)

// Options are the options of a plan.
type Options struct {
	// Overwrite also resets the data and ACLs of existing znodes.
	Overwrite bool
	// Approved, unless nil, is an earlier plan. The new plan has only those of its writes that are still to be done, and
	// whose conditions still hold. Any other difference is a Conflict.
	Approved *SavedPlan
	// UnchangedSince, unless 0, skips the znodes that clients may have changed after this zxid.
	UnchangedSince wire.Zxid
	History        History
	// IgnoreSequenceCounters allows a plan after which sequential creates would collide with the copied znodes.
	IgnoreSequenceCounters bool
	// ExactSequenceCounters makes a sequence counter end at exactly Node.NextSequence: it is raised to that value minus
	// the number of children to be created. Otherwise it is raised to Node.NextSequence first, so that clients may add
	// sequential children meanwhile.
	ExactSequenceCounters bool
	// Action, unless 0, is declared to the server, which then records an event for the first write.
	Action wire.OperatorAction
	// Verbose makes Print list every znode.
	Verbose  bool
	Progress *progress.Meter
}

// History is what the servers' log says about deletions and ACL changes, which a Stat cannot date. The zero value says nothing.
type History struct {
	// Changed has the paths that were deleted, or whose ACL was set, after the earlier plan or Options.UnchangedSince.
	Changed map[string]bool
	// End is the zxid up to which Changed is complete, and ACLVersions has the ACL versions other than 0 at that zxid.
	End         wire.Zxid
	ACLVersions map[string]int32
	// Fork is nil unless the plan redoes lost writes. ACLVersions are then those at the fork.
	Fork *Fork
}

// Action is what a plan does about a znode.
type Action string

// These are the actions that a plan can take on a znode.
const (
	Create              Action = "create"
	Overwrite           Action = "overwrite"
	AdjustVersionsOrACL Action = "adjust" // raise a version or sequence counter, or replace a temporary ACL with the final one
	DiffersButKept      Action = "differs"
	Skip                Action = "skip"
	Conflict            Action = "conflict" // the znode is not as Options.Approved has compared it
)

// Change describes what a plan will do to one znode.
type Change struct {
	Action Action `json:"action"`
	Path   string `json:"path"`
	Detail string `json:"detail,omitempty"`
}

// Plan is the difference between the wanted nodes and a server's znodes, with the writes that make the server match.
type Plan struct {
	// Zxid is the server's zxid when planning began. The plan reflects all writes up to it.
	Zxid           wire.Zxid
	Changes        []Change
	UnchangedCount int
	// PreservesVersions reports whether the ensemble can raise a znode's versions and sequence counter. If not, they
	// start at 0 in the copies.
	PreservesVersions bool
	// UnverifiedCount is the number of znodes that are skipped because a client may have changed them after
	// Options.UnchangedSince.
	UnverifiedCount int

	conn            *Conn
	opts            Options
	root            string              // the deepest common ancestor of the wanted nodes
	approved        map[string]Decision // those of Options.Approved, by path
	writes          []*planStep         // creates and data writes, parents before children
	finalACLChanges []*planStep         // ACL changes, which run last because a new ACL may forbid creates
}

// NewPlan compares nodes with the server's znodes, and changes nothing. It sorts the nodes. Ancestors that neither side has are
// planned without data, and with the ACL of the first node below them.
func NewPlan(ctx context.Context, conn *Conn, nodes []Node, o Options) (*Plan, error) {
	p := &Plan{conn: conn, opts: o}
	all, err := p.sortDepthFirst(nodes)
	if err != nil {
		return nil, err
	}
	p.root = CommonRoot(nodes)
	inferSequenceCounters(all)
	p.PreservesVersions, err = conn.SupportsSettingVersions(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.compareAll(ctx, all); err != nil {
		return nil, err
	}
	return p, p.preflight(ctx)
}

// compareAll plans the writes for all nodes.
func (p *Plan) compareAll(ctx context.Context, all []*Node) error {
	conn, o := p.conn, p.opts
	if _, err := conn.read(ctx, []wire.Request{&wire.Sync{Path: "/"}}); err != nil {
		return err
	}
	p.Zxid = conn.LastZxid()
	if o.Approved != nil {
		if err := p.loadApproved(all); err != nil {
			return err
		}
	}
	root, err := conn.readZnodes(ctx, []string{"/"})
	if err != nil {
		return err
	}
	o.Progress.Start("Comparing", int64(len(all)), "znodes")
	defer o.Progress.Stop()
	parents := map[string]*parent{"/": parentAt(&root[0])}
	if err := p.compareChildren(ctx, "/", &root[0], parents["/"]); err != nil {
		return err
	}
	for batch := range slices.Chunk(all, readBatch) {
		var paths []string
		for _, n := range batch {
			if up := parents[parentOf(n.Path)]; up == nil || !up.missing {
				paths = append(paths, n.Path)
			}
		}
		states, err := conn.readZnodes(ctx, paths)
		if err != nil {
			return err
		}
		for _, n := range batch {
			live := &state{code: wire.NoNode}
			if len(paths) > 0 && paths[0] == n.Path {
				live, paths, states = &states[0], paths[1:], states[1:]
			}
			parents[n.Path] = p.add(n, live, cmp.Or(parents[parentOf(n.Path)], &parent{}))
			if err := p.compareChildren(ctx, n.Path, live, parents[n.Path]); err != nil {
				return err
			}
		}
		o.Progress.Add(len(batch))
	}
	if err := p.noteLostDeletes(ctx); err != nil {
		return err
	}
	return p.checkSequenceCounters(all, parents)
}

// loadApproved indexes the decisions of the earlier plan. Its writes for znodes that are no longer wanted are conflicts.
func (p *Plan) loadApproved(all []*Node) error {
	earlier := p.opts.Approved
	if p.Zxid < earlier.Zxid {
		return fmt.Errorf("the plan was made at zxid %v, but the ensemble is only at %v, so the plan is for another ensemble. Nothing was written",
			earlier.Zxid, p.Zxid)
	}
	p.approved = make(map[string]Decision, len(earlier.Decisions))
	for _, d := range earlier.Decisions {
		path := string(d.Path)
		p.approved[path] = d
		_, wanted := slices.BinarySearchFunc(all, path, func(n *Node, path string) int { return ComparePaths(n.Path, path) })
		if !wanted && d.writes() {
			p.Changes = append(p.Changes, Change{Conflict, path, "the source no longer has it"})
		}
	}
	return nil
}

// sortDepthFirst returns the nodes depth first, with all their ancestors.
func (p *Plan) sortDepthFirst(nodes []Node) (all []*Node, err error) {
	slices.SortFunc(nodes, func(a, b Node) int { return ComparePaths(a.Path, b.Path) })
	last := "" // the previous node's path; in depth-first order, only its ancestors can be shared with later nodes
	for i := range nodes {
		n := &nodes[i]
		switch {
		case !p.conn.validPath(n.Path):
			return nil, fmt.Errorf("%q is not a valid path for a znode", n.Path)
		case p.conn.isSystemPath(n.Path):
			return nil, fmt.Errorf("%s is reserved for the server and cannot be written", QuotePath(n.Path))
		case n.Path == last:
			return nil, fmt.Errorf("the znode %s is listed twice", QuotePath(n.Path))
		}
		first := len(all)
		for up := parentOf(n.Path); up != "" && up != "/" && !IsWithin(last, up); up = parentOf(up) {
			all = slices.Insert(all, first, &Node{Path: up, ACL: n.ACL, IsAboveSubtree: true})
		}
		all, last = append(all, n), n.Path
	}
	return all, nil
}

// parent is the result of planning a znode, as far as the planning of its children needs it.
type parent struct {
	step    *planStep // the step that creates the znode or raises its counter; may be nil
	missing bool
	blocked bool // the znode will not exist, or cannot have children
	// replaced means that a client has created the znode again since Options.Approved, with a sequence counter that the
	// restored children could collide with.
	replaced bool
	// mayHaveHadOthers means that children may have been created and deleted since a Fork.
	mayHaveHadOthers bool
	// pzxid is that of the last create or delete of a live child. A missing znode inherits it.
	pzxid    wire.Zxid
	sequence int32 // the sequence counter that the plan leaves behind, if the server cannot set it
}

// parentAt returns the parent for a znode that exists.
func parentAt(live *state) *parent {
	if live.code == wire.NoAuth { // the stat may be unknown
		return &parent{pzxid: math.MaxInt64}
	}
	return &parent{pzxid: live.stat.Pzxid}
}

func (p *Plan) note(n *Node, a Action, detail string) {
	p.Changes = append(p.Changes, Change{a, n.Path, detail})
}

// leaveAlone notes that a znode is not written. That is a conflict if an earlier plan has not said the same.
func (p *Plan) leaveAlone(n *Node, why string) {
	if p.opts.History.Fork == nil && (p.opts.Approved == nil || p.approved[n.Path].Skip) {
		p.note(n, Skip, why)
	} else {
		p.note(n, Conflict, why)
	}
}

// add plans the writes for one znode, given its state on the server and the plan for its parent.
func (p *Plan) add(n *Node, live *state, up *parent) *parent {
	missing, approved := live.code == wire.NoNode, p.approved[n.Path]
	switch {
	case n.Kind == wire.Ephemeral:
		p.note(n, Skip, "ephemeral")
	case up.blocked:
		p.leaveAlone(n, "its parent is skipped")
	case live.stat.EphemeralOwner != 0:
		p.leaveAlone(n, "an ephemeral znode has this path now")
	case live.code == wire.NoAuth:
		const why = "it exists, and its ACL forbids reading it"
		switch {
		case n.IsAboveSubtree:
		case p.opts.Overwrite || approved.writes():
			p.leaveAlone(n, why)
		default:
			p.note(n, Skip, why)
		}
		return parentAt(live)
	case !missing:
		return p.planExisting(n, live)
	case p.opts.History.Fork != nil:
		if p.planLostCreate(n, up) {
			return p.planCreate(n, up)
		}
	case p.opts.History.Changed[n.Path]:
		p.leaveAlone(n, "deleted after the plan")
	case p.opts.Approved != nil && !approved.Create:
		p.leaveAlone(n, "it is missing, and the plan does not create it")
	case p.opts.Approved != nil && approved.Content != contentChecksum(n):
		p.leaveAlone(n, "the source differs from that of the plan")
	case up.replaced:
		p.leaveAlone(n, "its parent was deleted and created again after the plan")
	case p.opts.UnchangedSince != 0 && up.pzxid > max(p.opts.UnchangedSince, p.opts.History.End):
		p.leaveAlone(n, "it may have been deleted after the plan")
		p.UnverifiedCount++
	default:
		return p.planCreate(n, up)
	}
	return &parent{missing: missing, blocked: true}
}

func (p *Plan) planCreate(n *Node, up *parent) *parent {
	s := &planStep{Node: n, kind: createNode}
	p.writes = append(p.writes, s)
	if up.step != nil {
		up.step.children++
	}
	up.sequence++
	p.note(n, Create, "")
	return &parent{step: s, missing: true, pzxid: up.pzxid}
}

// isProtected reports whether a client has written a znode after Options.UnchangedSince. A later write that stored the
// wanted data does not count, because it came from an interrupted run, which may not have set the ACL yet. Nor does
// that run's create of a very large znode.
func (p *Plan) isProtected(n *Node, live *state, dataDiffer bool) bool {
	since := p.opts.UnchangedSince
	switch {
	case since == 0:
		return false
	case p.opts.History.Changed[n.Path]:
		return true
	case awaitsData(n, live):
		return false
	case live.stat.Czxid > since:
		return true
	}
	return dataDiffer && live.stat.Mzxid > since
}

// awaitsData reports whether an interrupted run has created a very large znode empty, and nobody has set its data since.
// A restore raises the ACL version in the multi that creates the znode, whereas a client's create leaves it at 0.
func awaitsData(n *Node, live *state) bool {
	return len(n.Data) > multiMargin && len(live.data) == 0 && live.stat.Mzxid == live.stat.Czxid &&
		n.Aversion > 0 && live.stat.Aversion > 0 && (sameACL(live.acl, n.ACL) || isStaging(live.acl, n.ACL))
}

// planExisting plans the writes for a znode that already exists on the server.
func (p *Plan) planExisting(n *Node, live *state) *parent {
	before, self := len(p.Changes), parentAt(live)
	self.sequence = p.conn.nextSequence(live.stat)
	staged := isStaging(live.acl, n.ACL)
	if !n.IsAboveSubtree {
		p.planContent(n, live, !bytes.Equal(live.data, n.Data), !staged && !sameACL(live.acl, n.ACL))
	}
	approved, isFirstPlan := p.approved[n.Path], p.opts.Approved == nil
	switch {
	case !staged:
	case isFirstPlan || approved.Create || approved.FinishACL:
		p.note(n, AdjustVersionsOrACL, "finish the ACL of an interrupted run")
		p.finalACLChanges = append(p.finalACLChanges, &planStep{Node: n, kind: finishACL, plannedStat: live.stat})
	default:
		p.leaveAlone(n, "its ACL was set after the plan")
	}
	now := self.sequence
	counterIsLow := n.NextSequence > 0 && znode.MaxVersionCounter(now, n.NextSequence) != now
	switch {
	case !counterIsLow || !p.PreservesVersions || n.isEarlierStateOf(live.stat):
	case isFirstPlan || approved.Create || approved.RaiseSequence:
		p.note(n, AdjustVersionsOrACL, fmt.Sprintf("raise the sequence counter from %d to %d", now, n.NextSequence))
		self.step = &planStep{Node: n, kind: raiseSequence}
		p.writes = append(p.writes, self.step)
	default:
		self.replaced = live.stat.Czxid > p.opts.Approved.Zxid
	}
	if len(p.Changes) == before && !n.IsAboveSubtree {
		p.UnchangedCount++
	}
	return self
}

// planContent plans the writes of the data and the ACL of a znode that exists.
func (p *Plan) planContent(n *Node, live *state, dataDiffer, aclDiffers bool) {
	var what []string
	if dataDiffer {
		what = append(what, fmt.Sprintf("data (%d bytes now, %d wanted)", len(live.data), len(n.Data)))
	}
	if aclDiffers {
		what = append(what, "ACL")
	}
	detail, approved := strings.Join(what, ", "), p.approved[n.Path]
	switch {
	case detail == "":
	case !p.opts.Overwrite && !approved.Create:
		p.note(n, DiffersButKept, detail)
	case p.opts.History.Fork != nil && (p.isProtected(n, live, dataDiffer) || aclDiffers && live.stat.Aversion != p.opts.History.ACLVersions[n.Path]):
		p.note(n, Conflict, "a later write has changed it too")
	case p.opts.Approved != nil && !approved.allowsOverwrite(n, live, dataDiffer, aclDiffers), p.isProtected(n, live, dataDiffer):
		p.leaveAlone(n, "changed after the plan")
	case p.opts.UnchangedSince != 0 && aclDiffers && live.stat.Aversion != p.opts.History.ACLVersions[n.Path]:
		p.leaveAlone(n, "its ACL may have been set after the plan")
		p.UnverifiedCount++
	default:
		p.note(n, Overwrite, detail)
		if dataDiffer {
			p.writes = append(p.writes, &planStep{Node: n, kind: setData, plannedStat: live.stat})
		}
		if aclDiffers {
			p.finalACLChanges = append(p.finalACLChanges, &planStep{Node: n, kind: setACL, plannedStat: live.stat, followsSetData: dataDiffer})
		}
	}
}

// Count returns the number of changes with an action.
func (p *Plan) Count(a Action) (n int) {
	for _, c := range p.Changes {
		if c.Action == a {
			n++
		}
	}
	return n
}

// Empty reports whether Apply would write nothing.
func (p *Plan) Empty() bool { return len(p.writes)+len(p.finalACLChanges) == 0 }
