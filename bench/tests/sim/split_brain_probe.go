package sim

import (
	"cmp"
	"slices"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/election"
	"troupe/cluster/handshake"
	lifecycle "troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	probeInterval = 500 * time.Millisecond
	probeTimeout  = time.Second
)

var systemZnodes = znode.New().Counts().Nodes

// options returns the settings of the server's state machine.
func (n *node) options() lifecycle.Options {
	o := lifecycle.Options{Self: n.id, ReadOnlyDelay: n.w.params.readOnlyAfter, InitTimeout: initTimeout, Reconfig: n.canReconfigure(),
		SelfManaged: n.selfManaged, CompareLineage: n.w.o.PlantedBug.compareLineage,
		DeposedLeaderTimeout: lifecycle.DeposedLeaderTimeout(n.w.params.peerTimeout)}
	o.WasEmptied = n.disk.emptied
	o.AwaitsRecovery = n.disk.awaitsRecovery
	if n.w.o.PlantedBug == LeadFromStaleSnapshot {
		o.Reconfig = false // planted bug: the server then leads without first probing for a newer membership
	}
	if n.w.operatorState != nil && n.w.o.PlantedBug.looksForDuplicates(n) { // only an operator starts a copy of a disk
		o.ProcessID = n.processID()
	}
	if n.w.o.PlantedBug == ReportDeposedLeader {
		o.DeposedLeaderTimeout = 0
	}
	if !n.standalone {
		o.ProbeInterval = probeInterval
	}
	return o
}

// canReconfigure reports whether the server's configuration may change at run time.
func (n *node) canReconfigure() bool {
	return n.selfManaged && !n.standalone || n.w.o.Scenario == Reconfiguring || n.w.o.Scenario == SlowParts || n.w.params.reconfigEnabled
}

// LocalState implements lifecycle.Host.
func (n *node) LocalState() lifecycle.LocalState {
	d := n.disk
	f := lifecycle.LocalState{AppliedZxid: n.tree.AppliedZxid(), CurrentEpoch: d.current, History: d.history,
		StoredClusterID: d.ensemble, LogIntact: d.logIntact, Imported: n.hasImportedID(),
		Znodes: int64(n.tree.Counts().Nodes - systemZnodes), Config: n.servers(), Addresses: n.addresses()}
	f.LastZxid, _ = d.log.last()
	_, f.ConfigVersion = n.treeMembership()
	f.Restored = d.restore.ID != ""
	f.RoleMayBeStale = n.stuck != nil && n.stuck.roleMayBeStale
	f.Recovery = d.recovery.WithPending(d.imported)
	f.Runs = n.announcedRuns()
	f.LostWrites = d.lostWrites
	f.CommittedAddresses = n.activeView().CommittedAddresses()
	f.StandaloneLog = n.fingerprint
	f.TrimmedZxid = d.log.trimmedZxid
	return f
}

// addresses returns the addresses at which the server dials the members. After a client's reconfig, server i is at
// address i.
func (n *node) addresses() map[wire.ServerID]string {
	all := make(map[wire.ServerID]string)
	c, _ := n.config()
	for i, s := range c.list.Servers {
		all[s.ID] = n.addressOf(s.ID, c.addresses[i])
	}
	all[n.id] = cmp.Or(n.believedAddress, n.address())
	return all
}

func (n *node) lineage() peermsg.SplitBrainInfo { return n.machine.Status().Lineage(n.LocalState()) }

// isRunningMember reports whether the server is running as a member of an ensemble, and so has a quorum port.
func (n *node) isRunningMember() bool { return n.alive && n.started && !n.standalone }

