package subtree

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/progress"
	"troupe/wire"
)

// Options are the options of a plan.
type Options struct {
	// Overwrite also resets the data and ACLs of existing znodes.
	Overwrite bool
	// UnchangedSince, unless 0, protects znodes that were created, and data that were written, after this zxid.
	UnchangedSince wire.Zxid
	// SkipPath reports whether a path must be neither created nor overwritten, in addition to those that
	// UnchangedSince protects. It may be nil.
	SkipPath func(path string) bool
	// HistoryIncomplete means that SkipPath may miss deletions and ACL changes after UnchangedSince. The plan then
	// writes only where the live znodes prove that there were none.
	HistoryIncomplete bool
	// ExpectedID is the ID of the earlier plan that printed UnchangedSince, or zero.
	ExpectedID PlanID
	// IgnoreSequenceCounters allows a plan after which sequential creates would collide with the copied znodes.
	IgnoreSequenceCounters bool
	// ExactSequenceCounters makes a sequence counter end at exactly Node.NextSequence: it is raised to that value minus
	// the number of children to be created. Otherwise it is raised to Node.NextSequence first, so that clients may add
	// sequential children meanwhile.
	ExactSequenceCounters bool
	// Verbose makes Print list every znode.
	Verbose  bool
	Progress *progress.Meter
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
	// ID lets a later plan detect deletions and ACL changes since this one.
	ID PlanID
	// UnverifiedCount is the number of znodes that are skipped because a client may have changed them after
	// Options.UnchangedSince.
	UnverifiedCount int

	distrustMissing, distrustACLs bool // the ID shows, or cannot rule out, that znodes were deleted, or ACLs set

	conn            *Conn
	opts            Options
	writes          []*planStep // creates and data writes, parents before children
	finalACLChanges []*planStep // ACL changes, which run last because a new ACL may forbid creates
}

// NewPlan compares nodes with the server's znodes, and changes nothing. It sorts the nodes. Ancestors that neither side has are
// planned without data, and with the ACL of the first node below them.
func NewPlan(ctx context.Context, conn *Conn, nodes []Node, o Options) (*Plan, error) {
	p := &Plan{conn: conn, opts: o}
	all, err := p.sortDepthFirst(nodes)
	if err != nil {
		return nil, err
	}
	inferSequenceCounters(all)
	p.PreservesVersions, err = conn.SupportsSettingVersions(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.compareAll(ctx, all); err != nil {
		return nil, err
	}
	if o.UnchangedSince != 0 && o.HistoryIncomplete && p.ID != o.ExpectedID {
		if err := p.compareWithDistrust(ctx, all); err != nil {
			return nil, err
		}
	}
	return p, p.preflight(ctx)
}

// compareAll plans the writes for all nodes, and discards those of an earlier call.
func (p *Plan) compareAll(ctx context.Context, all []*Node) error {
	conn, o := p.conn, p.opts
	p.Changes, p.writes, p.finalACLChanges, p.UnchangedCount, p.UnverifiedCount, p.ID = nil, nil, nil, 0, 0, emptyPlanID
	if _, err := conn.read(ctx, []wire.Request{&wire.Sync{Path: "/"}}); err != nil {
		return err
	}
	p.Zxid = conn.LastZxid()
	root, err := conn.readZnodes(ctx, []string{"/"})
	if err != nil {
		return err
	}
	o.Progress.Start("Comparing", int64(len(all)), "znodes")
	defer o.Progress.Stop()
	parents := map[string]*parent{"/": parentAt(&root[0])}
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
			p.ID.add(n, live, cmp.Or(o.UnchangedSince, p.Zxid))
			parents[n.Path] = p.add(n, live, cmp.Or(parents[parentOf(n.Path)], &parent{}))
		}
		o.Progress.Add(len(batch))
	}
	return p.checkSequenceCounters(all, parents)
}

