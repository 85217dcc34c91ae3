package subtree

import (
	"crypto/sha256"
	"fmt"
	"iter"

	"troupe/actors/sys/stablefmt"
	"troupe/wire"
)

// Decision is what a plan has shown for a znode, with the state of the znode that it has compared.
type Decision struct {
	Path exactString `json:"path"`

	Skip          bool `json:"skip,omitempty"`
	Conflict      bool `json:"conflict,omitempty"` // only with Skip
	Create        bool `json:"create,omitempty"`
	SetData       bool `json:"set_data,omitempty"`
	SetACL        bool `json:"set_acl,omitempty"`
	FinishACL     bool `json:"finish_acl,omitempty"`
	RaiseSequence bool `json:"raise_sequence,omitempty"`
	Delete        bool `json:"delete,omitempty"`

	// Content is a checksum of what is to be written.
	Content  string    `json:"content,omitempty"`
	Czxid    wire.Zxid `json:"czxid,omitempty"`
	Mzxid    wire.Zxid `json:"mzxid,omitempty"`
	Aversion int32     `json:"aversion,omitempty"`
}

// decisions returns the plan's decisions, depth first. There is none for a znode that is identical, or differs and is kept.
func (p *Plan) decisions() iter.Seq[*Decision] {
	parts := &table[Decision, *Decision]{spool: p.spool}
	for c := range p.Changes {
		if c.Action == Skip || c.Action == Conflict {
			parts.add(&Decision{Path: exactString(c.Path), Skip: true, Conflict: c.Action == Conflict})
		}
	}
	for _, steps := range p.stepTables() {
		for s := range steps.all {
			d := Decision{Path: exactString(s.Path), Create: s.kind == createNode, SetData: s.kind == setData, SetACL: s.kind == setACL,
				FinishACL: s.kind == finishACL, RaiseSequence: s.kind == raiseSequence, Delete: s.kind == deleteNode}
			if !d.RaiseSequence {
				d.Content = contentChecksum(s.Node)
				d.Czxid, d.Mzxid, d.Aversion = s.plannedStat.Czxid, s.plannedStat.Mzxid, s.plannedStat.Aversion
			}
			parts.add(&d)
		}
	}
	return func(yield func(*Decision) bool) {
		c := newCursor(parts.all)
		defer c.stop()
		for d := c.take(""); d != nil; d = c.take("") {
			for part := c.take(d.key()); part != nil; part = c.take(d.key()) {
				d.merge(part)
			}
			if !yield(d) {
				return
			}
		}
	}
}

// merge adds another write of the same znode.
func (d *Decision) merge(o *Decision) {
	d.Skip = d.Skip || o.Skip
	d.Conflict = d.Conflict || o.Conflict
	d.Create = d.Create || o.Create
	d.SetData = d.SetData || o.SetData
	d.SetACL = d.SetACL || o.SetACL
	d.FinishACL = d.FinishACL || o.FinishACL
	d.RaiseSequence = d.RaiseSequence || o.RaiseSequence
	d.Delete = d.Delete || o.Delete
	if o.Content != "" {
		d.Content, d.Czxid, d.Mzxid, d.Aversion = o.Content, o.Czxid, o.Mzxid, o.Aversion
	}
}

// contentChecksum leaves out a node's counters, which grow with every write to the original znode.
func contentChecksum(n *Node) string {
	h, acl := sha256.New(), n.ACL
	if n.inheritsACL {
		acl = nil
	}
	fmt.Fprint(h, stablefmt.Sprintf("%d %d %q %t ", n.Kind, n.TTL, acl, n.Data == nil))
	h.Write(n.Data)
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}

func (d *Decision) writes() bool {
	return d.Create || d.SetData || d.SetACL || d.FinishACL || d.RaiseSequence || d.Delete
}

// allowsDelete reports whether the plan deletes a znode, and has compared it in this state.
func (d *Decision) allowsDelete(live wire.Stat) bool {
	return d.Delete && live.Czxid == d.Czxid && live.Mzxid == d.Mzxid && live.Aversion == d.Aversion
}

// allowsOverwrite reports whether a znode, whose data or ACL differ from the node's, is as the plan has compared it, or as
// an interrupted run of the plan has left it.
func (d *Decision) allowsOverwrite(n *Node, live *state, dataDiffer, aclDiffers bool) bool {
	switch {
	case d.Content != contentChecksum(n):
		return false
	case d.Create:
		return awaitsData(n, live)
	case live.stat.Czxid != d.Czxid || live.stat.Aversion != d.Aversion:
		return false
	case aclDiffers && !d.SetACL:
		return false
	case dataDiffer:
		return d.SetData && live.stat.Mzxid == d.Mzxid
	}
	return d.SetData || live.stat.Mzxid == d.Mzxid
}

// ID returns a checksum of the plan's writes, and of their conditions.
func (s *SavedPlan) ID() string {
	h := sha256.New()
	for d := range s.decisions {
		if d.writes() {
			fmt.Fprint(h, stablefmt.Sprintf("%q %t %t %t %t %t %s %d %d %d\n",
				d.Path, d.Create, d.SetData, d.SetACL, d.FinishACL, d.RaiseSequence, d.Content, d.Czxid, d.Mzxid, d.Aversion))
		}
		if d.Delete {
			fmt.Fprintln(h, "delete")
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}