// Probe implements lifecycle.Host. It draws no random numbers, so that probes do not change the rest of a run.
func (n *node) Probe(address string) {
	w, own := n.w, n.announcedLineage()
	w.checkRecoveredDials(n, address)
	end := func(after time.Duration, answer *peermsg.SplitBrainInfo) {
		n.after(after, func() {
			local := n.LocalState()
			if n.machine.ProbeFindsData(local, address, answer) && n.machine.LastNotification(answer.Server) == nil {
				n.stepElector(election.PeerProbeResult{Peer: answer.Server, Listening: true, HasData: true})
			}
			n.performNodeEffects(n.machine.OnProbeResult(local, address, answer))
		})
	}
	n.after(w.params.networkLatency, func() {
		switch to := w.dial(n, address); {
		case to == nil || to == n || !to.alive || to.standalone, w.o.PlantedBug == SkipOwnAddress && address == own.Address && own.Serving:
			end(w.params.networkLatency, nil)
		case to.pauseCount > 0 || w.pairOf(n, to).blocked != [2]int{}:
			end(probeTimeout, nil)
		case to.isRunningMember():
			answer := to.announcedLineage()
			to.performNodeEffects(to.machine.OnPeerLineage(to.LocalState(), own, true))
			end(w.params.networkLatency, &answer)
		default:
			if n.selfManaged && !slices.Contains(to.callers, own.Address) {
				to.callers = append(to.callers, own.Address)
			}
			end(w.params.networkLatency, nil)
		}
	})
}

// QueryMember implements lifecycle.Host. Like Probe, it draws no random numbers.
func (n *node) QueryMember(f lifecycle.QueryMember) {
	w := n.w
	if w.o.PlantedBug == TrustLinkedMembers {
		return
	}
	address := n.LocalState().Addresses[f.Member]
	n.after(w.params.networkLatency, func() {
		var answer *peermsg.SplitBrainInfo
		delay := probeTimeout
		to := w.dial(n, address)
		if s := n.streams[f.Member]; s != nil && !s.broken && !f.NewConnection {
			to = s.pair.nodes[1-s.pair.side(n)]
		}
		if to != nil && to != n && to.isRunningMember() && to.pauseCount == 0 && w.pairOf(n, to).blocked == [2]int{} {
			answer = new(to.announcedLineage())
			delay = w.params.networkLatency
		}
		n.after(delay, func() { n.performNodeEffects(n.machine.OnQueryResult(n.LocalState(), f.Member, answer)) })
	})
}

// announcedLineage returns the lineage that the server sends to others. It always has the process id, even in scenarios in
// which the server does not look for duplicates.
func (n *node) announcedLineage() peermsg.SplitBrainInfo {
	l := n.lineage()
	l.ProcessID = n.processID()
	if n.w.o.PlantedBug == KeepLostWritesLocal {
		l.LostWrites = nil
	}
	return l
}

// Discover implements lifecycle.Host.
func (n *node) Discover() {
	n.after(n.w.params.networkLatency, func() { n.performNodeEffects(n.machine.OnSeedsResolved(n.LocalState(), n.discoveryAddresses())) })
}

// handshakeSucceeds simulates the handshake of two servers, in which they compare the origin of their data. It reports whether
// both accept the link.
func handshakeSucceeds(a, b *node) bool {
	if !a.isRunningMember() || !b.isRunningMember() {
		return true
	}
	accepted := acceptEachOther(a, b)
	if !accepted {
		a.learnPeerData(b, b.id)
		b.learnPeerData(a, a.id)
	}
	return accepted
}

func acceptEachOther(a, b *node) bool {
	ofA, ofB := a.lineage(), b.lineage()
	a.performNodeEffects(a.machine.OnPeerLineage(a.LocalState(), ofB, false))
	b.performNodeEffects(b.machine.OnPeerLineage(b.LocalState(), ofA, false))
	mayHaveOtherData := a.w.operatorState != nil || a.w.apache != nil
	if mayHaveOtherData && (a.rejectsPeer(b) || b.rejectsPeer(a)) {
		a.refusedBy, b.refusedBy = b, a
		return false
	}
	if a.w.o.script != nil && handshake.CheckQuorumRule(a.quorumHello(), b.quorumHello()) != nil {
		return false
	}
	judge := a.w.o.PlantedBug.compareLineage
	atA, atB := judge(ofA, ofB), judge(ofB, ofA)
	// The status of a server that only its peer refuses shows the peer's reason.
	switch {
	case a.serving && atA == lifecycle.SplitBrain && atB == lifecycle.Compatible:
		b.refusedBy = a
	case b.serving && atB == lifecycle.SplitBrain && atA == lifecycle.Compatible:
		a.refusedBy = b
	}
	return !atA.ForbidsConnection() && !atB.ForbidsConnection()
}

