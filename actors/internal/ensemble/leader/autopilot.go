package leader

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/data/tree"
	"troupe/cluster/autopilot"
	"troupe/cluster/membership"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// AutopilotOptions configure automatic membership changes by the leader, for an ensemble without server.N lines.
type AutopilotOptions struct {
	autopilot.Options
	Membership func() *membership.View // returns the active membership
	// CompleteLeaderView adds the replica's information, such as members' address changes, to the autopilot's input.
	CompleteLeaderView func(*autopilot.LeaderView)
	OnChange           func()                  // called when a membership change is proposed
	OnHealth           func(membership.Health) // called at each tick, for status and metrics
}

// autopilotState is the leader's state for automatic membership changes.
type autopilotState struct {
	pilot        *autopilot.Autopilot
	lastProposal wire.Request // the last reconfig that the leader itself proposed; nil if there was none
}

// autopilotView returns the autopilot's input: the members, their replication progress, and any reason why membership
// changes are blocked.
func (l *Leader) autopilotView() autopilot.LeaderView {
	active := l.o.Autopilot.Membership()
	v := autopilot.NewLeaderView(active, l.zab.Stats().Progress, l.zab.Electorate())
	v.Now = l.now()
	v.NeedsRemovedServers = !membership.ReconfigIsComplete(active.Version, l.zab.LastCommitted())
	switch {
	case !l.zab.Serving():
		v.BlockedReason = "the leader is not serving yet"
	case active.Groups.IsHierarchical():
		v.BlockedReason = "the membership has groups or weights, so only reconfig can change it"
	}
	l.o.Autopilot.CompleteLeaderView(&v)
	return v
}

// runAutopilot proposes a membership change if one is due.
func (l *Leader) runAutopilot(c actor.Context) {
	if l.pilot == nil {
		return
	}
	view := l.autopilotView()
	change := l.pilot.Reconcile(view)
	l.o.Autopilot.OnHealth(l.pilot.Health(view))
	if change == nil {
		return
	}
	l.o.Autopilot.OnChange()
	l.proposeMembership(c, change)
}

// proposeMembership proposes a new membership, as a client's reconfig would.
func (l *Leader) proposeMembership(c actor.Context, change *autopilot.MembershipChange) {
	l.lastProposal = change.ReconfigRequest(l.o.Autopilot.Membership().Version)
	l.o.Logger.Info().Str("code", "membership_change_proposed").Str("why", change.Reason).Strs("servers", membership.FormatLines(change.Servers())).
		Msg("the leader proposes a membership change")
	l.submit(c, []schema.Record{sessions.NewInternalRecord(0, 0, l.lastProposal)})
}

// receiveMembership dispatches the messages that concern membership changes.
func (l *Leader) receiveMembership(c actor.Context) {
	switch m := c.Message().(type) {
	case *tree.MembershipInfo:
		l.onMembershipInfo(c, m)
	case *addressesProbed:
		l.onAddressesProbed(c, m)
	case *MembershipRequest:
		l.onMembershipRequest(c, m)
	}
}

// onMembershipRequest answers a server's request to join or leave the ensemble, or to pause or resume the autopilot.
func (l *Leader) onMembershipRequest(c actor.Context, m *MembershipRequest) {
	if l.pilot == nil {
		c.Respond(&MembershipReply{PendingReason: "this ensemble is not self-managed (it does not use ensemble.servers), " +
			"so only reconfig can change its membership"})
		return
	}
	v := l.autopilotView()
	if holds := m.Kind == peermsg.RequestPauseAutopilot; holds || m.Kind == peermsg.RequestResumeAutopilot {
		if v.Paused == holds {
			c.Respond(&MembershipReply{ServerID: m.ID})
			return
		}
		l.proposeMembership(c,
			&autopilot.MembershipChange{Members: v.Members, HighestAssignedID: v.HighestAssignedID, Paused: holds,
				Reason: "an operator wants to " + string(m.Kind) + " automatic membership changes"})
		c.Respond(&MembershipReply{PendingReason: "a membership change is in progress"})
		return
	}
	number, why := l.pilot.HandleRequest(m.Request, v)
	c.Respond(&MembershipReply{number, why})
}
