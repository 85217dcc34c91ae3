package members

import (
	"context"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/peerrpc"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// systemZnodes is the number of znodes in a tree that no client has written to.
var systemZnodes = int64(znode.New().Counts().Nodes)

// lineageProber exchanges lineages with other servers, so that package node can detect a split brain.
type lineageProber struct {
	o         Options
	identity  *dataIdentity
	view      *activeView
	links     *linkedPeers
	addresses *addressBook
	endpoint  *discoveryEndpoint
	trust     *trustSetting
	reports   *lostWritesReports
}

// LocalState implements peer.Ensemble.
func (p *lineageProber) LocalState() node.LocalState {
	cfg := p.o.Config
	log := p.identity.data.Log()
	list := p.view.active.Load()
	f := node.LocalState{AppliedZxid: wire.Zxid(p.o.State.AppliedZxid.Load()), Znodes: max(0, p.o.State.Znodes.Load()-systemZnodes),
		StandaloneLog: p.identity.data.Fingerprint, Config: list.Quorum, ConfigVersion: list.Version,
		Addresses: map[wire.ServerID]string{cfg.MyID: p.addresses.addressOf(cfg.Self())}}
	_, f.CurrentEpoch = log.Epochs()
	f.LastZxid = logreplay.LogEnd(log)
	f.TrimmedZxid = log.TrimmedZxid()
	f.History = log.EpochHistory()
	f.Runs = log.StandaloneRuns()
	f.ImportedLog = p.identity.importedLog.summary
	f.LogIntact = log.IsIntact()
	f.StoredClusterID = log.ClusterID()
	f.Imported = p.identity.ClusterID() == node.ImportedClusterID
	f.LostWrites = p.o.State.LostWrites()
	f.HasClientWrites = p.o.HasClientWrites()
	f.Restored = p.identity.restored.point.ID != ""
	f.Recovery = p.identity.Recovery()
	f.CommittedAddresses = list.CommittedAddresses()
	for _, s := range list.Servers {
		f.Addresses[s.ID] = p.addresses.addressOf(s)
	}
	return f
}

// Probe implements peer.Ensemble.
func (p *lineageProber) Probe(ctx context.Context, address string, own peermsg.SplitBrainInfo) *peermsg.SplitBrainInfo {
	answer, err := p.o.Network.Requests().Probe(ctx, address, p.probeRequest(own))
	if err == nil && answer.ProcessID == p.o.ProcessID {
		return &peermsg.SplitBrainInfo{ProcessID: answer.ProcessID}
	}
	if err != nil || answer.SplitBrainInfo == nil { // not logged here, because the link to that server reports why it is unreachable
		return nil
	}
	_, listsThisServer := answer.SplitBrainInfo.CommittedAddresses[own.Server]
	p.o.Network.NoteDialBack(answer.SplitBrainInfo.Server, answer.DialFailure, listsThisServer)
	return lineageIn(answer)
}

// Query implements peer.Ensemble. The query is a probe with an empty lineage, which every release answers, and from which
// none concludes anything.
func (p *lineageProber) Query(ctx context.Context, q node.QueryMember) *peermsg.SplitBrainInfo {
	answer, err := p.o.Network.Requests().Query(ctx, q.Member, p.probeRequest(peermsg.SplitBrainInfo{Server: wire.Nobody}), q.NewConnection)
	if err != nil || answer.SplitBrainInfo == nil { // RequestFailures reports an error that lasts
		return nil
	}
	p.trust.notePeer(q.Member, answer.TrustsEmptyServers)
	p.o.State.Leftovers.SetPeer(q.Member, answer.Leftovers)
	p.o.State.Traffic.SetPeer(q.Member, answer.Traffic)
	p.reports.mergeKeptCopies(answer.KeptCopies)
	if answer.SplitBrainInfo.Leading {
		p.links.learnObserverDetails(answer.Observers)
	}
	return lineageIn(answer)
}

func (p *lineageProber) probeRequest(own peermsg.SplitBrainInfo) peermsg.NodeInfo {
	info := peermsg.NodeInfo{ProcessID: p.o.ProcessID}
	// Send the full NodeInfo, so that an empty server at the address learns of this ensemble.
	if p.o.Config.Gather.Enabled() {
		info = p.endpoint.nodeInfo()
	}
	info.SplitBrainInfo = &own
	info.Request = ""
	return info
}

func lineageIn(answer peermsg.NodeInfo) *peermsg.SplitBrainInfo {
	answer.SplitBrainInfo.ProcessID = answer.ProcessID
	return answer.SplitBrainInfo
}

// OnProbe implements peer.Ensemble.
func (p *lineageProber) OnProbe(f func(peerrpc.Caller) peermsg.SplitBrainInfo) {
	if f == nil {
		p.o.Network.Requests().Handle(func(h *peerrpc.Handlers) { h.Probe = nil })
		return
	}
	respond := func(q peerrpc.Caller) peermsg.NodeInfo {
		answer := peermsg.NodeInfo{ProcessID: p.o.ProcessID}
		if q.Info.ProcessID != answer.ProcessID { // ignore a probe that this server has sent to itself
			own := f(q)
			answer.SplitBrainInfo = &own
			answer.DialFailure = p.o.Network.DialFailure(q.Info.SplitBrainInfo.Server)
			answer.TrustsEmptyServers = p.trust.trustIsSet.Load()
			answer.Leftovers, _ = p.o.State.Leftovers.Own()
			answer.Traffic = p.o.State.Traffic.Own()
			answer.KeptCopies = p.o.State.KeptCopies()
			if own.Leading {
				answer.Observers = p.links.observerDetails(q.Info.ProcessID)
			}
		}
		return answer
	}
	p.o.Network.Requests().Handle(func(h *peerrpc.Handlers) { h.Probe = respond })
}

// Discover implements peer.Ensemble.
func (p *lineageProber) Discover(ctx context.Context) []string {
	addresses, err := p.o.resolveSeeds(ctx)
	if err != nil {
		p.o.Log.Debug().Err(err).Msg("peer discovery failed; the split brain check probes the last known addresses instead")
	}
	return addresses
}
