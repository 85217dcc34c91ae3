package subtree

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"troupe/wire"
)

// Decision is what a plan has shown for a znode, with the state of the znode that it has compared.
type Decision struct {
	Path exactString `json:"path"`

	Skip          bool `json:"skip,omitempty"`
	Create        bool `json:"create,omitempty"`
	SetData       bool `json:"set_data,omitempty"`
	SetACL        bool `json:"set_acl,omitempty"`
	FinishACL     bool `json:"finish_acl,omitempty"`
	RaiseSequence bool `json:"raise_sequence,omitempty"`

	// Content is a checksum of what is to be written.
	Content  string    `json:"content,omitempty"`
	Czxid    wire.Zxid `json:"czxid,omitempty"`
	Mzxid    wire.Zxid `json:"mzxid,omitempty"`
	Aversion int32     `json:"aversion,omitempty"`
}

// Decisions returns the plan's decisions, depth first. There is none for a znode that is identical, or differs and is kept.
func (p *Plan) Decisions() []Decision {
	all, index := []Decision{}, make(map[string]int)
	at := func(path string) *Decision {
		if _, exists := index[path]; !exists {
			index[path] = len(all)
			all = append(all, Decision{Path: exactString(path)})
		}
		return &all[index[path]]
	}
	for _, c := range p.Changes {
		if c.Action == Skip || c.Action == Conflict {
			at(c.Path).Skip = true
		}
	}
	for _, s := range slices.Concat(p.writes, p.finalACLChanges) {
		d := at(s.Path)
		switch s.kind {
		case createNode:
			d.Create = true
		case setData:
			d.SetData = true
		case setACL:
			d.SetACL = true
		case finishACL:
			d.FinishACL = true
		case raiseSequence:
			d.RaiseSequence = true
			continue
		}
		d.Content = contentChecksum(s.Node)
		d.Czxid, d.Mzxid, d.Aversion = s.plannedStat.Czxid, s.plannedStat.Mzxid, s.plannedStat.Aversion
	}
	slices.SortFunc(all, func(a, b Decision) int { return ComparePaths(string(a.Path), string(b.Path)) })
	return all
}

// contentChecksum leaves out a node's counters, which grow with every write to the original znode.
func contentChecksum(n *Node) string {
	h := sha256.New()
	fmt.Fprintf(h, "%d %d %q %t ", n.Kind, n.TTL, n.ACL, n.Data == nil)
	h.Write(n.Data)
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}

func (d *Decision) writes() bool {
	return d.Create || d.SetData || d.SetACL || d.FinishACL || d.RaiseSequence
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

// PlanID returns a checksum of the writes among the decisions, and of their conditions.
func PlanID(decisions []Decision) string {
	h := sha256.New()
	for _, d := range decisions {
		if d.writes() {
			fmt.Fprintf(h, "%q %t %t %t %t %t %s %d %d %d\n",
				d.Path, d.Create, d.SetData, d.SetACL, d.FinishACL, d.RaiseSequence, d.Content, d.Czxid, d.Mzxid, d.Aversion)
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}
