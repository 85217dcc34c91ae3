package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/config/serverlist"
	"troupe/actors/ensemble/leader"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/autopilot"
	"troupe/cluster/bootstrap"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A member of a self-managed ensemble, whose configuration has no server.N lines, persists its own id and the
// membership. It answers discovery requests, and passes requests to join or leave on to the leader role.

const (
	// stabilizationTicks is how many ticks a new server must stay up to date before it is promoted to voter.
	stabilizationTicks = 5
	// requestBatchWindow is how long membership requests are collected into one reconfiguration.
	requestBatchWindow = time.Second
	// requestTimeout is the timeout of a membership request to the leader.
	requestTimeout = 2 * time.Second
	// pendingLeaveInterval is the interval between checkPendingLeave messages.
	pendingLeaveInterval = 500 * time.Millisecond
)

// memberState is the state of a self-managed member.
type memberState struct {
	stored         metadata.Membership                       // the persisted id and membership, as of startup
	pendingRequest atomic.Pointer[peermsg.MembershipRequest] // this server's request to the leader, or nil
	serves         atomic.Pointer[actor.PID]                 // the leader or follower actor that served most recently
	request        func(any) (any, error)                    // asks the peer actor and waits for the reply
	locator        locator
	end            func() // makes the process restart
}

// autopilotOptions returns the options of the leader's autopilot, or nil unless the ensemble is self-managed.
func (r *Replica) autopilotOptions() *leader.AutopilotOptions {
	cfg, e := r.o.Config, r.servers
	if e == nil || !cfg.Gather.Enabled() {
		return nil
	}
	counters := &r.o.Metrics.Ensemble
	return &leader.AutopilotOptions{
		Options:    autopilot.Options{Self: cfg.MyID, StabilizationTime: stabilizationTicks * cfg.TickTime, BatchWindow: requestBatchWindow, ReplaceAfter: cfg.Gather.ReplaceAfter},
		Membership: func() (serverlist.Membership, wire.Zxid) { return *e.list.Load(), wire.Zxid(e.version.Load()) },
		CompleteLeaderView: func(v *autopilot.LeaderView) {
			v.AddressChanges, v.BlockedReason, v.MembershipNotLogged = e.moves(), cmp.Or(v.BlockedReason, e.conversionBlocker()), e.restored.point.ID != "" && e.version.Load() == 0
		},
		OnChange: func() { counters.MembershipChanges.Add(1) },
		OnHealth: func(s membership.Health) { counters.Autopilot.Store(&s) },
	}
}

// answerDiscovery starts answering discovery and membership requests, if the ensemble is self-managed.
func (e *ensemble) answerDiscovery(root *actor.RootContext, peer, server *actor.PID) {
	if !e.r.o.Config.Gather.Enabled() {
		return
	}
	e.end = func() { root.Send(server, &RemovedFromEnsemble{}) }
	e.request = func(m any) (any, error) { return root.RequestFuture(peer, m, requestTimeout).Result() }
	e.startLocating()
	e.r.o.Network.SetDiscoveryHandler(func(ctx context.Context, q link.DiscoveryCaller) peermsg.NodeInfo {
		c := e.nodeInfo()
		e.noteCaller(c, q)
		if q.Info.Request != "" && q.Info.ProcessID != c.ProcessID {
			c.AssignedID, c.PendingReason = e.handleRequest(ctx, q)
			c.Membership = e.list.Load().String()
		}
		return c
	})
}

// nodeInfo returns this server's discovery response.
func (e *ensemble) nodeInfo() peermsg.NodeInfo {
	cfg, list := e.r.o.Config, e.list.Load()
	c := peermsg.NodeInfo{ProcessID: e.r.o.ProcessID, IsMember: !e.withdrawn.Load(), ID: cfg.MyID, ClusterID: e.m.Log().ClusterID(), Membership: list.String(), InitialCluster: e.stored.InitialCluster,
		DataImported: e.hasOnlyImportedData(), Restore: e.restored.point}
	if w := e.pendingRequest.Load(); w != nil {
		c.Request = *w
	}
	c.Leader = e.leader()
	e.addAddresses(&c)
	return c
}

// leader returns the leader's address, "" if there is none.
func (e *ensemble) leader() string {
	id, servers := wire.ServerID(e.r.o.Metrics.Ensemble.Leader.Load()), e.list.Load().Servers
	if i := slices.IndexFunc(servers, func(s serverlist.Server) bool { return s.ID == id }); i >= 0 && e.r.o.Metrics.Role() != "" {
		return e.addressOf(servers[i])
	}
	return ""
}

// handleRequest verifies another server's membership request and submits it.
func (e *ensemble) handleRequest(ctx context.Context, q link.DiscoveryCaller) (wire.ServerID, string) {
	if err := e.verifyRequest(ctx, q); err != nil {
		return 0, err.Error()
	}
	return e.submitRequest(membership.Request{Kind: q.Info.Request, DiskID: q.Info.DiskID, ServerLine: q.Info.ServerLine, ID: q.Info.ID})
}

