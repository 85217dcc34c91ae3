package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/dirtree"
	"troupe/wire"
)

// Options are the options of a plan.
type Options struct {
	// Overwrite also resets the data and ACLs of existing znodes.
	Overwrite bool
	// KeepExisting means that any existing znode is as good as the wanted one, also if a client creates it after planning.
	KeepExisting bool
	// Prune also deletes the znodes below the wanted ones that are not wanted, except ephemerals and their ancestors.
	Prune bool
	// AllOrNothing makes Apply write nothing if the plan has a conflict, or if its one request meets one. That request then also
	// checks the versions of the identical znodes, if it has room for them. Otherwise Apply writes all that is not in conflict.
	AllOrNothing bool
	// OnlyCompares means that the plan will not be applied, so that a client who may only read can make it: see Plan.Forbidden.
	OnlyCompares bool
	// Diff fills in Change.Diff. Nothing else shows a znode's data.
	Diff bool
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
	Delete              Action = "delete"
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
	Diff   string `json:"diff,omitempty"` // of the data, in the unified format
}

// Plan is the difference between the wanted nodes and a server's znodes, with the writes that make the server match.
type Plan struct {
	// Zxid is the server's zxid when planning began. The plan reflects all writes up to it.
	Zxid           wire.Zxid
	UnchangedCount int
	// EphemeralCount is the number of ephemeral nodes, which are always skipped, and of the ancestors that Options.Prune spares for them.
	EphemeralCount int
	// HasCounters reports whether any wanted node has a version or a sequence counter.
	HasCounters bool
	// PreservesVersions reports whether the ensemble can raise a znode's versions and sequence counter. If not, they
	// start at 0 in the copies.
	PreservesVersions bool
	// UnverifiedCount is the number of znodes that are skipped because a client may have changed them after
	// Options.UnchangedSince.
	UnverifiedCount int
	// Forbidden is why this client could not apply a plan with Options.OnlyCompares, as far as that is known.
	Forbidden error

	conn            *Conn
	opts            Options
	spool           *spool
	root            string   // the deepest common ancestor of the wanted nodes
	approved        Decision // that of Options.Approved for the znode that is being planned
	changes         table[Change, *Change]
	counts          map[Action]int
	writes          table[planStep, *planStep] // creates and data writes
	deletions       table[planStep, *planStep] // children first
	finalACLChanges table[planStep, *planStep] // ACL changes, which run last because a new ACL may forbid creates
	checks          table[planStep, *planStep] // of the identical znodes, for Options.AllOrNothing
	fitsOneRequest  bool                       // apart from the ACL changes, if the server has none in a multi
	sendsChecks     bool                       // that request has room for checks
	maxRequest      int                        // the size of the largest request that the server is known to accept; 0 for Keeper, which has no limit
	needsStaging    bool                       // some step is staged
}

// NewPlan compares nodes with the server's znodes, and changes nothing. Ancestors that neither side has are planned
// without data, and with the ACL of the first node below them, if that has one.
func NewPlan(ctx context.Context, conn *Conn, nodes Nodes, o Options) (p *Plan, err error) {
	p = &Plan{conn: conn, opts: o}
	p.PreservesVersions, err = conn.SupportsSettingVersions(ctx)
	if err != nil {
		return nil, err
	}
	err = p.compareAll(ctx, nodes)
	if err == nil {
		err = p.preflight(ctx)
	}
	return p, cmp.Or(p.Err(), err)
}

// forbid returns an error that is due to the client's permissions, or records it if the plan only compares.
func (p *Plan) forbid(err error) error {
	if !p.opts.OnlyCompares || !errors.Is(err, wire.NoAuth) {
		return err
	}
	p.Forbidden = cmp.Or(p.Forbidden, err)
	return nil
}

// Err returns the error if a temporary file could not be read, so that a list of changes or decisions has ended early.
func (p *Plan) Err() error {
	if p.opts.Approved != nil {
		return cmp.Or(p.spool.err, p.opts.Approved.spool.err)
	}
	return p.spool.err
}

// parent is the result of planning a znode, as far as the planning of its children needs it.
type parent struct {
	path    string
	step    *planStep // the step that creates the znode or raises its counter, not yet in Plan.writes; may be nil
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
	// wantedSequence is the node's counter, and lastSequential the child to be created with the highest number below it.
	wantedSequence int32
	lastSequential *Node
	// acl is the ACL that the plan leaves behind; nil if it is unreadable. aclIsFromSource means that it is, or is inherited
	// from, an ACL of the source, which need not allow the operator anything.
	acl             []wire.ACL
	aclIsFromSource bool
	childACL        []wire.ACL // that of a new child without its own; nil until one needs it
	// prunes means that the source lists the znode or an ancestor, and Options.Prune is set. unmatched are then the sorted
	// names of the live children that planning has not yet passed.
	prunes    bool
	unmatched []string
	created   *createdZnode // nil unless an undo is to delete the znode
}

