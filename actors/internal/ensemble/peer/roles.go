package peer

import (
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/inject"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/elector"
	"troupe/actors/internal/ensemble/follower"
	"troupe/actors/internal/ensemble/leader"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// sendAfter sends m to the peer after d.
func sendAfter(c actor.Context, d time.Duration, m any) {
	self := c.Self()
	root := c.ActorSystem().Root
	time.AfterFunc(d, func() { root.Send(self, m) })
}

// requestLogFlush asks the log actor to flush. The election starts only after the flush, so that this server's vote carries
// the last zxid that is durable.
func (p *Peer) requestLogFlush(c actor.Context) {
	if p.unavailableSince.IsZero() {
		p.unavailableSince = time.Now()
		p.scheduleStatusReport(c, firstReminder, firstLogged)
	}
	p.o.OnElected(wire.Nobody)
	p.storeCommitted(c)
	c.Request(p.o.Log, &txlog.Flush{})
}

// storeCommitted has the log store what the last role has applied since its last tick.
func (p *Peer) storeCommitted(c actor.Context) {
	if z := p.position.CommittedZxid; z != 0 {
		c.Send(p.o.Log, &txlog.StoreCommitted{Zxid: z})
	}
}

func (p *Peer) onFlushed(c actor.Context, m *txlog.Flushed) {
	p.perform(c, p.node.OnLogFlushed(zab.DiskState{AcceptedEpoch: m.AcceptedEpoch, CurrentEpoch: m.CurrentEpoch, LastZxid: m.LastZxid,
		EpochEnds: m.EpochEnds, History: m.History, Runs: m.Runs, ClusterID: m.ClusterID,
		LogIntact: m.LogIntact, Imported: m.OnlyImportedData, UnverifiedImport: m.UnverifiedImport, TrustEmptyServers: p.o.TrustEmptyServers,
		Recovered: p.o.Recovered, CountsByFile: p.servers().CountsByFile()}))
}

// startRole spawns the leader or follower actor after an election.
func (p *Peer) startRole(c actor.Context, f node.StartRole) {
	p.o.OnElected(f.Leader)
	p.position.NeedSnapshot = p.node.NeedSnapshot()
	if f.Leader == p.o.Self {
		o := p.o.Leader
		o.Zab.TenureID = rand.Uint64()
		o.Position = p.position
		o.Senders = p.senders
		o.Zab.Flags = p.recordFlags()
		o.Deadlines = p.deadlines
		o.IsCutOff = p.silences.IsCutOff
		p.role = p.spawn(c, "leader", func() actor.Actor { return leader.New(o) })
	} else {
		o := p.o.Follower
		o.Position = p.position
		o.Senders = p.senders
		o.Zab.LeaderListed = p.listedRules[f.Leader]
		o.LeaderRecovery = p.recoveries[f.Leader]
		o.IsCutOff = p.silences.IsCutOff
		o.Zab.Leader = f.Leader
		o.Zab.JoinID = p.node.NextJoinID(f.Leader, inject.Wall().UnixNano())
		o.Zab.Voter = p.servers().IsVoter(p.o.Self)
		p.role = p.spawn(c, "follower", func() actor.Actor { return follower.New(o) })
		if !p.reachable[f.Leader] {
			c.Send(p.role, &role.PeerDisconnected{Peer: f.Leader})
		}
	}
	for _, j := range f.Joiners {
		c.Send(p.role, received(j.From, j.Info))
	}
	// From now on the links deliver directly to the role. Earlier messages still pass through the peer and may arrive
	// after later ones; the role recognizes those of earlier join attempts by their JoinID.
	p.route.Store(p.role)
}

// isLeader reports whether this server is the elected leader.
func (p *Peer) isLeader() bool { return p.node.Leader() == p.o.Self }

func (p *Peer) onServing(c actor.Context, m *role.Serving) {
	if p.role != nil && m.Role.Equal(p.role) {
		p.servingPosition = m.LogPosition
		p.perform(c, p.node.OnRoleServing())
	}
}

// serve starts serving clients: it hands the local sessions to the leader or follower, and tells the elector and the
// replica.
func (p *Peer) serve(c actor.Context, f node.Serve) {
	if p.o.LocalSessions != nil {
		p.o.LocalSessions.MarkGlobal(p.offlineSessions)
		p.offlineSessions = nil
		c.Send(p.role, &clients.OwnLocalSessions{Sessions: p.o.LocalSessions})
	}
	p.divergence = ""
	p.deadlines = role.Deadlines{}
	mode := p.mode()
	p.o.OnRoleChange(mode)
	if f.FirstOfLeadership {
		e := event.Event{Type: event.Serving}
		if p.o.Ensemble != nil {
			e.Server = p.node.Leader()
			e.Epoch = p.servingPosition.CurrentEpoch
		}
		e.Emit(p.o.Events, p.o.Logger).Str("mode", string(mode)).Int64("leader", int64(p.node.Leader())).
			Uint32("epoch", uint32(p.servingPosition.CurrentEpoch)).
			Dur("took_ms", time.Since(p.unavailableSince)).Msg("the ensemble has a leader; serving clients")
	}
	p.unavailableSince = time.Time{}
	c.Send(p.elector, &elector.PositionChanged{LogPosition: p.servingPosition})
	c.Send(c.Parent(), &Serving{Role: p.role})
}

func (p *Peer) suspend(c actor.Context) {
	p.o.OnRoleChange(state.RoleNone)
	p.o.OnCutOff(health.Reason{})
	c.Send(c.Parent(), &Suspended{})
}

// reviewClientWait disconnects the clients that wait for a leader, once the node has no hope of serving them soon.
func (p *Peer) reviewClientWait(c actor.Context) {
	now := time.Since(p.started)
	turnsAway := p.clientWait.TurnsAway(p.node, now)
	if p.clientWait.RefusesNewSessions(p.node, p.servers(), now) || turnsAway {
		c.Send(c.Parent(), &role.TurnAwayClients{OnlyNew: !turnsAway})
	}
}

func (p *Peer) mode() state.Role {
	switch {
	case p.o.Ensemble == nil:
		return state.RoleStandalone
	case p.isLeader():
		return state.RoleLeader
	case !p.servers().IsVoter(p.o.Self):
		return state.RoleObserver
	}
	return state.RoleFollower
}

// eventCauses has the cause of the next election for each way in which a role ends.
var eventCauses = map[peermsg.LeaveCause]event.Cause{
	peermsg.LeaveOther:             event.CauseOther,
	peermsg.LeaveStopped:           event.CauseLeaderStopped,
	peermsg.LeaveQuorumLost:        event.CauseLeaderLostQuorum,
	peermsg.LeaveLeaderUnreachable: event.CauseLeaderUnreachable,
	peermsg.LeaveHandover:          event.CauseHandover,
	peermsg.LeaveByOperator:        event.CauseOperator,
	peermsg.LeaveSlowDisk:          event.CauseSlowDisk,
	peermsg.LeaveSlowLinks:         event.CauseSlowLinks,
	peermsg.LeaveRemoved:           event.CauseLeaderRemoved,
	peermsg.LeaveSuperseded:        event.CauseLeaderSuperseded,
	peermsg.LeaveDiverged:          event.CauseDataDiverged,
}

// shutdownCause returns why the node stops its role. A leader that has decided on a transfer keeps that transfer's cause.
func (p *Peer) shutdownCause(f node.StopRole) peermsg.LeaveCause {
	switch {
	case p.node.ShuttingDown():
		return peermsg.LeaveStopped
	case f.Handover:
		return peermsg.LeaveByOperator
	}
	return peermsg.LeaveSuperseded // it is fenced, or its configuration is stale
}

// onRoleEnded stops a role that has ended, and keeps its state for the next one.
func (p *Peer) onRoleEnded(c actor.Context, m *role.Ended) {
	if p.role == nil || !m.Role.Equal(p.role) {
		return
	}
	c.Stop(p.role)
	e := event.Event{Type: event.RoleEnded, Cause: eventCauses[m.Cause], Detail: m.Reason}
	// An import applies all of ZooKeeper's log, which may end with writes that were never committed. A server that finds
	// this out during synchronization has no wrong data.
	importedUncommittedWrites := p.position.Imported && !p.node.IsServing()
	if m.Halt || (m.NeedSnapshot && !importedUncommittedWrites) {
		e.Type = event.DigestMismatch
		p.o.OnDigestMismatch()
	}
	e.Emit(p.o.Events, p.o.Logger).Str("role", string(p.mode())).Str("why", m.Reason).Msg("this server has left its role as leader or follower")
	p.role = nil
	p.route.Store(nil)
	p.position.RestoreRetainedState(m.CarryOver)
	if m.Deadlines.Sessions != nil {
		p.deadlines = m.Deadlines
	}
	p.offlineSessions = append(p.offlineSessions, m.CreatedSessions...)
	p.perform(c, p.node.RoleEnded(zab.RoleEnded{Cause: m.Cause, Reason: m.Reason, NeedSnapshot: m.NeedSnapshot, Halt: m.Halt,
		SuspendCandidacy: m.SuspendCandidacy}))
	if m.Lagged {
		c.Send(c.Parent(), &role.TurnAwayClients{})
	}
}