// hello returns the part of the server's Hello that describes its data.
func (n *node) hello() peermsg.Hello {
	d := n.disk
	f := lifecycle.LocalState{CurrentEpoch: d.current, History: d.history, StoredClusterID: d.ensemble, Imported: n.hasImportedID()}
	f.LastZxid, _ = d.log.last()
	h := peermsg.Hello{Server: n.id, ClusterID: f.ClusterID(), Leaderless: !n.serving, Restore: d.restore, StaticMembership: !n.selfManaged}
	h.File.HasStoredRules = n.view.Quorum.HasStoredRules()
	h.SplitBrainInfo = &peermsg.SplitBrainInfo{LastZxid: f.LastZxid, EpochHistory: d.history, Runs: n.announcedRuns(),
		Recovery: d.recovery.WithPending(d.imported)}
	if d.ensemble == "" && f.LastZxid == n.fingerprint.Zxid {
		h.SplitBrainInfo.StandaloneLog = n.fingerprint
	}
	if d.logIntact && f.LastZxid != 0 {
		h.StoredData = peermsg.DataSummary{ClusterID: d.ensemble, LastZxid: f.LastZxid}
	}
	return h
}

// computeFingerprint hashes a log that belongs to no ensemble, as a starting server does.
func (n *node) computeFingerprint() {
	d := n.disk
	n.fingerprint = peermsg.LogFingerprint{}
	if last, _ := d.log.last(); last != 0 && d.ensemble == "" && d.logIntact && !d.imported {
		n.fingerprint = peermsg.LogFingerprint{Zxid: last, FirstRecordHash: n.recordHash(wire.MakeZxid(d.history.Import().First, 1)),
			LastRecordHash: n.recordHash(last)}
	}
}

// announcedRuns returns the standalone runs of the log.
func (n *node) announcedRuns() peermsg.StandaloneRuns {
	if n.w.o.PlantedBug == AssumeEqualZxidsMeanEqualTrees {
		return peermsg.StandaloneRuns{{First: 1, ID: 1}}
	}
	return n.disk.runs
}

func (n *node) recordHash(z wire.Zxid) uint64 {
	e := n.disk.log.at(z)
	switch {
	case e == nil:
		return 0
	case n.w.o.PlantedBug == AssumeEqualZxidsMeanEqualTrees:
		return 1
	}
	return e.hash
}

// rejectsPeer reports whether a server rejects another one for its cluster id or its data.
func (n *node) rejectsPeer(o *node) bool {
	_, err := n.checkPeer(o)
	return err != nil
}

func (n *node) checkPeer(o *node) (handshake.Verdict, error) {
	own := handshake.LocalState{Hello: n.hello(), ReplacedClusterIDs: n.disk.replaced, MayIncludeStandaloneLog: func(last wire.Zxid) bool {
		return lifecycle.MayIncludeStandaloneLog(n.disk.log.trimmedZxid, n.disk.epochEnds(), last)
	}}
	own.RecordHash = func(z wire.Zxid) (uint64, error) { return n.recordHash(z), nil }
	own.Hello.StoredData.ClusterID = n.disk.ensemble
	return handshake.CheckData(own, o.hello())
}

// nodeAt returns the server at an address, or nil.
func (w *world) nodeAt(address string) *node {
	all := w.allNodes()
	if i := slices.IndexFunc(all, func(n *node) bool { return n.address() == address }); i >= 0 {
		return all[i]
	}
	return nil
}
