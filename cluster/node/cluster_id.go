package node

import (
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// ImportedClusterID is the cluster id of a server that has only data from a backup or an Apache ZooKeeper. It is also the
// prefix of the id of every cluster that began with such data.
const ImportedClusterID = "zookeeper"

// ClusterID returns the cluster id, or "" while the id on disk is provisional: if the first leader fails before a
// quorum has it, the others choose another id. It is provisional until the log has a record of an epoch that this
// server has entered.
func (s LocalState) ClusterID() string {
	switch {
	case s.Imported:
		return ImportedClusterID
	case s.LastZxid == 0:
		return ""
	case s.LastZxid.Epoch() > s.CurrentEpoch && !s.continuesEnteredEpoch():
		return ""
	}
	return s.StoredClusterID
}

// continuesEnteredEpoch reports whether a log that ends in a later epoch than the current one also has earlier records.
// A member of epoch 2 may receive 0x300000001, and lose its leader before it enters the next epoch. Without its cluster
// id, it would then take the data of any ensemble.
func (s LocalState) continuesEnteredEpoch() bool {
	last, _ := s.History.LastKeptUpTo(s.CurrentEpoch)
	switch {
	case last == 0 || s.CurrentEpoch == 0:
		return false
	case strings.HasPrefix(s.StoredClusterID, ImportedClusterID):
		return last.Epoch() == s.CurrentEpoch // an earlier record may be an imported one, which predates the id
	}
	return true
}

// SetImported sets Imported from the log's import flag and the last imported zxid. Until a record follows that zxid, the
// stored cluster id is provisional even without the flag: the data may have arrived in a snapshot, or the first leader
// may have failed before a quorum had the id.
func (s *LocalState) SetImported(logImported bool, importedZxid wire.Zxid) {
	s.Imported = false
	beganWithImport := strings.HasPrefix(s.ClusterID(), ImportedClusterID+"-")
	// A recovered disk that lagged has the winner's snapshot, which ends later than its own import.
	endsAtRecovery := s.Recovery != nil && s.LastZxid == s.Recovery.Zxid
	s.Imported = logImported || beganWithImport && (s.LastZxid == importedZxid || endsAtRecovery)
}

// SameCluster reports whether servers with two cluster ids may belong together. Imported data match a cluster that
// started from imported data, or that has no id yet.
func SameCluster(a, b string) bool {
	startedFromImport := func(id string) bool { return strings.HasPrefix(id, ImportedClusterID+"-") }
	switch {
	case a == "" || b == "" || a == b:
		return true
	case a == ImportedClusterID:
		return startedFromImport(b)
	case b == ImportedClusterID:
		return startedFromImport(a)
	}
	return false
}

// HaveUnrelatedData reports whether this server and the sender of h both have data, and neither history includes the
// other. That happens when an ensemble bootstraps without a server that has data. Both keep their data until an
// operator decides. The callback reports whether this server's log may contain a standalone log that ends at a given
// zxid.
func HaveUnrelatedData(cluster string, h peermsg.Hello, includes func(wire.Zxid) bool) bool {
	switch {
	// Two servers with imported or restored data are compared by package restore instead.
	case cluster == "", strings.HasPrefix(cluster, ImportedClusterID) && strings.HasPrefix(h.ClusterID, ImportedClusterID):
		return false
	case h.ClusterID != "":
		return h.ClusterID != cluster
	}
	return h.StoredData.LastZxid != 0 && h.StoredData.ClusterID == "" && !includes(h.StoredData.LastZxid)
}

// MayIncludeStandaloneLog reports whether this server's log may have begun as a copy of a standalone server's log. epochEnds
// has this log's last zxid in each epoch, and standaloneEnd is the standalone log's last zxid. If too much has been trimmed
// to tell, it returns true, and the leader decides.
func MayIncludeStandaloneLog(lastTrimmed wire.Zxid, epochEnds []wire.Zxid, standaloneEnd wire.Zxid) bool {
	reaches := func(end wire.Zxid) bool { return end.Epoch() == standaloneEnd.Epoch() && end >= standaloneEnd }
	return lastTrimmed.Epoch() > standaloneEnd.Epoch() || reaches(lastTrimmed) || slices.ContainsFunc(epochEnds, reaches)
}
