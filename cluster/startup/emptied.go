package startup

import (
	"slices"
	"time"

	"troupe/wire"
)

// After an offline migration, ZooKeeper's files stay in dataDir. A server whose own data are moved aside finds them again,
// and cannot tell by itself what the operator means:
//
//   - If another server has later data, this one is to join empty. Two servers that imported again would be a quorum, and
//     would serve the tree of the migration day.
//   - If all servers were emptied, the migration was a rehearsal, and is to be repeated.
//
// So it asks the others. It never concludes anything from silence, because the silent server may have the only copy.

// peerPollInterval is the time between two rounds of questions.
const peerPollInterval = 500 * time.Millisecond

// PeerData is what another server says about its data.
type PeerData struct {
	ID           wire.ServerID
	HasAnswered  bool
	LastZxid     wire.Zxid // 0 if it is empty
	ImportedZxid wire.Zxid // the end of its import; 0 if there was none, or if its release does not say
	IsRestored   bool      // its data descend from a backup or a recovery
	IsServing    bool      // it has a leader, so the ensemble needs no further import
}

// HasLaterData reports whether the peer has anything but a fresh import of ZooKeeper's files, which no leader serves yet.
func (p PeerData) HasLaterData() bool {
	return p.LastZxid != 0 && (p.IsRestored || p.IsServing || p.LastZxid != p.ImportedZxid)
}

// openEmptied starts a server for which Facts.IsEmptied holds.
func openEmptied(f Facts) Plan {
	switch {
	case f.Config.Standalone, f.IsInitialMember: // the bootstrap has asked all servers
		return importAgain()
	case f.Config.SelfManaged: // it has joined an existing ensemble
		return ignoreImportedFiles()
	}
	return plan(onPeerData, AskPeers{})
}

func onPeerData(f Facts) Plan {
	if slices.ContainsFunc(f.Peers, PeerData.HasLaterData) {
		return ignoreImportedFiles()
	}
	var silent []wire.ServerID
	for _, p := range f.Peers {
		if !p.HasAnswered {
			silent = append(silent, p.ID)
		}
	}
	if len(silent) > 0 {
		return plan(onPeerData, ReportSilentPeers{silent}, AskPeers{After: peerPollInterval})
	}
	return importAgain()
}

func importAgain() Plan { return plan(checkOwnData, WarnImportingAgain{}, OpenData{MayImport: true}) }

func ignoreImportedFiles() Plan {
	return plan(startPeer, NoteImportSkipped{}, DiscardPartialImport{}, OpenData{})
}
