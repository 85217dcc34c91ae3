package peer

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/txlog"
	"troupe/actors/ensemble/elector"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/role"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/zab"
	"troupe/wire"
)

// host implements node.Host while the peer handles one message.
type host struct {
	*Peer
	c actor.Context
}

// perform executes the node state machine's effects, after publishing its status to the links' goroutines.
func (p *Peer) perform(c actor.Context, effects []node.Effect) {
	status := p.node.Status()
	p.status.Store(&status)
	node.PerformEffects(p.node, host{p, c}, effects)
}

func (p *Peer) facts() node.LocalState {
	if p.o.Ensemble == nil {
		return node.LocalState{}
	}
	return p.o.Ensemble.LocalState()
}

// LocalState implements node.Host.
func (h host) LocalState() node.LocalState { return h.facts() }

// After implements node.Host.
func (h host) After(delay time.Duration, event func() []node.Effect) {
	later(h.c, delay, &timer{event})
}

// FlushLog implements node.Host.
func (h host) FlushLog() { h.awaitLog(h.c) }

// ResetEpochs implements node.Host.
func (h host) ResetEpochs() { h.c.Send(h.o.Log, &txlog.ResetEpochs{}) }

// StartElection implements node.Host.
func (h host) StartElection(f node.StartElection) {
	h.position.Load(f.Disk)
	h.c.Send(h.elector, &elector.StartElection{ElectionID: f.ElectionID, LogPosition: h.position.LogPosition(), Config: h.servers(), Ineligible: f.Ineligible,
		UnverifiedImport: h.position.UnverifiedImport, HasServed: f.HasServed, WasEmptied: f.WasEmptied})
}

// ReloadDiskState implements node.Host.
func (h host) ReloadDiskState(f node.ReloadDiskState) {
	h.position.Load(f.Disk)
	h.c.Send(h.elector, &elector.PositionChanged{LogPosition: h.position.LogPosition()})
}

// ResignLeadership implements node.Host.
func (h host) ResignLeadership() { h.c.Send(h.elector, &elector.SteppedDown{}) }

// StartRole implements node.Host.
func (h host) StartRole(f node.StartRole) { h.startRole(h.c, f) }

// Serve implements node.Host.
func (h host) Serve(f node.Serve) { h.serve(h.c, f) }

// Suspend implements node.Host.
func (h host) Suspend() {
	h.position.Config = h.position.Config.WithoutFormerConfigs()
	h.suspend(h.c)
}

// StopRole implements node.Host.
func (h host) StopRole(f node.StopRole) { h.c.Send(h.role, &role.Shutdown{Handover: f.Handover}) }

// StopReadOnlyRole implements node.Host.
func (h host) StopReadOnlyRole() { h.c.Stop(h.readOnly) }

// EndReadOnlyMode implements node.Host.
func (h host) EndReadOnlyMode() { h.leaveReadOnly(h.c) }

// Send implements node.Host.
func (h host) Send(f zab.Send) { h.send(h.c, f.To, f.Message) }

// Probe implements node.Host.
func (h host) Probe(address string) {
	self, root := h.c.Self(), h.c.ActorSystem().Root
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
		defer cancel()
		root.Send(self, &probed{address, h.o.Ensemble.Probe(ctx, address, h.lineage())})
	}()
}

// Discover implements node.Host.
func (h host) Discover() {
	self, root := h.c.Self(), h.c.ActorSystem().Root
	go func() { root.Send(self, &discovered{h.o.Ensemble.Discover(context.Background())}) }()
}

// DropLinks implements node.Host.
func (h host) DropLinks() {
	for _, l := range h.links {
		h.c.Send(l, &link.Disconnect{Reason: "another process has this server's id"})
	}
}

// CloseLinksAndStop implements node.Host.
func (h host) CloseLinksAndStop() {
	for _, l := range h.links {
		h.c.Send(l, &link.Goodbye{})
	}
	// Route the reply through the log actor, so that every applied record is durable before the replica closes the log.
	h.c.Send(h.o.Log, &txlog.Barrier{To: h.c.Parent(), Message: &Stopped{}})
}

// ReportUnresolvedDigestMismatch implements node.Host.
func (h host) ReportUnresolvedDigestMismatch(why string) {
	mismatch := reason.DigestMismatch.New("the servers' trees differ, and no majority has the same one")
	h.o.Logger.Error().Str("code", mismatch.Code).Str("why", why).Msg(mismatch.Text)
	h.c.Send(h.c.Parent(), &Unavailable{Why: mismatch})
}

// ReportFenced implements node.Host.
func (h host) ReportFenced(f node.ReportFenced) {
	why := health.Reason{Code: reason.Fenced.Code(), Text: f.Reason}
	message := "split brain: this server has stopped serving"
	switch {
	case f.Duplicate:
		why, message = h.duplicateReason(f.Peer.Address), "another process has this server's id, so this server does not vote or serve"
		h.o.Ensemble.WithdrawFromDiscovery()
	case f.Peer != nil:
		why = reason.Fenced.New(describe(*f.Peer), describeData(f.Self))
	}
	h.o.Logger.Error().Str("code", why.Code).Str("why", why.Text).Msg(message)
	h.c.Send(h.c.Parent(), &Unavailable{Why: why})
}

// ReportSplitBrain implements node.Host.
func (h host) ReportSplitBrain(f node.ReportSplitBrain) {
	if f.Peer == nil {
		h.o.Ensemble.SetPeerWarning(metrics.SplitBrainWarningKey, health.Reason{})
		h.o.Logger.Info().Str("code", "split_brain_ended").Msg("the split brain warning is cleared: the other ensemble no longer answers")
		return
	}
	what := reason.SplitBrain.New(describe(*f.Peer))
	h.o.Ensemble.SetPeerWarning(metrics.SplitBrainWarningKey, what)
	h.o.Logger.Error().Str("code", reason.SplitBrain.Code()).Str("address", f.Peer.Address).Msg(what.Text)
}

// ReportAbsentVoters implements node.Host.
func (h host) ReportAbsentVoters(voters []wire.ServerID) { h.o.Ensemble.RecordAbsentVoters(voters) }
