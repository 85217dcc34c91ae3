package members

import (
	"context"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/recovery"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// systemZnodes is the number of znodes in a tree that no client has written to.
var systemZnodes = int64(znode.New().Counts().Nodes)

// LocalState implements peer.Ensemble.
func (e *Ensemble) LocalState() node.LocalState {
	cfg := e.o.Config
	log := e.data.Log()
	list := e.active.Load()
	f := node.LocalState{AppliedZxid: wire.Zxid(e.o.State.AppliedZxid.Load()), Znodes: max(0, e.o.State.Znodes.Load()-systemZnodes),
		StandaloneLog: e.data.Fingerprint, Config: list.Quorum, ConfigVersion: list.Version,
		Addresses: map[wire.ServerID]string{cfg.MyID: e.addressOf(cfg.Self())}}
	_, f.CurrentEpoch = log.Epochs()
	f.LastZxid = recovery.LogEnd(log)
	f.History = log.EpochHistory()
	f.LogIntact = log.IsIntact()
	f.StoredClusterID = log.ClusterID()
	f.Imported = e.ClusterID() == node.ImportedClusterID
	f.LostWrites = e.o.State.LostWrites()
	f.HasClientWrites = e.o.HasClientWrites()
	f.Restored = e.restored.point.ID != ""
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
func (e *Ensemble) Probe(ctx context.Context, address string, own peermsg.SplitBrainInfo) *peermsg.SplitBrainInfo {
	answer, err := e.o.Network.Requests().Probe(ctx, address, e.probeRequest(own))
	if err == nil && answer.ProcessID == e.o.ProcessID {
		return &peermsg.SplitBrainInfo{ProcessID: answer.ProcessID}
	}
	if err != nil || answer.SplitBrainInfo == nil { // not logged here, because the link to that server reports why it is unreachable
		return nil
	}
	_, listsThisServer := answer.SplitBrainInfo.CommittedAddresses[own.Server]
	e.o.Network.NoteDialBack(answer.SplitBrainInfo.Server, answer.DialFailure, listsThisServer)
	return lineageIn(answer)
}

// Query implements peer.Ensemble. The query is a probe with an empty lineage, which every release answers, and from which
// none concludes anything.
func (e *Ensemble) Query(ctx context.Context, q node.QueryMember) *peermsg.SplitBrainInfo {
	answer, err := e.o.Network.Requests().Query(ctx, q.Member, e.probeRequest(peermsg.SplitBrainInfo{Server: wire.Nobody}), q.NewConnection)
	if err != nil || answer.SplitBrainInfo == nil { // RequestFailures reports an error that lasts
		return nil
	}
	if answer.SplitBrainInfo.Leading {
		e.learnObserverDetails(answer.Observers)
	}
	return lineageIn(answer)
}

func (e *Ensemble) probeRequest(own peermsg.SplitBrainInfo) peermsg.NodeInfo {
	info := peermsg.NodeInfo{ProcessID: e.o.ProcessID}
	// Send the full NodeInfo, so that an empty server at the address learns of this ensemble.
	if e.o.Config.Gather.Enabled() {
		info = e.nodeInfo()
	}
	info.SplitBrainInfo = &own
	info.Request = ""
	return info
}

func lineageIn(answer peermsg.NodeInfo) *peermsg.SplitBrainInfo {
	answer.SplitBrainInfo.ProcessID = answer.ProcessID // release 0.2.0 sends it only here
	return answer.SplitBrainInfo
}

// OnProbe implements peer.Ensemble.
func (e *Ensemble) OnProbe(f func(peerrpc.Caller) peermsg.SplitBrainInfo) {
	if f == nil {
		e.o.Network.Requests().Handle(func(h *peerrpc.Handlers) { h.Probe = nil })
		return
	}
	respond := func(q peerrpc.Caller) peermsg.NodeInfo {
		answer := peermsg.NodeInfo{ProcessID: e.o.ProcessID}
		if q.Info.ProcessID != answer.ProcessID { // ignore a probe that this server has sent to itself
			own := f(q)
			answer.SplitBrainInfo = &own
			answer.DialFailure = e.o.Network.DialFailure(q.Info.SplitBrainInfo.Server)
			if own.Leading {
				answer.Observers = e.observerDetails(q.Info.ProcessID)
			}
		}
		return answer
	}
	e.o.Network.Requests().Handle(func(h *peerrpc.Handlers) { h.Probe = respond })
}

// Discover implements peer.Ensemble.
func (e *Ensemble) Discover(ctx context.Context) []string {
	addresses, err := e.o.resolveSeeds(ctx)
	if err != nil {
		e.o.Log.Debug().Err(err).Msg("peer discovery failed; the split brain check probes the last known addresses instead")
	}
	return addresses
}
