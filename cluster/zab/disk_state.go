package zab

import (
	"troupe/cluster/origin"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// DiskState is a server's persistent Zab state, as read at the start of a role.
type DiskState struct {
	AcceptedEpoch, CurrentEpoch wire.Epoch
	LastZxid                    wire.Zxid
	EpochEnds                   []wire.Zxid // the last zxid of each epoch in the log, newest first
	History                     peermsg.EpochHistory
	Runs                        peermsg.StandaloneRuns
	ClusterID                   string
	// LogIntact is true if a leader has synchronized the server since its disk was empty: see the package comment.
	LogIntact                  bool
	Imported, UnverifiedImport bool // whether the data were imported; see Position
	Recovered                  bool // see Position
	CountsByFile               bool // see origin.Stored
	// TrustEmptyServers is the operator's assertion that this server has lost no records.
	TrustEmptyServers bool
}

// ResetEpochs clears the current epoch, history and cluster id of a server with an empty log, so that it is treated as
// having possibly lost records.
func (d *DiskState) ResetEpochs() {
	d.CurrentEpoch = 0
	d.History = nil
	d.Runs = nil
	d.ClusterID = ""
	d.LogIntact = false
}

// IsNewerThanDataOf reports whether another server's data, which has the given cluster id, is older than this server's
// ensemble. That suggests that this server has lost its own data. It is the case if this server's log is empty and the
// other data does not come from the ensemble that this server has joined since.
func (d *DiskState) IsNewerThanDataOf(clusterID string) bool {
	sameCluster := clusterID != "" && clusterID == d.ClusterID
	return d.LastZxid == 0 && !sameCluster
}

// AfterSnapshot returns the state of a server that has replaced its data by a snapshot at z. It keeps its epochs. If z
// is below the end of its log, the server may lose records that it has acknowledged, so the new log is not intact until
// a leader has synchronized it. A late clone has acknowledged none. leaders is the history that came with the snapshot.
func (d *DiskState) AfterSnapshot(z wire.Zxid, leaders peermsg.EpochHistory) DiskState {
	wasIntact := d.LogIntact || HasEpochButEmptyLog(d.CurrentEpoch, d.LastZxid)
	onlyLags := z >= d.LastZxid || d.isLateCloneOf(leaders)
	next := DiskState{AcceptedEpoch: d.AcceptedEpoch, CurrentEpoch: d.CurrentEpoch, LastZxid: z, LogIntact: wasIntact && onlyLags}
	if !next.LogIntact && z == 0 { // clear the epoch: an empty log with one counts as having lost nothing
		next.AcceptedEpoch = max(d.AcceptedEpoch, d.CurrentEpoch)
		next.CurrentEpoch = 0
	}
	if d.LastZxid != 0 { // keep the cluster id, unless the log is empty and the id only provisional
		next.ClusterID = d.ClusterID
	}
	return next
}

// isLateCloneOf is origin.IsLateClone for a server that is about to install a leader's snapshot.
func (d *DiskState) isLateCloneOf(leaders peermsg.EpochHistory) bool {
	hasEnteredEpoch := d.ClusterID != "" || d.CurrentEpoch != d.LastZxid.Epoch()
	if hasEnteredEpoch || d.Imported || len(leaders) == 0 {
		return false
	}
	continuesFrom, _ := leaders.LastKeptUpTo(leaders[len(leaders)-1].First - 1)
	return origin.IsLateClone(origin.Log{History: d.History, LastZxid: d.LastZxid}, origin.Log{History: leaders, LastZxid: continuesFrom})
}

// Load copies the persistent state into p and derives LostLog. A server that may have lost acknowledged records does
// not count towards quorums.
func (p *Position) Load(d DiskState) {
	p.AcceptedEpoch = d.AcceptedEpoch
	p.CurrentEpoch = d.CurrentEpoch
	p.LastZxid = d.LastZxid
	p.EpochEnds = d.EpochEnds
	p.History = d.History
	p.Runs = d.Runs
	p.ClusterID = d.ClusterID
	p.LogIntact = d.LogIntact && !d.Imported
	p.Imported = d.Imported
	p.UnverifiedImport = d.UnverifiedImport
	p.Recovered = d.Recovered
	p.CountsByFile = d.CountsByFile
	p.LostLog = !d.LogIntact && !HasEpochButEmptyLog(d.CurrentEpoch, d.LastZxid) && !d.TrustEmptyServers
}

// Stored returns what package origin needs to know besides the log position.
func (p *Position) Stored() origin.Stored {
	return origin.Stored{ClusterID: p.ClusterID, History: p.History, CountsByFile: p.CountsByFile, AcceptedNoEpoch: p.AcceptedEpoch == 0,
		RecoveryIsPending: p.Recovered && p.Imported}
}

// Origin returns where the server's data come from.
func (p *Position) Origin() origin.Origin { return origin.Of(p.LogPosition(), p.Stored()) }
