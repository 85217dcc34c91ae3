package replica

import (
	"context"

	"troupe/cluster/discovery"
	"troupe/wire/peermsg"
)

// rejoinLegacyLeader reconnects a member whose address has changed to a leader that runs the old release a337e7b8. Such
// a leader dials only the addresses in the membership, so a rolling upgrade would stall at the first server that
// restarts with a new IP address. That leader does accept a join request from a member: it adds the member at the new
// address as an observer, and promotes it once it has caught up.
func (e *ensemble) rejoinLegacyLeader(ctx context.Context, probes []discovery.ProbeResult) {
	leader, found := discovery.FindOldReleaseLeader(e.nodeInfo(), probes)
	if !found || e.r.o.Network.PeerHello(leader.Info.ID) != nil {
		return
	}
	// The leader verifies a join request by calling back, so this server's discovery response must repeat the request.
	join := peermsg.RequestJoin
	if !e.pendingRequest.CompareAndSwap(nil, &join) {
		return
	}
	defer e.pendingRequest.CompareAndSwap(&join, nil)
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	answer, err := e.r.o.Network.ExchangeNodeInfo(ctx, leader.Address, e.nodeInfo())
	e.r.o.Log.Info().Str("code", "address_change_requested").Int64("leader", int64(leader.Info.ID)).Str("why", answer.PendingReason).Err(err).
		Msg("this server's address has changed, and the leader runs an earlier release: asked the leader to update the address in the membership")
}