// submitRequest submits a membership request to this server's leader role. It returns the server's id once the request is done,
// and otherwise why it is not.
func (e *ensemble) submitRequest(q membership.Request) (wire.ServerID, string) {
	answer, err := e.request(&leader.MembershipRequest{Request: q})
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
func (e *ensemble) verifyRequest(ctx context.Context, q link.DiscoveryCaller) error {
	address := membership.QuorumAddress(q.Info.ServerLine)
	if q.Info.Request != peermsg.RequestJoin {
		servers := e.list.Load().Servers
		i := slices.IndexFunc(servers, func(s serverlist.Server) bool { return s.ID == q.Info.ID })
		if i < 0 {
			return nil // the requester is no longer a member, so its request changes nothing
		}
		address = e.addressOf(servers[i])
	} else if l, err := serverlist.ParseServers("server.1=" + q.Info.ServerLine); err != nil {
		return fmt.Errorf("the server's address cannot be parsed: %w", err)
	} else if len(l) != 1 {
		return fmt.Errorf("the server's address has %d server lines; want 1", len(l))
	}
	question := e.nodeInfo()
	question.Request = "" // clear the request, or the two servers would call each other back forever
	back, err := e.r.o.Network.ExchangeNodeInfo(ctx, address, question)
	switch {
	case err != nil:
		return fmt.Errorf("the leader cannot reach this server at %s: %w", address, err)
	case back.ProcessID != q.Info.ProcessID || back.Request != q.Info.Request:
		return fmt.Errorf("the leader connected to this server's advertised address %s, but another server answered: set ensemble.address to an address that reaches this server", address)
	case !q.Authenticated && q.Info.Request == peermsg.RequestJoin && !e.isSeed(ctx, address):
		return fmt.Errorf("%s is not among the addresses of ensemble.servers: add it, or set a quorumSecret; without a secret, only listed addresses may join", address)
	}
	return nil
}

// isSeed reports whether all IP addresses of an address's host are among those of ensemble.servers.
func (e *ensemble) isSeed(ctx context.Context, address string) bool {
	known, err := e.r.seeds(ctx)
	if err != nil {
		return false
	}
	its, all := e.ips(ctx, address), e.ips(ctx, known...)
	return len(its) > 0 && !slices.ContainsFunc(its, func(ip netip.Addr) bool { return !slices.Contains(all, ip) })
}

func (e *ensemble) ips(ctx context.Context, addresses ...string) (all []netip.Addr) {
	for _, address := range addresses {
		if host, _, err := net.SplitHostPort(address); err == nil {
			found, _ := e.r.o.Network.Resolver().LookupHost(ctx, host) // a failed lookup yields no addresses, and so authorizes nothing
			all = append(all, found...)
		}
	}
	return all
}

// RequestMembershipChange asks the leader to remove this server, or to pause or resume the autopilot. It returns ""
// once that is done. Otherwise it returns why the request is pending, and must be called again.
func (e *ensemble) RequestMembershipChange(ctx context.Context, w peermsg.MembershipRequest) (string, error) {
	cfg := e.r.o.Config
	if !cfg.Gather.Enabled() {
		return "", errors.New("this ensemble is not self-managed (zoo.cfg does not set ensemble.servers): change its membership with 'troupe ensemble add' and 'troupe ensemble remove'")
	}
	e.pendingRequest.Store(&w)
	if w == peermsg.RequestLeave {
		if err := e.updateMemberState(func(p *bootstrap.MemberState) { p.RequestLeave() }); err != nil {
			return "", err
		}
	}
	at := e.leader()
	if at == "" {
		return "there is no leader", nil
	}
	if wire.ServerID(e.r.o.Metrics.Ensemble.Leader.Load()) == cfg.MyID {
		number, why := e.submitRequest(membership.Request{Kind: w, ID: cfg.MyID})
		return e.requestResult(w, number, why)
	}
	answer, err := e.r.o.Network.ExchangeNodeInfo(ctx, at, e.nodeInfo())
	if err != nil {
		return "the leader does not answer: " + err.Error(), nil
	}
	return e.requestResult(w, answer.AssignedID, answer.PendingReason)
}

// updateMemberState persists this server's member state when a role starts serving.
func (r *Replica) updateMemberState(c actor.Context, role *actor.PID) {
	if r.servers == nil {
		return
	}
	r.servers.serves.Store(role)
	if r.servers.stored.Leaving || r.o.Config.Gather.Rejoin {
		c.Send(c.Self(), &checkPendingLeave{role, time.Now()})
	}
	r.storeMemberState(0)
}

func (r *Replica) onCheckPendingLeave(c actor.Context, m *checkPendingLeave) {
	e, mode := r.servers, r.o.Metrics.Role()
	if e == nil || r.ending || !m.role.Equal(e.serves.Load()) || mode == "" || mode == metrics.RoleReadOnly {
		return
	}
	servedFor := time.Since(m.since)
	if r.storeMemberState(servedFor); servedFor < bootstrap.LeaveRequestExpiry || !e.listed(*e.list.Load()) {
		self, root := c.Self(), c.ActorSystem().Root
		time.AfterFunc(pendingLeaveInterval, func() { root.Send(self, m) })
	}
}

func (e *ensemble) listed(l serverlist.Membership) bool {
	return slices.ContainsFunc(l.Servers, func(s serverlist.Server) bool { return s.ID == e.r.o.Config.MyID })
}

func (r *Replica) storeMemberState(servedFor time.Duration) {
	e := r.servers
	r.busy.Go(func() { e.storeMemberState(*e.list.Load(), wire.Zxid(e.version.Load()), true, servedFor) })
}

// onMembershipRequest sends a membership request to the leader in the background, and replies to the sender when it has an answer.
func (r *Replica) onMembershipRequest(c actor.Context, m *MembershipRequest) {
	root, to, e := c.ActorSystem().Root, c.Sender(), r.servers
	if e == nil || r.disk == nil || r.ending {
		c.Respond(&MembershipReply{PendingReason: "this server has not joined an ensemble yet"})
		return
	}
	r.busy.Go(func() {
		if m.DeadMember != 0 {
			why, err := e.forceLeave(m.DeadMember)
			root.Send(to, &MembershipReply{why, err})
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), 2*requestTimeout)
		defer cancel()
		why, err := e.RequestMembershipChange(ctx, m.Request)
		root.Send(to, &MembershipReply{why, err})
	})
}

