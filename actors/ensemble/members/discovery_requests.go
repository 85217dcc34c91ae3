package members

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/internal/ensemble/leader"
	"troupe/cluster/discovery"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A member of a self-managed ensemble, whose configuration has no server.N lines, answers discovery requests, and passes
// other servers' requests to join or leave on to the leader role.

// requestTimeout is the timeout of a membership request to the leader.
const requestTimeout = 2 * time.Second

// discoveryEndpoint answers discovery requests, and takes membership requests to the leader.
type discoveryEndpoint struct {
	o         Options
	actors    *actorRefs
	file      *memberFile
	identity  *dataIdentity
	view      *activeView
	addresses *addressBook

	published atomic.Pointer[publishedState] // written by the members actor
}

// answerDiscovery answers a discovery request, which may carry a membership request.
func (d *discoveryEndpoint) answerDiscovery(ctx context.Context, q peerrpc.Caller) peermsg.NodeInfo {
	c := d.nodeInfo()
	d.noteCaller(c, q)
	if q.Info.Request != "" && q.Info.ProcessID != c.ProcessID {
		c.AssignedID, c.PendingReason = d.handleRequest(ctx, q)
		c.Membership = d.view.active.Load().String()
	}
	return c
}

// nodeInfo returns this server's discovery response.
func (d *discoveryEndpoint) nodeInfo() peermsg.NodeInfo {
	state := d.published.Load()
	c := peermsg.NodeInfo{
		ProcessID: d.o.ProcessID, IsMember: !state.withdrawn, ID: d.o.Config.MyID, ClusterID: d.identity.data.Log().ClusterID(),
		Membership: d.view.active.Load().String(), InitialCluster: d.file.stored.InitialCluster, Leader: d.addresses.leaderAddress(),
		DataImported: d.identity.hasOnlyImportedData(), Restore: d.identity.restored.point, Request: state.request,
		HeldAddresses: d.view.hold.current.Load().Addresses(),
	}
	d.addresses.addAddresses(&c)
	return c
}

// handleRequest verifies another server's membership request and submits it.
func (d *discoveryEndpoint) handleRequest(ctx context.Context, q peerrpc.Caller) (wire.ServerID, string) {
	request, err := membership.RequestIn(q.Info)
	if err != nil {
		return 0, "the server's address cannot be parsed: " + err.Error()
	}
	if err := d.verifyRequest(ctx, q, request.Line.CanonicalAddress()); err != nil {
		return 0, err.Error()
	}
	return d.submitRequest(request)
}

// submitRequest submits a membership request to this server's leader role. It returns the server's id once the request is done,
// and otherwise why it is not.
func (d *discoveryEndpoint) submitRequest(q membership.Request) (wire.ServerID, string) {
	answer, err := d.actors.root.RequestFuture(d.actors.peer, &leader.MembershipRequest{Request: q}, requestTimeout).Result()
	if err != nil {
		return 0, "the leader does not answer"
	}
	a, ok := answer.(*leader.MembershipReply)
	if !ok {
		return 0, "this server is not the leader"
	}
	return a.ServerID, a.PendingReason
}

// verifyRequest verifies a membership request by calling back: the same process must answer at the requester's address, with
// the same request. An unauthenticated server may join only from an address in ensemble.servers.
func (d *discoveryEndpoint) verifyRequest(ctx context.Context, q peerrpc.Caller, address string) error {
	if q.Info.Request != peermsg.RequestJoin {
		requester, listed := d.view.active.Load().Server(q.Info.ID)
		if !listed {
			return nil // the requester is no longer a member, so its request changes nothing
		}
		address = d.addresses.addressOf(requester)
	}
	question := d.nodeInfo()
	question.Request = "" // clear the request, or the two servers would call each other back forever
	back, err := d.o.Network.Requests().Discover(ctx, address, question)
	switch {
	// A request to join does not lift the hold. A server of a test system may have production's ensemble.address by mistake,
	// and the call would then announce the copies to production.
	case errors.Is(err, errSelfManagedDialHeld) && q.Info.Request == peermsg.RequestJoin:
		return fmt.Errorf("the members have moved, and may be copies for a test system, so they do not dial their old address %s "+
			"while any member is listed at an old address: give this server another address, "+
			"or remove the members that will not return with 'troupe ensemble force-leave'", address)
	case err != nil:
		return fmt.Errorf("the leader cannot reach this server at %s: %w", address, err)
	case back.ProcessID != q.Info.ProcessID || back.Request != q.Info.Request:
		return fmt.Errorf("the leader connected to this server's advertised address %s, but another server answered: "+
			"set ensemble.address to an address that reaches this server", address)
	case !q.Authenticated && q.Info.Request == peermsg.RequestJoin && !d.isSeed(ctx, address):
		return fmt.Errorf("%s is not among the addresses of ensemble.servers: add it, or set a quorumSecret; "+
			"without a secret, only listed addresses may join", address)
	}
	return nil
}

// isSeed reports whether all IP addresses of an address's host are among those of ensemble.servers.
func (d *discoveryEndpoint) isSeed(ctx context.Context, address string) bool {
	known, err := d.o.resolveSeeds(ctx)
	if err != nil {
		return false
	}
	its := d.ips(ctx, address)
	all := d.ips(ctx, known...)
	return len(its) > 0 && !slices.ContainsFunc(its, func(ip netip.Addr) bool { return !slices.Contains(all, ip) })
}

func (d *discoveryEndpoint) ips(ctx context.Context, addresses ...string) (all []netip.Addr) {
	for _, address := range addresses {
		if host, _, err := net.SplitHostPort(address); err == nil {
			found, _ := d.o.Network.Resolver().LookupHost(ctx, host) // a failed lookup yields no addresses, and so authorizes nothing
			all = append(all, found...)
		}
	}
	return all
}

// noteCaller triggers an address discovery round if a member's discovery request shows a new address or process id. The
// announced address is probed only if the caller has authenticated.
func (d *discoveryEndpoint) noteCaller(own peermsg.NodeInfo, q peerrpc.Caller) {
	h := addressHint{discovery.AdvertisedAddress(own, q.Info), q.Info.ProcessID, q.Authenticated}
	if h.address != "" && d.view.active.Load().Lists(q.Info.ID) {
		if d.view.hold.current.Load().EndsWithDiscoveryBy(q.Info) {
			d.view.hold.current.Store(nil)
		}
		d.actors.send(&callerNoted{q.Info.ID, h})
	}
}

// WithdrawFromDiscovery implements peer.Ensemble.
func (d *discoveryEndpoint) WithdrawFromDiscovery() { d.actors.send(&duplicateDetected{}) }
