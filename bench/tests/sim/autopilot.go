package sim

import (
	"slices"
	"time"

	"troupe/actors/config"
	"troupe/cluster/autopilot"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// This file drives autopilot.Autopilot and bootstrap.MemberState for the members of a self-managed ensemble.

// memberRuntime is the in-memory state of a self-managed member.
type memberRuntime struct {
	autopilot     *autopilot.Autopilot
	autopilotTerm int                   // the leadership (node.roleID) for which the autopilot was created
	lastProposal  membership.Membership // the last membership that the autopilot proposed
	leaving       bool                  // this process has asked to leave
	peerLocator
}

// runsAutopilot reports whether the server is the leader and runs the autopilot, which adds, promotes and removes
// members automatically.
func (n *node) runsAutopilot() bool {
	return n.leader != nil && n.autopilot != nil && n.autopilotTerm == n.roleID
}

// runAutopilot proposes the next automatic membership change, if this server is the leader.
func (n *node) runAutopilot() {
	if n.leader == nil || !n.selfManaged || n.standalone {
		return
	}
	if !n.runsAutopilot() {
		n.autopilotTerm, n.lastProposal = n.roleID, membership.Membership{}
		n.autopilot = autopilot.New(autopilot.Options{Self: n.id, StabilizationTime: time.Second, BatchWindow: 200 * time.Millisecond,
			ReplaceAfter: 2 * time.Second})
	}
	c := n.autopilot.Reconcile(n.autopilotView())
	if c == nil {
		return
	}
	n.tracef("changes the list: %s", c.Reason)
	n.w.summarize("server %d changes the membership: %s", n.id, c.Reason)
	q := c.ReconfigRequest(n.activeView().Version)
	n.lastProposal = membership.Membership{Servers: c.Servers()}
	n.order([]schema.Record{sessions.NewInternalRecord(0, 0, q)})
	n.w.maybeCrash(n)
}

// autopilotView returns the leader's view of the ensemble, from which the autopilot decides on membership changes.
func (n *node) autopilotView() autopilot.LeaderView {
	active := n.activeView()
	v := autopilot.NewLeaderView(active, n.leader.Stats().Progress, n.leader.Electorate())
	v.Now = n.now()
	v.NeedsRemovedServers = !n.w.o.PlantedBug.isConfigFinal(active.Version, n.leader.LastCommitted())
	v.AddressChanges = n.moves
	v.MembershipNotLogged = n.disk.restore.ID != "" && active.Version == 0
	if !n.leader.Serving() {
		v.BlockedReason = "the leader does not serve yet"
	}
	return v
}

// validateAutopilotReconfig validates a reconfig request of the autopilot, as the tree does in a real server.
func (n *node) validateAutopilotReconfig(q *wire.Reconfig) zab.ReconfigValidated {
	active := n.activeView()
	v := zab.ReconfigValidated{OldMembership: active.String(), Guarded: true}
	if !config.MatchesConfigVersion(q.ConfigID, active.Version) {
		v.Err = wire.BadVersion
		return v
	}
	next, err := membership.Reconfigure(active.Membership, q, membership.Rules{AssignsServerIDs: true})
	v.NewMembership = next.String()
	if err != nil {
		n.w.fail(MembershipSafety, "%v proposes an invalid membership: %v", n, err)
	}
	return v
}

// storeMemberState updates the membership file after a disk write's delay.
func (n *node) storeMemberState(serves bool, servedFor time.Duration) {
	if !n.selfManaged || n.standalone {
		return
	}
	if n.w.o.PlantedBug == ForgetLeaveRequest {
		servedFor = bootstrap.LeaveRequestExpiry
	}
	n.after(n.w.randUpTo(2*n.w.params.fsyncLatency), func() {
		c, version := n.config()
		if n.disk.memberState.Observe(bootstrap.MembershipObservation{Config: c.text, InMembership: slices.Contains(c.quorum.AllServers(), n.id),
			ConfigIsFinal: serves && n.w.o.PlantedBug.isConfigFinal(version, n.tree.AppliedZxid()), ServedFor: servedFor, Leaving: n.leaving}) {
			n.restart()
		}
	})
}

// trackPendingLeave is called when the server starts serving. It keeps updating the membership file while the server's
// request to leave the ensemble is pending.
func (n *node) trackPendingLeave() {
	term, since := n.roleID, n.now()
	var again func()
	again = func() {
		if n.roleID == term && n.disk.memberState.Leaving {
			n.storeMemberState(true, n.now()-since)
			n.after(500*time.Millisecond, again)
		}
	}
	n.storeMemberState(true, 0)
	again()
}

// leave asks the leader to remove this server, retries until it has, and then calls left.
func (n *node) leave(left func()) {
	n.leaving = true
	n.disk.memberState.RequestLeave()
	n.exchangeNodeInfo(n.leaderAddress(), peermsg.NodeInfo{Request: peermsg.RequestLeave, ID: n.id}, func(c *peermsg.NodeInfo) {
		if c != nil && c.AssignedID != 0 {
			n.disk.memberState.ConfirmLeave()
			left()
			return
		}
		n.after(retryPause, func() { n.leave(left) })
	})
}
