package members

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// This file has the requests that this server makes of the leader's autopilot, for an operator.

// onRequest sends a membership request to the leader in the background, and replies to the sender when it has an answer.
func (a *membersActor) onRequest(c actor.Context, m *Request) {
	replyTo := c.Sender()
	switch {
	case !a.o.Config.Gather.Enabled() && m.DeadMember != 0:
		c.Respond(&Reply{Err: errors.New("this ensemble is not self-managed (zoo.cfg does not set ensemble.servers): use 'troupe ensemble remove'")})
		return
	case !a.o.Config.Gather.Enabled():
		c.Respond(&Reply{Err: errors.New("this ensemble is not self-managed (zoo.cfg does not set ensemble.servers): " +
			"change its membership with 'troupe ensemble add' and 'troupe ensemble remove'")})
		return
	case m.DeadMember != 0:
		a.diskUsers.Go(func() { a.root.Send(replyTo, a.forceLeave(m.DeadMember)) })
		return
	}
	a.state.request = m.Request // the leader verifies a request by calling back
	a.publish()
	if m.Request != peermsg.RequestLeave {
		a.diskUsers.Go(func() { a.root.Send(replyTo, &Reply{PendingReason: a.askLeader(a.ctx, m.Request)}) })
		return
	}
	var err error
	stored := a.write(func() { err = a.updateMemberState((*bootstrap.MemberState).RequestLeave) })
	a.diskUsers.Go(func() {
		<-stored
		if err != nil {
			a.root.Send(replyTo, &Reply{Err: err})
		} else if pending := a.askLeader(a.ctx, m.Request); pending != "" {
			a.root.Send(replyTo, &Reply{PendingReason: pending})
		} else {
			a.send(&leaveConfirmed{replyTo})
		}
	})
}

// onLeaveConfirmed persists that this server has left, before the operator learns of it.
func (a *membersActor) onLeaveConfirmed(m *leaveConfirmed) {
	a.write(func() {
		a.root.Send(m.replyTo, &Reply{Err: a.updateMemberState((*bootstrap.MemberState).ConfirmLeave)})
	})
}

// askLeader asks the leader to remove this server, or to pause or resume the autopilot. It returns "" once that is done,
// and otherwise why the request is pending.
func (d *discoveryEndpoint) askLeader(ctx context.Context, request peermsg.MembershipRequest) (pending string) {
	address := d.addresses.leaderAddress()
	if address == "" {
		return "there is no leader"
	}
	var answer peermsg.NodeInfo
	if d.isLeader() {
		answer.AssignedID, answer.PendingReason = d.submitRequest(membership.Request{Kind: request, ID: d.o.Config.MyID})
	} else {
		ctx, cancel := context.WithTimeout(ctx, callbackTimeout)
		defer cancel()
		var err error
		answer, err = d.o.Network.Requests().Discover(ctx, address, d.nodeInfo())
		if err != nil {
			return "the leader does not answer: " + err.Error()
		}
	}
	if answer.AssignedID == 0 {
		return cmp.Or(answer.PendingReason, "the leader has just been asked")
	}
	return ""
}

// forceLeave asks this server's autopilot to remove a member that is down.
func (d *discoveryEndpoint) forceLeave(id wire.ServerID) *Reply {
	switch address := d.addresses.leaderAddress(); {
	case address == "":
		return &Reply{PendingReason: "there is no leader"}
	case !d.isLeader():
		return &Reply{Err: fmt.Errorf("only the leader can force a member to leave: run the command on %s", address)}
	}
	if removed, why := d.submitRequest(membership.Request{Kind: peermsg.RequestLeave, ID: id, Forced: true}); removed == 0 {
		return &Reply{PendingReason: cmp.Or(why, "the removal is in progress")}
	}
	return &Reply{}
}

// isLeader reports whether this server is the elected leader.
func (d *discoveryEndpoint) isLeader() bool {
	return wire.ServerID(d.o.State.Leader.Load()) == d.o.Config.MyID
}
