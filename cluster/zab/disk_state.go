package zab

import (
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Disk is a server's persistent Zab state, as read at the start of a role.
type Disk struct {
	Accepted, Current wire.Epoch
	Last              wire.Zxid
	EpochEnds         []wire.Zxid // the last zxid of each epoch in the log, as in Position
	History           peermsg.History
	Ensemble          string
	// LogIntact is true if the server has been part of an established quorum since its disk was empty, so that its log is
	// intact.
	LogIntact                  bool
	Imported, UnverifiedImport bool // whether the data were imported; see Position
	// TrustEmpty is the operator's assertion that this server has lost no records.
	TrustEmpty bool
}

// ResetEpochs clears the current epoch, history and cluster id of a server with an empty log, so that it is treated as
// having possibly lost records.
func (d *Disk) ResetEpochs() { d.Current, d.History, d.Ensemble, d.LogIntact = 0, nil, "", false }

// PredatedBy reports whether another server's data, which has the given cluster id, suggests that this server lost its
// own. That is so if this log is empty and the data is not from the ensemble whose epochs this server has entered
// since.
func (d *Disk) PredatedBy(ensemble string) bool {
	return d.Last == 0 && (ensemble == "" || ensemble != d.Ensemble)
}

// Load copies the persistent state into p and derives LostLog. A server that may have lost acknowledged records does
// not count towards quorums.
func (p *Position) Load(d Disk) {
	p.Accepted, p.Current, p.Last, p.EpochEnds, p.History, p.Ensemble = d.Accepted, d.Current, d.Last, d.EpochEnds, d.History, d.Ensemble
	p.LogIntact, p.Imported, p.UnverifiedImport = d.LogIntact && !d.Imported, d.Imported, d.UnverifiedImport
	p.LostLog = !d.LogIntact && !EnteredEpochEmpty(d.Current, d.Last) && !d.TrustEmpty
}
