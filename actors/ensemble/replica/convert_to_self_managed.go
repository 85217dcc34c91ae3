package replica

import (
	"cmp"
	"crypto/rand"
	"fmt"

	"troupe/actors/config/serverlist"
	"troupe/cluster/bootstrap"
)

// A member of a static ensemble persists its id and membership as a self-managed server does, although it never reads
// them. That allows a rolling conversion from server.N lines to ensemble.servers, in which each server restarts as the
// same member.

// storeStatic persists the id and the membership of a member of a static ensemble, so that it can later restart as a
// self-managed server.
func (e *ensemble) storeStatic(list serverlist.Membership) {
	cfg := e.r.o.Config
	if !e.listed(list) {
		return
	}
	err := e.updateMemberState(func(p *bootstrap.MemberState) {
		p.DiskID, p.ServerID, p.Config, p.Leaving, p.HasLeft = cmp.Or(p.DiskID, rand.Text()), cfg.MyID, list.String(), false, false
	})
	if err != nil {
		e.r.o.Log.Warn().Str("code", "membership_not_stored").Err(err).Msg("cannot store the membership in dataDir; this matters only if you plan to convert the ensemble from server.N lines to ensemble.servers")
	}
}

// conversionBlocker returns a reason to block the autopilot while some members still use server.N lines instead of
// ensemble.servers, or "" if none does. Blocking it lets the operator roll the conversion back.
func (e *ensemble) conversionBlocker() string {
	for _, s := range e.list.Load().Servers {
		if h := e.r.o.Network.PeerHello(s.ID); h != nil && h.StaticMembership {
			return fmt.Sprintf("a conversion is in progress: server %d does not use ensemble.servers yet", s.ID)
		}
	}
	return ""
}