// parentAt returns the parent for a znode that exists.
func parentAt(live *state) *parent {
	if live.code == wire.NoAuth { // the stat may be unknown
		return &parent{pzxid: math.MaxInt64}
	}
	return &parent{pzxid: live.stat.Pzxid, acl: live.acl}
}

func (p *Plan) note(n *Node, a Action, detail string) { p.noteWithDiff(n, a, detail, nil, nil) }

func (p *Plan) noteWithDiff(n *Node, a Action, detail string, live, wanted []byte) {
	c := &Change{Action: a, Path: n.Path, Detail: detail}
	if p.opts.Diff {
		c.Diff = unifiedDiff(c, live, wanted)
	}
	p.changes.add(c)
	p.counts[a]++
}

// noteObstacle notes that a znode cannot be made as wanted. A deployment must not go ahead without it. The copy of an export
// does, because its own ACLs may be what keeps the operator from reading a znode.
func (p *Plan) noteObstacle(n *Node, why string) {
	if p.opts.AllOrNothing && n.inheritsACL {
		p.note(n, Conflict, why)
	} else {
		p.leaveAlone(n, why)
	}
}

// leaveAlone notes that a znode is not written. That is a conflict if an earlier plan has not shown a Skip for it. A conflict of
// that plan remains one even if its cause is gone, because the znode is still not as wanted.
func (p *Plan) leaveAlone(n *Node, why string) {
	wasSkipped := p.approved.Skip && !p.approved.Conflict
	if p.opts.History.Fork == nil && (p.opts.Approved == nil || wasSkipped) {
		p.note(n, Skip, why)
	} else {
		p.note(n, Conflict, why)
	}
}

