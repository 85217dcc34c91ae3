package peer

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/leader"
	"troupe/actors/internal/ensemble/role"
)

// receiveLeadership handles leadership transfer, and forwards membership requests to the leader role.
func (p *Peer) receiveLeadership(c actor.Context) {
	switch m := c.Message().(type) {
	case *StepDown:
		p.perform(c, p.node.StepDownIfLeader(len(p.links) == 0))
	case *RequestLeadership:
		if p.role != nil && !p.isLeader() {
			c.Send(p.role, &role.RequestLeadership{})
		}
	case *role.StepDown:
		if m.Role.Equal(p.role) {
			p.perform(c, p.node.StepDown(len(p.links) == 0))
		}
	case *leader.MembershipRequest:
		if !p.isLeader() {
			c.Respond(&leader.MembershipReply{PendingReason: "this server is not the leader"})
			return
		}
		c.Forward(p.role)
	}
}
