package zab

import (
	"troupe/wire"
	"troupe/wire/peermsg"
)

// DiskState is a server's persistent Zab state, as read at the start of a role.
type DiskState struct {
	AcceptedEpoch, CurrentEpoch wire.Epoch
	LastZxid                    wire.Zxid
	EpochEnds                   []wire.Zxid // the last zxid of each epoch in the log, as in Position
	History                     peermsg.History
	ClusterID                   string
	// LogIntact is true if the server has been part of an established quorum since its disk was empty, so that its log
	// is intact.
	LogIntact                  bool
	Imported, UnverifiedImport bool // whether the data were imported; see Position
	// TrustEmpty is the operator's assertion that this server has lost no records.
	TrustEmpty bool
}

// ResetEpochs clears the current epoch, history and cluster id of a server with an empty log, so that it is treated as
// having possibly lost records.
func (d *DiskState) ResetEpochs() {
	d.CurrentEpoch, d.History, d.ClusterID, d.LogIntact = 0, nil, "", false
}

// PredatedBy reports whether another server's data, which has the given cluster id, suggests that this server lost its
// own. That is so if this log is empty and the data is not from the ensemble whose epochs this server has entered
// since.
func (d *DiskState) PredatedBy(ensemble string) bool {
	return d.LastZxid == 0 && (ensemble == "" || ensemble != d.ClusterID)
}

// Load copies the persistent state into p and derives LostLog. A server that may have lost acknowledged records does
// not count towards quorums.
func (p *Position) Load(d DiskState) {
	p.AcceptedEpoch, p.CurrentEpoch, p.LastZxid, p.EpochEnds, p.History, p.ClusterID = d.AcceptedEpoch, d.CurrentEpoch, d.LastZxid, d.EpochEnds, d.History, d.ClusterID
	p.LogIntact, p.Imported, p.UnverifiedImport = d.LogIntact && !d.Imported, d.Imported, d.UnverifiedImport
	p.LostLog = !d.LogIntact && !EnteredEpochEmpty(d.CurrentEpoch, d.LastZxid) && !d.TrustEmpty
}
