package subtree

import (
	"context"
	"fmt"

	"github.com/cespare/xxhash/v2"

	"troupe/wire"
)

// PlanID is a fingerprint of what a Stat cannot date: which znodes were missing when a plan was made, and the versions
// of the ACLs that it would overwrite. If a later plan has the same ID, no znode was deleted and no such ACL was set in
// between. The zero value matches no plan.
type PlanID struct{ missing, acls uint32 }

var emptyPlanID = PlanID{1, 1}

func (id PlanID) String() string { return fmt.Sprintf("%08x%08x", id.missing, id.acls) }

// ParsePlanID parses the result of PlanID.String.
func ParsePlanID(text string) (id PlanID, err error) {
	if _, err := fmt.Sscanf(text, "%8x%8x", &id.missing, &id.acls); err != nil || id.String() != text {
		return PlanID{}, fmt.Errorf("%q is not the id of a plan: want the 16 characters that the plan has printed", text)
	}
	return id, nil
}

// add includes a znode as it was at the zxid of the first plan. One that was created later counts as missing, so that
// the creates of an interrupted run do not change the ID.
func (id *PlanID) add(n *Node, live *state, planned wire.Zxid) {
	switch {
	case n.Kind == wire.Ephemeral || live.code == wire.NoAuth:
	case live.code == wire.NoNode || live.stat.Czxid > planned:
		id.missing += uint32(xxhash.Sum64String(n.Path))
	case !n.IsAboveSubtree && !sameACL(live.acl, n.ACL):
		id.acls += uint32(xxhash.Sum64String(fmt.Sprint(n.Path, " ", live.stat.Aversion)))
	}
}

// compareWithDistrust plans again, and skips the znodes of each kind of change that the ID cannot rule out. It repeats
// that if the ID of the new pass reveals the other kind, too.
func (p *Plan) compareWithDistrust(ctx context.Context, all []*Node) error {
	for {
		missing, acls := p.ID.missing != p.opts.ExpectedID.missing, p.ID.acls != p.opts.ExpectedID.acls
		if (p.distrustMissing || !missing) && (p.distrustACLs || !acls) {
			return nil
		}
		p.distrustMissing, p.distrustACLs = p.distrustMissing || missing, p.distrustACLs || acls
		if err := p.compareAll(ctx, all); err != nil {
			return err
		}
	}
}