// sortDepthFirst returns the nodes depth first, with all their ancestors.
func (p *Plan) sortDepthFirst(nodes []Node) (all []*Node, err error) {
	slices.SortFunc(nodes, func(a, b Node) int { return comparePaths(a.Path, b.Path) })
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

// add plans the writes for one znode, given its state on the server and the plan for its parent.
func (p *Plan) add(n *Node, live *state, up *parent) *parent {
	note := func(a Action, detail string) { p.Changes = append(p.Changes, Change{a, n.Path, detail}) }
	missing := live.code == wire.NoNode
	switch {
	case n.Kind == wire.Ephemeral:
		note(Skip, "ephemeral")
	case up.blocked:
		note(Skip, "its parent is skipped")
	case live.stat.EphemeralOwner != 0:
		note(Skip, "an ephemeral znode has this path now")
	case live.code == wire.NoAuth:
		if !n.IsAboveSubtree {
			note(Skip, "it exists, and its ACL forbids reading it")
		}
		return parentAt(live)
	case missing && p.isProtected(n, live, false):
		note(Skip, "deleted after the plan")
	case missing && p.distrustMissing && up.pzxid > p.opts.UnchangedSince:
		note(Skip, "it may have been deleted after the plan")
		p.UnverifiedCount++
	case missing:
		s := &planStep{Node: n, kind: createNode}
		p.writes = append(p.writes, s)
		if up.step != nil {
			up.step.children++
		}
		up.sequence++
		note(Create, "")
		return &parent{step: s, missing: true, pzxid: up.pzxid}
	default:
		return p.planExisting(n, live, note)
	}
	return &parent{missing: missing, blocked: true}
}

// isProtected reports whether a znode must be left alone: a client has written it after Options.UnchangedSince, or
// Options.SkipPath forbids writing it. A later write that stored the wanted data does not count, because it came from
// an interrupted run, which may not have set the ACL yet. Nor does that run's create of a very large znode.
func (p *Plan) isProtected(n *Node, live *state, dataDiffer bool) bool {
	since := p.opts.UnchangedSince
	written := since != 0 && (live.stat.Czxid > since || dataDiffer && live.stat.Mzxid > since)
	return written && !awaitsData(n, live) || p.opts.SkipPath != nil && p.opts.SkipPath(n.Path)
}

// awaitsData reports whether an interrupted run has created a very large znode empty, and nobody has set its data since.
// A restore raises the ACL version in the multi that creates the znode, whereas a client's create leaves it at 0.
func awaitsData(n *Node, live *state) bool {
	return len(n.Data) > multiMargin && len(live.data) == 0 && live.stat.Mzxid == live.stat.Czxid &&
		n.Aversion > 0 && live.stat.Aversion > 0 && (sameACL(live.acl, n.ACL) || isStaging(live.acl, n.ACL))
}

// planExisting plans the writes for a znode that already exists on the server.
func (p *Plan) planExisting(n *Node, live *state, note func(Action, string)) *parent {
	before, self := len(p.Changes), parentAt(live)
	self.sequence = p.conn.nextSequence(live.stat)
	staged := isStaging(live.acl, n.ACL)
	data, acl := !n.IsAboveSubtree && !bytes.Equal(live.data, n.Data), !n.IsAboveSubtree && !staged && !sameACL(live.acl, n.ACL)
	var what []string
	if data {
		what = append(what, fmt.Sprintf("data (%d bytes now, %d wanted)", len(live.data), len(n.Data)))
	}
	if acl {
		what = append(what, "ACL")
	}
	switch detail := strings.Join(what, ", "); {
	case detail == "":
	case !p.opts.Overwrite:
		note(DiffersButKept, detail)
	case p.isProtected(n, live, data):
		note(Skip, "changed after the plan")
	case acl && p.distrustACLs && live.stat.Aversion != 0:
		note(Skip, "its ACL may have been set after the plan")
		p.UnverifiedCount++
	default:
		note(Overwrite, detail)
		if data {
			p.writes = append(p.writes, &planStep{Node: n, kind: setData, plannedStat: live.stat})
		}
		if acl {
			p.finalACLChanges = append(p.finalACLChanges, &planStep{Node: n, kind: setACL, plannedStat: live.stat})
		}
	}
	if staged {
		note(AdjustVersionsOrACL, "finish the ACL of an interrupted run")
		p.finalACLChanges = append(p.finalACLChanges, &planStep{Node: n, kind: finishACL, plannedStat: live.stat})
	}
	if now := self.sequence; p.PreservesVersions && !n.isEarlierStateOf(live.stat) && n.NextSequence > 0 &&
		znode.MaxVersionCounter(now, n.NextSequence) != now {
		note(AdjustVersionsOrACL, fmt.Sprintf("raise the sequence counter from %d to %d", now, n.NextSequence))
		self.step = &planStep{Node: n, kind: raiseSequence}
		p.writes = append(p.writes, self.step)
	}
	if len(p.Changes) == before && !n.IsAboveSubtree {
		p.UnchangedCount++
	}
	return self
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

// maxListed is how many znodes Print lists for each action, unless Options.Verbose is set.
const maxListed = 20

// Print writes the plan in human-readable form.
func (p *Plan) Print(w io.Writer) {
	for _, a := range []Action{Create, Overwrite, AdjustVersionsOrACL, DiffersButKept, Skip} {
		n := 0
		for _, c := range p.Changes {
			if c.Action != a {
				continue
			}
			n++
			if n <= maxListed || p.opts.Verbose {
				fmt.Fprintf(w, "  %-9s  %s%s\n", a, QuotePath(c.Path), strings.TrimSuffix(": "+c.Detail, ": "))
			}
		}
		if n > maxListed && !p.opts.Verbose {
			fmt.Fprintf(w, "  %-9s  ... and %d more (--verbose lists all)\n", a, n-maxListed)
		}
	}
	fmt.Fprintf(w, "Plan: %d to create, %d to overwrite, %d to adjust, %d differing and kept, %d skipped, %d identical. Nothing is deleted.\n",
		p.Count(Create), p.Count(Overwrite), p.Count(AdjustVersionsOrACL), p.Count(DiffersButKept), p.Count(Skip), p.UnchangedCount)
}
