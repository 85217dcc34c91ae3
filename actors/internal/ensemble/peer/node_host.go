package peer

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/explain"
	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/elector"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/state"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// host implements node.Host while the peer handles one message.
type host struct {
	*Peer
	actorContext actor.Context
}

// perform executes the node state machine's effects, after publishing its status to the links' goroutines.
func (p *Peer) perform(c actor.Context, effects []node.Effect) {
	p.publishStatus()
	if p.o.OnLeftBehind != nil {
		p.o.OnLeftBehind(p.node.IsLeftBehind())
	}
	node.PerformEffects(p.node, host{p, c}, effects)
	p.reviewSilence(c)
	p.reviewClientWait(c)
}

func (p *Peer) publishStatus() {
	status := p.node.Status()
	p.status.Store(&status)
}

func (p *Peer) localState() node.LocalState {
	if p.o.Ensemble == nil {
		return node.LocalState{}
	}
	local := p.o.Ensemble.LocalState()
	local.RoleMayBeStale = p.o.RoleMayBeStale != nil && p.o.RoleMayBeStale()
	return local
}

// LocalState implements node.Host.
func (h host) LocalState() node.LocalState { return h.localState() }

// After implements node.Host.
func (h host) After(delay time.Duration, event func() []node.Effect) {
	if delay >= time.Second { // such as the tick; a short delay may be part of a failover
		delay = coalesce.Round(delay)
	}
	sendAfter(h.actorContext, delay, &timer{event})
}

// FlushLog implements node.Host.
func (h host) FlushLog() { h.requestLogFlush(h.actorContext) }

// ResetEpochs implements node.Host.
func (h host) ResetEpochs() { h.actorContext.Send(h.o.Log, &txlog.ResetEpochs{}) }

// StartElection implements node.Host.
func (h host) StartElection(f node.StartElection) {
	h.position.Load(f.Disk)
	h.reviewOptionalLinks(h.actorContext) // the log may have an uncommitted promotion
	h.actorContext.Send(h.elector, &elector.StartElection{ElectionID: f.ElectionID, StartElection: f.For(&h.position)})
}

// ReloadDiskState implements node.Host.
func (h host) ReloadDiskState(f node.ReloadDiskState) {
	h.position.Load(f.Disk)
	h.actorContext.Send(h.elector, &elector.PositionChanged{LogPosition: h.position.LogPosition()})
}

// ResignLeadership implements node.Host.
func (h host) ResignLeadership() { h.actorContext.Send(h.elector, &elector.SteppedDown{}) }

// StartRole implements node.Host.
func (h host) StartRole(f node.StartRole) { h.startRole(h.actorContext, f) }

// Serve implements node.Host.
func (h host) Serve(f node.Serve) { h.serve(h.actorContext, f) }

// Suspend implements node.Host.
func (h host) Suspend() { h.suspend(h.actorContext) }

// StopRole implements node.Host.
func (h host) StopRole(f node.StopRole) {
	h.actorContext.Send(h.role, &role.Shutdown{Handover: f.Handover, Cause: h.shutdownCause(f)})
}

// StopReadOnlyRole implements node.Host.
func (h host) StopReadOnlyRole() { h.actorContext.Stop(h.readOnly) }

// EndReadOnlyMode implements node.Host.
func (h host) EndReadOnlyMode() { h.leaveReadOnly(h.actorContext) }

// Send implements node.Host.
func (h host) Send(f zab.Send) { h.send(f.To, f.Message) }

// Probe implements node.Host.
func (h host) Probe(address string) {
	self := h.actorContext.Self()
	root := h.actorContext.ActorSystem().Root
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
		defer cancel()
		root.Send(self, &probeAnswered{address, h.o.Ensemble.Probe(ctx, address, h.lineage())})
	}()
}

// QueryMember implements node.Host.
func (h host) QueryMember(f node.QueryMember) {
	self := h.actorContext.Self()
	root := h.actorContext.ActorSystem().Root
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
		defer cancel()
		root.Send(self, &queryAnswered{f.Member, h.o.Ensemble.Query(ctx, f)})
	}()
}

// Discover implements node.Host.
func (h host) Discover() {
	self := h.actorContext.Self()
	root := h.actorContext.ActorSystem().Root
	go func() { root.Send(self, &addressesDiscovered{h.o.Ensemble.Discover(context.Background())}) }()
}

// DropLinks implements node.Host.
func (h host) DropLinks() {
	for _, l := range h.links {
		h.actorContext.Send(l, &link.Disconnect{Reason: "another process has this server's id"})
	}
}

