package node

import (
	"maps"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// LocalState describes a server's disk and configuration. The Machine's driver supplies it.
type LocalState struct {
	// AppliedZxid must be read before History, so that the epoch history includes the epoch of that zxid.
	AppliedZxid, LastZxid wire.Zxid
	TrimmedZxid           wire.Zxid
	CurrentEpoch          wire.Epoch
	History               peermsg.EpochHistory
	Runs                  peermsg.StandaloneRuns
	StoredClusterID       string // the cluster id on disk
	LogIntact             bool
	Imported              bool              // the data come from a backup or an import, with no write since
	Znodes                int64             // number of znodes that clients have created
	HasClientWrites       bool              // a client has changed the tree, even if no znode is left
	Restored              bool              // the data descend from a backup that was restored on this server
	Recovery              *peermsg.Recovery // nil unless the data descend from a recovery
	StandaloneLog         peermsg.LogFingerprint
	ImportedLog           peermsg.ImportedLog
	LostWrites            []peermsg.LostWrites // the stored reports, as MergeLostWrites returns them
	RoleMayBeStale        bool                 // see stall.Verdict

	Config        quorum.Config // the committed configuration
	ConfigVersion wire.Zxid
	Addresses     map[wire.ServerID]string // addresses of the configuration's members, and of this server
	// CommittedAddresses has the members' addresses according to the configuration, which differ from Addresses while a
	// member moves. It is nil for a static ensemble, whose servers may each have other names for the same member.
	CommittedAddresses map[wire.ServerID]string
}

// Status is the in-memory part of what a server tells its peers about itself, such as whether it is serving or fenced.
// It is immutable, so a driver may pass it to other goroutines.
type Status struct {
	self, leader                        wire.ServerID
	processID                           uint64
	serving, leading, fenced, duplicate bool
	linked                              map[wire.ServerID]uint64 // process id of each linked peer
	restarting                          map[wire.ServerID]wire.Zxid
	seeds                               []string
	leaderTenure                        uint64
}

// Status returns a snapshot of the Machine's current status.
func (m *Machine) Status() Status {
	// A silent link does not show that its process still runs, and a leader that is cut off may have been deposed.
	linked := maps.Clone(m.peerProcesses)
	for _, id := range m.silence.Silent {
		delete(linked, id)
	}
	serving := m.serving && !m.IsCutOff()
	var restarting map[wire.ServerID]wire.Zxid
	if serving && len(m.restarting) > 0 { // without a quorum, any process of the member is better than none
		restarting = make(map[wire.ServerID]wire.Zxid)
		for id, r := range m.restarting {
			restarting[id] = r.hadZxid
		}
	}
	return Status{
		self: m.o.Self, leader: m.leader, processID: m.o.ProcessID, linked: linked, restarting: restarting, seeds: m.seeds,
		serving: serving, leading: serving && m.leader == m.o.Self,
		fenced: m.fence != nil, duplicate: m.fence != nil && m.fence.Duplicate, leaderTenure: m.leaderTenure,
	}
}

// FollowsAnotherThan reports whether the server serves under a leader that is neither itself nor the given server.
func (s Status) FollowsAnotherThan(id wire.ServerID) bool {
	return s.serving && !s.leading && s.leader != id
}

// Lineage returns the summary of this server's cluster id, history and configuration that it sends in handshakes and
// probes, so that peers can detect a split brain.
func (s Status) Lineage(f LocalState) peermsg.SplitBrainInfo {
	// A leader with a slow disk applies records of its epoch before it has stored its own tenure.
	latestEpoch := max(f.CurrentEpoch, f.LastZxid.Epoch(), f.AppliedZxid.Epoch())
	l := peermsg.SplitBrainInfo{
		Server: s.self, ProcessID: s.processID, Address: f.Addresses[s.self],
		AppliedZxid: f.AppliedZxid, LastZxid: f.LastZxid, EpochHistory: f.History.ValidUpToEpoch(latestEpoch).Recent(),
		Runs: f.Runs, ImportedLog: f.ImportedLog,
		Znodes: f.Znodes, HasClientWrites: f.HasClientWrites, Restored: f.Restored || f.Recovery != nil, Recovery: f.Recovery,
		ConfigVersion: f.ConfigVersion, Voters: len(f.Config.Voters), Seeds: s.seeds,
		Serving: s.serving && !s.fenced, Leading: s.leading && !s.fenced, IsSoleVoter: f.Config.IsSoleQuorum(s.self),
		Fenced: s.fenced, Duplicate: s.duplicate, RestartingMembers: s.restarting, LostWrites: f.LostWrites,
		CommittedAddresses: make(map[wire.ServerID]string), LinkedProcesses: make(map[wire.ServerID]peermsg.LinkedProcess),
	}
	if f.Imported {
		l.ImportedEpoch = f.CurrentEpoch
	}
	for _, id := range f.Config.AllServers() {
		l.Members = append(l.Members, f.Addresses[id])
		l.CommittedAddresses[id] = f.CommittedAddresses[id]
		process, linked := s.linked[id]
		if id == s.self || linked {
			l.ConnectedMembers = append(l.ConnectedMembers, f.Addresses[id])
		}
		if process != 0 {
			l.LinkedProcesses[id] = peermsg.LinkedProcess{ProcessID: process, Address: f.Addresses[id]}
		}
	}
	tenure := l.EpochHistory.LastTenureID()
	confirmed := l.Leading || tenure == s.leaderTenure
	if l.Serving && confirmed && !f.RoleMayBeStale {
		l.ConfirmedTenure = tenure
	}
	// Announce the cluster id only once a quorum has stored it.
	hadQuorum := s.serving || s.fenced || l.IsSoleVoter
	intactWithQuorum := f.LogIntact && hadQuorum
	storedByQuorum := f.ClusterID() != "" || intactWithQuorum
	if !f.Imported && storedByQuorum {
		l.ClusterID = f.StoredClusterID
	}
	if f.StoredClusterID == "" && f.LastZxid == f.StandaloneLog.Zxid {
		l.StandaloneLog = f.StandaloneLog
	}
	return l
}

// mayContain reports whether a log with history h that ends at last is not known to lack the entry z of a log with history
// other. It decides about configurations and reports, never about data.
func mayContain(h peermsg.EpochHistory, last wire.Zxid, other peermsg.EpochHistory, z wire.Zxid) bool {
	return origin.Log{History: h, LastZxid: last}.Find(origin.Log{History: other, CommittedZxid: z}) != origin.Missing
}

// includesHistoryOf reports whether a's log may have every record that b knows to be committed.
func includesHistoryOf(a, b peermsg.SplitBrainInfo) bool {
	return mayContain(a.EpochHistory, max(a.LastZxid, a.AppliedZxid), b.EpochHistory, b.AppliedZxid)
}

// diverged reports whether two members have committed different entries, so that neither log is a prefix
// of the other.
func diverged(a, b peermsg.SplitBrainInfo) bool {
	committed := func(l peermsg.SplitBrainInfo) origin.Log {
		return origin.Log{History: l.EpochHistory, Runs: l.Runs, LastZxid: l.AppliedZxid, CommittedZxid: l.AppliedZxid}
	}
	return origin.Compare(committed(a), committed(b)) == origin.Fork
}

// lacksConfig reports whether a's log lacks b's committed configuration.
func lacksConfig(a, b peermsg.SplitBrainInfo) bool {
	last := a.LastZxid
	if n := len(a.EpochHistory); a.Leading && n > 0 && b.ConfigVersion.Epoch() >= a.EpochHistory[n-1].First {
		last = max(last, b.ConfigVersion) // followers may commit a leader's record before its own disk has it
	}
	// The first condition excludes a configuration restored from a backup, whose version is not the zxid of any record.
	return mayContain(b.EpochHistory, b.AppliedZxid, b.EpochHistory, b.ConfigVersion) && !mayContain(a.EpochHistory, last, b.EpochHistory, b.ConfigVersion)
}
