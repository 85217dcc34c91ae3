package replica

import (
	"context"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/recovery"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// systemZnodes is the number of znodes in a tree that no client has written to.
var systemZnodes = int64(znode.New().Counts().Nodes)

// nodeOptions returns the settings of the node state machine.
func (r *Replica) nodeOptions() node.Options {
	cfg := r.o.Config
	if r.servers == nil {
		return node.Options{}
	}
	return node.Options{ProcessID: r.o.ProcessID, ProbeInterval: node.ProbeInterval(cfg.TickTime), InitTimeout: ticks(cfg.InitLimit, cfg),
		Reconfig: cfg.Reconfig, SelfManaged: cfg.Gather.Enabled(), JoinOnly: cfg.StartAsFollower || r.disk.Log().WasEmptied() && !cfg.TrustEmpty}
}

// LocalState implements peer.Ensemble.
func (e *ensemble) LocalState() node.LocalState {
	cfg, log, list := e.r.o.Config, e.m.Log(), e.list.Load()
	f := node.LocalState{AppliedZxid: wire.Zxid(e.r.o.Metrics.AppliedZxid.Load()), Znodes: max(0, e.r.o.Metrics.Znodes.Load()-systemZnodes),
		StandaloneLog: e.m.Fingerprint, Config: list.QuorumConfig(), ConfigVersion: wire.Zxid(e.version.Load()),
		Addresses: map[wire.ServerID]string{cfg.MyID: e.addressOf(cfg.Self())}}
	_, f.CurrentEpoch = log.Epochs()
	f.LastZxid, f.History, f.LogIntact, f.StoredClusterID, f.Imported = recovery.LogEnd(log), log.EpochHistory(), log.IsIntact(), log.ClusterID(), e.id() == importedID
	// With a static membership, an edit of zoo.cfg may also require a quorum of the former voters.
	if f.ConfigVersion == 0 {
		f.Config.Former = e.m.StaticQuorum.Former
	}
	f.HasClientWrites, f.Restored = e.r.hasClientWrites.Load(), e.restored.point.ID != ""
	if cfg.Gather.Enabled() {
		f.CommittedAddresses = make(map[wire.ServerID]string)
		for _, s := range list.Servers {
			f.CommittedAddresses[s.ID] = membership.QuorumAddress(s.FirstQuorumAddress())
		}
	}
	for _, s := range list.Servers {
		f.Addresses[s.ID] = e.addressOf(s)
	}
	return f
}

// Probe implements peer.Ensemble.
func (e *ensemble) Probe(ctx context.Context, address string, own peermsg.SplitBrainInfo) *peermsg.SplitBrainInfo {
	info := peermsg.NodeInfo{ProcessID: e.r.o.ProcessID}
	// Send the full NodeInfo, so that an empty server at the address learns of this ensemble.
	if e.r.o.Config.Gather.Enabled() {
		info = e.nodeInfo()
	}
	info.SplitBrainInfo, info.Request = &own, ""
	answer, err := e.r.o.Network.ExchangeNodeInfo(ctx, address, info)
	if err != nil { // not logged here, because the link to that server reports why it is unreachable
		return nil
	}
	if answer.SplitBrainInfo != nil {
		answer.SplitBrainInfo.ProcessID = answer.ProcessID // release 0.2.0 sends it only here
	}
	return answer.SplitBrainInfo
}

// WithdrawFromDiscovery implements peer.Ensemble.
func (e *ensemble) WithdrawFromDiscovery() { e.withdrawn.Store(true) }

// OnProbe implements peer.Ensemble.
func (e *ensemble) OnProbe(f func(link.DiscoveryCaller) peermsg.SplitBrainInfo) {
	if f == nil {
		e.r.o.Network.SetSplitBrainProbeHandler(nil)
		return
	}
	e.r.o.Network.SetSplitBrainProbeHandler(func(q link.DiscoveryCaller) peermsg.NodeInfo {
		answer := peermsg.NodeInfo{ProcessID: e.r.o.ProcessID}
		if q.Info.ProcessID != answer.ProcessID { // ignore a probe that this server has sent to itself
			own := f(q)
			answer.SplitBrainInfo = &own
		}
		return answer
	})
}

// Discover implements peer.Ensemble.
func (e *ensemble) Discover(ctx context.Context) []string {
	addresses, err := e.r.seeds(ctx)
	if err != nil {
		e.r.o.Log.Debug().Err(err).Msg("peer discovery failed; the split brain check probes the last known addresses instead")
	}
	return addresses
}