// forceLeave asks this server's autopilot to remove a member that is down. It returns "" once that is done, and
// otherwise why the request is pending.
func (e *ensemble) forceLeave(id wire.ServerID) (string, error) {
	if !e.r.o.Config.Gather.Enabled() {
		return "", errors.New("this ensemble is not self-managed (zoo.cfg does not set ensemble.servers): use 'troupe ensemble remove'")
	}
	switch leaderAddress := e.leader(); {
	case leaderAddress == "":
		return "there is no leader", nil
	case wire.ServerID(e.r.o.Metrics.Ensemble.Leader.Load()) != e.r.o.Config.MyID:
		return "", fmt.Errorf("only the leader can force a member to leave: run the command on %s", leaderAddress)
	}
	if removed, why := e.submitRequest(membership.Request{Kind: peermsg.RequestLeave, ID: id, Forced: true}); removed == 0 {
		return cmp.Or(why, "the removal is in progress"), nil
	}
	return "", nil
}

// requestResult converts the leader's reply to a membership request into the result of RequestMembershipChange. A
// server id of 0 means that the request is still pending. A completed leave is persisted.
func (e *ensemble) requestResult(w peermsg.MembershipRequest, number wire.ServerID, why string) (string, error) {
	switch {
	case number == 0:
		return cmp.Or(why, "the leader has just been asked"), nil
	case w == peermsg.RequestLeave:
		return "", e.updateMemberState(func(p *bootstrap.MemberState) { p.ConfirmLeave() })
	}
	return "", nil
}

// updateMemberState applies change to the persisted member state.
func (e *ensemble) updateMemberState(change func(*bootstrap.MemberState)) error {
	e.storing.Lock()
	defer e.storing.Unlock()
	m, err := metadata.MembershipOf(e.r.o.Config.DataDir, e.r.o.Persistence.Files)
	if err != nil {
		return err
	}
	p := bootstrap.MemberState(m)
	if change(&p); p == bootstrap.MemberState(m) {
		return nil
	}
	return metadata.SetMembership(e.r.o.Config.DataDir, e.r.o.Persistence.Files, metadata.Membership(p))
}

// storeMemberState persists the active membership, which startup needs before the data are recovered, and restarts the
// server if it has to rejoin.
func (e *ensemble) storeMemberState(list serverlist.Membership, version wire.Zxid, serves bool, servedFor time.Duration) {
	cfg := e.r.o.Config
	if !cfg.Gather.Enabled() {
		if e.version.Load() == uint64(version) {
			e.storeStatic(list)
		}
		return
	}
	request := e.pendingRequest.Load()
	o := bootstrap.MembershipObservation{Config: list.String(), InMembership: e.listed(list), ServedFor: servedFor, Leaving: request != nil && *request == peermsg.RequestLeave,
		ConfigIsFinal: serves && membership.ReconfigIsComplete(version, wire.Zxid(e.r.o.Metrics.AppliedZxid.Load()))}
	o.AlwaysRejoin = cfg.Gather.Rejoin
	rejoin, warning := false, health.Reason{}
	if !o.InMembership {
		warning = reason.NotAMember.New()
	}
	err := e.updateMemberState(func(p *bootstrap.MemberState) {
		if e.version.Load() == uint64(version) { // skip the write if a later membership is about to be stored
			rejoin = p.Observe(o)
			e.r.o.Metrics.PeerWarnings.Set(cfg.MyID, warning)
		}
	})
	if err != nil {
		e.r.o.Log.Warn().Str("code", "membership_not_stored").Err(err).Msg("the new membership is active, but could not be stored in dataDir")
	} else if rejoin {
		e.end()
	}
}