// CloseLinksAndStop implements node.Host.
func (h host) CloseLinksAndStop() {
	for _, l := range h.links {
		h.actorContext.Send(l, &link.Goodbye{})
	}
	h.storeCommitted(h.actorContext)
	// Route the reply through the log actor, so that every applied record is durable before the replica closes the log.
	h.actorContext.Send(h.o.Log, &txlog.Barrier{To: h.actorContext.Parent(), Message: &Stopped{}})
}

// ReportUnresolvedDigestMismatch implements node.Host.
func (h host) ReportUnresolvedDigestMismatch(why string) {
	mismatch := reason.DigestMismatch.New("the servers' trees differ, and no majority has the same one")
	event.Event{Type: event.DigestMismatch, Detail: mismatch.Text}.Emit(h.o.Events, h.o.Logger).Str("why", why).Msg(mismatch.Text)
	h.actorContext.Send(h.actorContext.Parent(), &Unavailable{Why: mismatch})
}

// ReportFenced implements node.Host.
func (h host) ReportFenced(f node.ReportFenced) {
	why := reason.Fenced.New(describeEnsemble(*f.Peer), describeData(f.Self))
	message := "split brain: this server has stopped serving"
	kind := event.SplitBrain
	if f.Duplicate {
		why = explain.DuplicateID(h.o.Self, f.Peer.Address)
		message = "another process has this server's id, so this server does not vote or serve"
		kind = event.DuplicateID
		h.o.Ensemble.WithdrawFromDiscovery()
	}
	event.Event{Type: kind, Detail: why.Text}.Emit(h.o.Events, h.o.Logger).Str("why", why.Text).Msg(message)
	h.actorContext.Send(h.actorContext.Parent(), &Unavailable{Why: why})
}

// ReportSplitBrain implements node.Host.
func (h host) ReportSplitBrain(f node.ReportSplitBrain) {
	if f.Peer == nil {
		h.clearSplitBrain()
		event.SplitBrainEnded.Emit(h.o.Events, h.o.Logger).Msg("the split brain warning is cleared: the other ensemble no longer answers")
		return
	}
	other := describeEnsemble(*f.Peer)
	if len(f.Cloned) > 0 {
		other += fmt.Sprintf("; each side has its own process of %s, so look for a clone", quorum.NameServers(f.Cloned))
	}
	what := reason.SplitBrain.New(other)
	key := state.SplitBrainWarningKey
	obsolete := state.TwoLeadersKey
	if f.SameClusterServes {
		key, obsolete = obsolete, key
	}
	h.o.Ensemble.SetPeerWarning(key, what)
	h.o.Ensemble.SetPeerWarning(obsolete, health.Reason{})
	event.Event{Type: event.SplitBrain, Detail: other}.Emit(h.o.Events, h.o.Logger).Str("address", f.Peer.Address).Msg(what.Text)
}

// ReportLostWrites implements node.Host.
func (h host) ReportLostWrites(reports []peermsg.LostWrites) { h.o.OnLostWrites(reports) }

// ReportAbsentVoters implements node.Host.
func (h host) ReportAbsentVoters(voters []wire.ServerID) { h.o.Ensemble.WarnOfAbsentVoters(voters) }

// StoreAbsentVoters implements node.Host.
func (h host) StoreAbsentVoters(voters []wire.ServerID) { h.o.Ensemble.StoreAbsentVoters(voters) }

// ReportRecovery implements node.Host.
func (h host) ReportRecovery(f node.ReportRecovery) {
	outcome := "they are a quorum of the former voters, so no acknowledged write is lost unless a disk is an older copy"
	if f.MayHaveLostWrites {
		outcome = "acknowledged writes that only other disks had may be lost"
	}
	detail := fmt.Sprintf("zxid %v, from the disks of the former servers %v: %s", f.Zxid, f.Disks, outcome)
	event.Event{Type: event.RecoveryElected, Detail: detail}.Emit(h.o.Events, h.o.Logger).Str("detail", detail).
		Bool("may_have_lost_writes", f.MayHaveLostWrites).Msg("this server has the newest of the recovered disks, and the ensemble continues from it")
}

// ReportFencedCopy implements node.Host.
func (h host) ReportFencedCopy(f node.ReportFencedCopy) {
	var warning health.Reason
	if f.Copy != nil {
		warning = reason.FencedCopy.New(f.Copy.Server, f.Copy.SourceHost)
		h.o.Logger.Warn().Str("code", reason.FencedCopy.Code()).Int64("peer", int64(f.Copy.Server)).Msg(warning.Text)
	}
	h.o.Ensemble.SetPeerWarning(state.FencedCopyKey, warning)
}