// add plans the writes for one znode, given its state on the server and the plan for its parent.
func (p *Plan) add(n *Node, live *state, up *parent) *parent {
	missing, approved := live.code == wire.NoNode, p.approved
	switch {
	case n.Kind == wire.Ephemeral:
		p.note(n, Skip, "ephemeral")
		p.EphemeralCount++
	case up.blocked:
		p.leaveAlone(n, "its parent is skipped")
	case live.stat.EphemeralOwner != 0:
		p.noteObstacle(n, "an ephemeral znode has this path now")
	case live.code == wire.NoAuth:
		const why = "it exists, and its ACL forbids reading it"
		switch {
		case n.IsAboveSubtree:
		case p.opts.Overwrite || approved.writes():
			p.noteObstacle(n, why)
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
	if up.step != nil {
		up.step.children++
	}
	up.countCreate(n)
	p.noteWithDiff(n, Create, "", nil, n.Data)
	aclIsFromSource := !n.inheritsACL || up.aclIsFromSource
	return &parent{step: &planStep{Node: n, kind: createNode, allowsCreates: !aclIsFromSource}, missing: true, pzxid: up.pzxid,
		acl: n.ACL, aclIsFromSource: aclIsFromSource}
}

// planDelete plans the deletion of a znode, on the condition that it is still in a state and has no children left.
func (p *Plan) planDelete(path string, live *state) {
	n := &Node{Path: path}
	p.noteWithDiff(n, Delete, "", live.data, nil)
	p.deletions.add(&planStep{Node: n, kind: deleteNode, plannedStat: live.stat})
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
	before, self := p.changes.count, parentAt(live)
	self.sequence = p.conn.nextSequence(live.stat)
	staged := len(n.ACL) > 0 && isStaging(live.acl, n.ACL)
	comparesData := !n.IsBareDirectory || p.opts.Prune
	if !p.opts.Prune || p.conn.serverIsKeeper { // the znode may keep its children, and Keeper has no null data
		n.isEmptyDir = false
	}
	aclChanges := p.finalACLChanges.count
	if !n.IsAboveSubtree {
		p.planContent(n, live, comparesData && !n.hasData(live.data), !n.inheritsACL && !staged && !sameACL(live.acl, n.ACL))
	}
	approved, isFirstPlan := p.approved, p.opts.Approved == nil
	switch {
	case !staged:
	case isFirstPlan || approved.Create || approved.FinishACL:
		p.note(n, AdjustVersionsOrACL, "finish the ACL of an interrupted run")
		p.finalACLChanges.add(&planStep{Node: n, kind: finishACL, plannedStat: live.stat})
	default:
		p.leaveAlone(n, "its ACL was set after the plan")
	}
	if p.finalACLChanges.count > aclChanges {
		self.acl, self.aclIsFromSource = n.ACL, true
	}
	now := self.sequence
	counterIsLow := n.NextSequence > 0 && znode.MaxVersionCounter(now, n.NextSequence) != now
	switch {
	case !counterIsLow || !p.PreservesVersions || n.isEarlierStateOf(live.stat):
	case isFirstPlan || approved.Create || approved.RaiseSequence:
		p.note(n, AdjustVersionsOrACL, fmt.Sprintf("raise the sequence counter from %d to %d", now, n.NextSequence))
		self.step = &planStep{Node: n, kind: raiseSequence}
	default:
		self.replaced = live.stat.Czxid > p.opts.Approved.Zxid
	}
	if p.changes.count == before && !n.IsAboveSubtree {
		p.UnchangedCount++
		if p.opts.AllOrNothing && comparesData {
			p.checks.add(&planStep{Node: &Node{Path: n.Path}, kind: checkUnchanged, plannedStat: live.stat})
		}
	}
	return self
}

// planContent plans the writes of the data and the ACL of a znode that exists.
func (p *Plan) planContent(n *Node, live *state, dataDiffer, aclDiffers bool) {
	var what []string
	switch {
	case dataDiffer && n.isEmptyDir && len(live.data) == 0:
		what = append(what, "data (empty now, null wanted for an empty directory)")
	case dataDiffer && n.IsBareDirectory:
		what = append(what, fmt.Sprintf("data (%d bytes now, and the directory has no %s)", len(live.data), dirtree.DataFile))
	case dataDiffer && len(live.data)+len(n.Data) == 0:
		what = append(what, "data (null now, an empty file wanted)")
	case dataDiffer:
		what = append(what, fmt.Sprintf("data (%d bytes now, %d wanted)", len(live.data), len(n.Data)))
	}
	if aclDiffers {
		what = append(what, "ACL")
	}
	detail, approved := strings.Join(what, ", "), p.approved
	switch {
	case detail == "":
	case p.opts.KeepExisting, !p.opts.Overwrite && !approved.Create && n.Reversal == nil:
		p.noteWithDiff(n, DiffersButKept, detail, live.data, n.Data)
	case p.opts.History.Fork != nil && (p.isProtected(n, live, dataDiffer) || aclDiffers && live.stat.Aversion != p.opts.History.ACLVersions[n.Path]):
		p.note(n, Conflict, "a later write has changed it too")
	case p.opts.Approved != nil && !approved.allowsOverwrite(n, live, dataDiffer, aclDiffers), p.isProtected(n, live, dataDiffer):
		p.leaveAlone(n, "changed after the plan")
	case p.opts.UnchangedSince != 0 && aclDiffers && live.stat.Aversion != p.opts.History.ACLVersions[n.Path]:
		p.leaveAlone(n, "its ACL may have been set after the plan")
		p.UnverifiedCount++
	default:
		p.noteWithDiff(n, Overwrite, detail, live.data, n.Data)
		if dataDiffer {
			p.writes.add(&planStep{Node: n, kind: setData, plannedStat: live.stat})
		}
		if aclDiffers {
			p.finalACLChanges.add(&planStep{Node: n, kind: setACL, plannedStat: live.stat, followsSetData: dataDiffer})
		}
	}
}

// Changes is an iter.Seq of the plan's changes, depth first.
func (p *Plan) Changes(yield func(*Change) bool) { p.changes.all(yield) }

// Count returns the number of changes with an action.
func (p *Plan) Count(a Action) int { return p.counts[a] }

// Empty reports whether Apply would write nothing.
func (p *Plan) Empty() bool { return p.writes.count+p.deletions.count+p.finalACLChanges.count == 0 }

// HasDrift reports whether the server's znodes differ from the wanted ones, or cannot be shown not to.
func (p *Plan) HasDrift() bool {
	if !p.Empty() || p.Count(Conflict) > 0 {
		return true
	}
	return !p.opts.KeepExisting && (p.Count(DiffersButKept) > 0 || p.Count(Skip) > p.EphemeralCount)
}

// MayDelete reports whether deletions were asked for, or are planned.
func (p *Plan) MayDelete() bool { return p.opts.Prune || p.deletions.count > 0 }

// stepTables returns the tables of all writes, in their order within one request.
func (p *Plan) stepTables() []*table[planStep, *planStep] {
	return []*table[planStep, *planStep]{&p.deletions, &p.writes, &p.finalACLChanges}
}
