package node

import (
	"maps"
	"slices"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// recoveryState is what a server knows of the disks that take part in a recovery, which package restore describes.
type recoveryState struct {
	recoveries       map[wire.ServerID]*peermsg.Recovery // of this server at its start, and of each member as of its last handshake or probe
	reportedRecovery bool
}

// reportRecovery says, once, which disks have taken part in the election that this server's disk has won.
func (m *Machine) reportRecovery() []Effect {
	own := m.recoveries[m.o.Self]
	if m.leader != m.o.Self || !own.IsPending() || !m.disk.Imported || m.reportedRecovery {
		return nil
	}
	m.reportedRecovery = true
	disks := make(map[wire.ServerID]bool)
	historiesDiffer := false
	for id, r := range m.recoveries {
		takesPart := id == m.o.Self || m.peers[id] != nil
		switch {
		case !takesPart || r == nil:
		case own.Log == nil && own.Zxid.Epoch() == 0 && r.Zxid != own.Zxid: // an earlier release has not compared these clones
			historiesDiffer = true
		case r.FormerID != wire.Nobody:
			disks[r.FormerID] = true
		}
	}
	former, err := quorum.Config{}.WithStoredRules(own.FormerRules)
	isQuorum := err == nil && former.Quorum().IsQuorum(disks)
	return []Effect{ReportRecovery{Zxid: own.Zxid, Disks: slices.Sorted(maps.Keys(disks)), MayHaveLostWrites: !isQuorum || historiesDiffer}}
}

// WasRecoveredBefore reports whether this server or a member that it has met descends from a completed recovery.
// 'troupe ensemble recover' then does nothing without --again. This server's own record comes from f, because the server
// whose disk is chosen completes its recovery without a restart of the Machine.
func (m *Machine) WasRecoveredBefore(f LocalState) bool {
	return slices.ContainsFunc(append(slices.Collect(maps.Values(m.recoveries)), f.Recovery), func(r *peermsg.Recovery) bool {
		return r != nil && (!r.Pending || len(r.Origins) > 1)
	})
}

// wasRecoveredFrom reports whether a has left b's ensemble by a recovery.
func wasRecoveredFrom(a, b peermsg.SplitBrainInfo) bool {
	return a.Recovery != nil && b.ClusterID != "" && slices.Contains(a.Recovery.Origins, b.ClusterID)
}

// wereRecoveredApart reports whether two servers have served in different recoveries of one ensemble.
func wereRecoveredApart(a, b peermsg.SplitBrainInfo) bool {
	if a.Recovery == nil || b.Recovery == nil || a.Recovery.Pending || b.Recovery.Pending {
		return false
	}
	return a.Recovery.Origin() == b.Recovery.Origin() && a.Recovery.Rule != b.Recovery.Rule
}

// wentOnFromExport reports whether a has run standalone from an export, beyond the log of an ensemble that lists it.
func wentOnFromExport(a, ensemble peermsg.SplitBrainInfo) bool {
	ranStandalone := a.ClusterID == "" && a.EpochHistory.Import().Number != 0 && a.EpochHistory.LastTenureID() == a.EpochHistory.Import().Number
	isAhead := a.LastZxid.Epoch() > ensemble.LastZxid.Epoch()
	return ranStandalone && isAhead && ensemble.ClusterID != "" && hasClientWrites(ensemble) && listsAddressOf(ensemble, a)
}

// supersedes reports whether an operator has declared the data of a to be the successor of b's ensemble.
func supersedes(a, b peermsg.SplitBrainInfo) bool {
	if a.Recovery == nil {
		return wentOnFromExport(a, b)
	}
	isRelated := wasRecoveredFrom(a, b) || wereRecoveredApart(a, b)
	return isRelated && !a.Recovery.Copy && !a.Recovery.Pending
}
