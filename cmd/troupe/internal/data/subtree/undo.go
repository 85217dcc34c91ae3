package subtree

import "troupe/wire"

// Reversal says what a change has made of a znode. A Node that has one is the znode as it was before that change. The plan
// reverts the znode only if it still is as the change has left it, or with Options.Overwrite.
type Reversal struct {
	// WasCreated means that the znode did not exist before, so the plan deletes it.
	WasCreated bool `json:"created,omitempty"`
	// WasDeleted means that the change has deleted the znode. An ancestor is created only if this is set.
	WasDeleted bool `json:"deleted,omitempty"`
	// HasOtherKind means that the change has replaced the znode by one of another kind.
	HasOtherKind bool `json:"other_kind,omitempty"`
	// HasSameData and HasSameACL mean that the change has altered only the other of the two.
	HasSameData bool `json:"same_data,omitempty"`
	HasSameACL  bool `json:"same_acl,omitempty"`
	// IsChangedLater means that the log has a later write of the znode that is not part of the change. A Stat does not show
	// a write between two requests of the change, or a create that was deleted again.
	IsChangedLater bool `json:"changed_later,omitempty"`

	// These are the znode's after the change.
	Czxid    wire.Zxid `json:"czxid,omitempty"`
	Mzxid    wire.Zxid `json:"mzxid,omitempty"`
	Aversion int32     `json:"aversion,omitempty"`
}

// createdZnode is a znode that an undo deletes, provided that it deletes all of its children.
type createdZnode struct {
	pruneCandidate
	deletedChildren int32
}

// planUndo is Plan.add for a node with a Reversal.
func (p *Plan) planUndo(n *Node, live *state, up *parent) *parent {
	r, missing := n.Reversal, live.code == wire.NoNode
	switch {
	case missing && n.IsAboveSubtree && (!r.WasDeleted || up.blocked):
		return &parent{missing: true, blocked: true}
	case n.IsAboveSubtree && live.stat.EphemeralOwner != 0:
		return &parent{blocked: true}
	case missing && r.WasCreated:
		p.UnchangedCount++
		return &parent{missing: true, blocked: true}
	case n.IsAboveSubtree, n.Kind == wire.Ephemeral:
		return p.add(n, live, up)
	}
	n = withLaterWrites(n, live)
	why := p.undoConflict(n, live, up)
	switch {
	case why == "" && r.WasCreated:
		self := parentAt(live)
		self.created = &createdZnode{liveZnode: &liveZnode{path: n.Path, state: *live}, approved: p.approved}
		return self
	case why == "":
		return p.add(n, live, up)
	}
	p.note(n, Conflict, why)
	switch {
	case missing || live.stat.EphemeralOwner != 0:
		return &parent{missing: missing, blocked: true}
	case r.WasCreated:
		return parentAt(live)
	}
	kept := *n // its children are restored all the same, and may need a higher sequence counter
	kept.IsAboveSubtree = true
	return p.add(&kept, live, up)
}

// withLaterWrites returns the node with the live data or ACL, if the change has not altered them. The undo of a setACL must not
// cost a client its later setData, nor that of a setData lift a later restriction.
func withLaterWrites(n *Node, live *state) *Node {
	r := n.Reversal
	if live.code != wire.OK || live.stat.Czxid != r.Czxid {
		return n
	}
	wanted := *n
	if r.HasSameData {
		wanted.Data = live.data
	}
	if r.HasSameACL {
		wanted.ACL = live.acl
	}
	return &wanted
}

// undoConflict returns why a znode must not be reverted, or "".
func (p *Plan) undoConflict(n *Node, live *state, up *parent) string {
	r, missing := n.Reversal, live.code == wire.NoNode
	isApproved := p.approved.writes() && !p.approved.Skip // a plan also raises the sequence counter of a znode in conflict
	switch {
	case live.code == wire.NoAuth:
		return "it exists, and its ACL forbids reading it"
	case live.stat.EphemeralOwner != 0:
		return "an ephemeral znode has this path now"
	case r.HasOtherKind && !missing:
		return "the change has replaced it by a znode of another kind: delete that first, and add --overwrite"
	case missing && up.blocked:
		return "its parent is missing, and is not restored"
	case p.opts.Overwrite, isApproved: // the conditions of an earlier plan take over, and allow for an interrupted run
		return ""
	case missing && !r.WasDeleted:
		return "a later request has deleted it"
	case missing && r.IsChangedLater:
		return "later requests have created and deleted it"
	case missing, !r.WasCreated && isReverted(n, live):
		return ""
	case r.WasDeleted:
		return "a later request has created it again"
	case r.IsChangedLater, live.stat.Czxid != r.Czxid, live.stat.Mzxid != r.Mzxid, live.stat.Aversion != r.Aversion:
		return "a later request has changed it"
	}
	return ""
}

// isReverted reports whether a znode has the node's content, or is as an interrupted run has created it.
func isReverted(n *Node, live *state) bool {
	hasACL := sameACL(live.acl, n.ACL) || isStaging(live.acl, n.ACL)
	return hasACL && n.hasData(live.data) || n.Reversal.WasDeleted && awaitsData(n, live)
}

// planCreated decides about a znode that the change has created, after its children.
func (p *Plan) planCreated(z *createdZnode, up *parent) {
	if z.deletedChildren < z.stat.NumChildren {
		p.note(&Node{Path: z.path}, Conflict, "it has children that the undo does not delete")
		return
	}
	before := p.deletions.count
	p.planUnwanted(&z.pruneCandidate, new(pruneCandidate))
	if p.deletions.count > before && up.created != nil {
		up.created.deletedChildren++
	}
}
