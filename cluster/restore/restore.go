// Package restore decides whether a server that was restored from a backup may work with another server, and tells
// operators what each of the two has. It also has the decisions of 'troupe ensemble recover', which restores a server
// from its own disk: see recovery.go. It does no I/O.
//
// Invariant: no election decides between a backup and live data, or between two backups. Servers that disagree refuse
// each other and keep their data, so the outcome does not depend on the order in which they start.
package restore

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// restoredTenure stands in for the leader that wrote the last epoch of a backup. It is the same for all restores, so
// that the restored servers agree on it.
const restoredTenure = 1

// History returns the tenure history of a member that is restored from a backup that ends in the given epoch. A restore
// ends all sessions, so its tree differs from the live tree at the same zxid. This history diverges from the live one,
// so no leader mistakes one for the other, even on a server that has copied the data and has no cluster id yet.
func History(last wire.Epoch) peermsg.EpochHistory {
	return peermsg.EpochHistory{{First: last, Number: restoredTenure}}
}

// CheckCompatible returns an error if a restore from backup prevents two servers from linking. replaced has the cluster
// ids of the data that restores have replaced on this server. If both servers are serving, there is a split brain,
// which CheckCompatible leaves to fencing.
func CheckCompatible(own, other peermsg.Hello, replaced []string) error {
	bothServe := !own.Leaderless && !other.Leaderless
	sameCluster := own.ClusterID == other.ClusterID && own.ClusterID != node.ImportedClusterID
	if bothServe || sameCluster {
		return nil
	}
	ownRestored := own.Restore.ID != ""
	otherRestored := other.Restore.ID != ""
	// Older releases (commit a337e7b8) did not record a restore. A server that they restored rejoins the ensemble that
	// it replaced, if that ensemble has a quorum.
	rejoins := !ownRestored && !other.Leaderless
	wasReplaced := slices.Contains(replaced, other.ClusterID) && other.ClusterID != own.StoredData.ClusterID && !rejoins
	switch {
	case wasReplaced:
		return conflictError(own, other, fmt.Sprintf("server %d still has the data from before that restore%s", other.Server, describeRestore(other)))
	case ownRestored && otherRestored && own.Restore.ID != other.Restore.ID:
		return differentBackups(own, other)
	case node.SameCluster(own.ClusterID, other.ClusterID):
		return nil
	case ownRestored && !otherRestored:
		return conflictError(own, other, DescribeData(other))
	case otherRestored && !ownRestored:
		return conflictError(other, own, DescribeData(own))
	}
	return nil
}

// conflictError returns the error for a restored server that meets a server with live data. Neither of the remedies that it
// names discards the live data.
func conflictError(restored, live peermsg.Hello, liveHas string) error {
	return fmt.Errorf("server %d %s; %s. No data has been overwritten. To keep the data of server %d, undo the restore on server %[1]d. "+
		"To use the backup instead, stop every server that was not restored, and restore the same backup on it. See 'troupe help recovery'",
		restored.Server, restoredFrom(restored), liveHas, live.Server)
}

// differentBackups returns the error for two servers that were restored from different backups. If one of them is
// serving, it may have accepted writes since, so the first remedy keeps its data.
func differentBackups(a, b peermsg.Hello) error {
	firstByID := a.Leaderless && b.Server < a.Server
	if !b.Leaderless || firstByID {
		a, b = b, a
	}
	remedy := "Stop the servers that have the wrong backup, and restore the right one there"
	if !a.Leaderless {
		remedy = fmt.Sprintf("To keep the data of server %d, restore its backup on server %d, or undo the restore there. "+
			"To use the backup of server %[2]d, stop all servers and restore it on each", a.Server, b.Server)
	}
	return fmt.Errorf("different backups were restored: %s; %s. No data has been overwritten. %s. See 'troupe help recovery'", DescribeData(a),
		DescribeData(b), remedy)
}

// DescribeData describes a server's data for an operator. It recommends nothing, because the time of the last write
// does not show which data the operator wants.
func DescribeData(h peermsg.Hello) string {
	if h.Restore.ID != "" {
		return fmt.Sprintf("server %d %s", h.Server, restoredFrom(h))
	}
	return fmt.Sprintf("server %d has live data%s", h.Server, describeRestore(h))
}

func restoredFrom(h peermsg.Hello) string {
	if h.Restore.ID == "" {
		return "was restored from a backup" + describeServing(!h.Leaderless)
	}
	return "was " + DescribeRestorePoint(h.Restore) + describeServing(!h.Leaderless)
}

// DescribeRestorePoint returns the phrase that all messages use for a restore.
func DescribeRestorePoint(p peermsg.RestorePoint) string {
	return "restored from a backup of " + formatUTC(p.Time)
}

func describeRestore(h peermsg.Hello) string {
	if h.StoredData.LastWriteTime == 0 {
		return describeServing(!h.Leaderless)
	}
	return fmt.Sprintf(" (%d znodes, last write %s)%s", h.StoredData.Znodes, formatUTC(h.StoredData.LastWriteTime), describeServing(!h.Leaderless))
}

func describeServing(is bool) string {
	if is {
		return " and is serving with a quorum"
	}
	return ""
}

func formatUTC(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

// DecideJoin applies the restore rules when a self-managed server without an id finds a member of an ensemble. Both
// results are zero if the ordinary rules for joining apply.
//
// A server that was restored onto an empty disk takes the id listed for its address, if the member was restored from
// the same backup and nothing has been written since. That is safe because nothing that this server lacks was
// acknowledged under that id. The server does not ask to join an ensemble with other data, because the leader would
// replace a member with it and then refuse its link.
func DecideJoin(own, member peermsg.NodeInfo, members membership.Membership) (memberID wire.ServerID, conflict string) {
	if own.Restore.ID == "" || own.ID != 0 {
		return 0, ""
	}
	has := "has live data"
	switch {
	case member.Restore.ID == own.Restore.ID:
		if id, listed := members.IDAt(own.ServerLine); listed && member.DataImported && member.Leader == "" && id != member.ID {
			return id, ""
		}
		return 0, ""
	case member.Restore.ID != "":
		has = "was " + DescribeRestorePoint(member.Restore)
	case member.ClusterID == "" || strings.HasPrefix(member.ClusterID, node.ImportedClusterID):
		// No conflict: the member may have received the same backup from its leader.
		return 0, ""
	}
	return 0, fmt.Sprintf("this server was %s; server %d %s%s. No data has been overwritten. "+
		"To keep the data of server %[2]d, empty this server's dataDir and dataLogDir and start it again. "+
		"To use the backup instead, stop all servers and restore it on each. See 'troupe help recovery'",
		DescribeRestorePoint(own.Restore), member.ID, has, describeServing(member.Leader != ""))
}
