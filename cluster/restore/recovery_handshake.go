package restore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/node"
	"troupe/cluster/origin"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const joinEmpty = "move the 'troupe' subdirectory of its dataDir and dataLogDir to a safe place, and start it empty"

// RestoredSinceError is the error of CheckRecovered if a backup was restored on only some servers of a recovered ensemble.
// That is an ordinary restore conflict, in which either side may have the data to keep.
type RestoredSinceError struct{ error }

// CheckRecovered returns an error if a recovery prevents two servers from linking. It gives the same result on both.
//
// Invariant: recovered data meet only empty servers, and data of the same recovery.
func CheckRecovered(a, b peermsg.Hello) error {
	if cmp.Or(cmp.Compare(stage(a), stage(b)), cmp.Compare(a.Server, b.Server)) > 0 {
		a, b = b, a
	}
	sameCluster := a.ClusterID == b.ClusterID && a.ClusterID != "" && a.ClusterID != node.ImportedClusterID
	switch {
	case stage(b) == notRecovered, sameCluster:
		return nil
	case stage(a) == notRecovered:
		return checkNotRecovered(a, b)
	case stage(b) == pending:
		return checkBothPending(a, b)
	case stage(a) == pending:
		return checkLate(a, b)
	}
	x := a.Recovery()
	y := b.Recovery()
	if !haveSameOrigin(x, y) || x.Rule != y.Rule || x.Zxid != y.Zxid || x.Copy != y.Copy {
		return fmt.Errorf("servers %d and %d belong to different recoveries, and each may have writes that the other lacks. "+
			"Stop each server of the side that you give up, %s", a.Server, b.Server, joinEmpty)
	}
	return nil
}

// The stages of a server's data.
const (
	notRecovered = iota
	pending
	elected
)

func stage(h peermsg.Hello) int {
	switch r := h.Recovery(); {
	case r == nil:
		return notRecovered
	case r.Pending:
		return pending
	}
	return elected
}

// lastZxid returns the end of a server's log, intact or not.
func lastZxid(h peermsg.Hello) wire.Zxid {
	if h.SplitBrainInfo != nil {
		return h.SplitBrainInfo.LastZxid
	}
	return h.StoredData.LastZxid
}

func checkNotRecovered(other, recovered peermsg.Hello) error {
	r := recovered.Recovery()
	// A server that has joined with release 0.9.0 has no record, and a snapshot has no cluster id to stand in for it.
	hasOnlySnapshot := func(h peermsg.Hello) bool { return h.ClusterID == "" && h.StoredData.LastZxid == 0 }
	oneIsJoining := hasOnlySnapshot(other) || hasOnlySnapshot(recovered)
	mayDescend := lastZxid(other) >= r.Zxid && !slices.Contains(r.Origins, other.ClusterID)
	switch {
	case lastZxid(other) == 0 && other.ClusterID == "":
		return nil
	case r.Pending:
		return notRecoveredError(other, recovered, "")
	case oneIsJoining && mayDescend:
		return nil
	case other.Restore.ID != "" && !slices.Contains(r.Origins, other.ClusterID):
		return RestoredSinceError{conflictError(other, recovered, DescribeData(recovered))}
	}
	return fmt.Errorf("server %d has data that were left out of the recovery of server %d. To make it join, stop server %[1]d, %[3]s",
		other.Server, recovered.Server, joinEmpty)
}

func notRecoveredError(other, recovered peermsg.Hello, flags string) error {
	if recovered.Recovery().Copy {
		return fmt.Errorf("server %d is a recovered copy, and server %d has other data. If server %[2]d is a copy too, stop it, "+
			"run 'troupe ensemble recover --copy%[3]s' on it, and start it. Otherwise correct the copy's server.N lines",
			recovered.Server, other.Server, flags)
	}
	return fmt.Errorf("server %d has data that were not recovered with those of server %d. Stop server %[1]d, "+
		"run 'troupe ensemble recover%[3]s' on it, and start it. To give up the recovery instead, run it with --undo on server %[2]d",
		other.Server, recovered.Server, flags)
}

func checkBothPending(a, b peermsg.Hello) error {
	x := a.Recovery()
	y := b.Recovery()
	isSameOrigin := haveSameOrigin(x, y)
	switch {
	case !isSameOrigin && !slices.Contains(x.Origins, y.Origin()) && !slices.Contains(y.Origins, x.Origin()):
		return fmt.Errorf("the disks of server %d (zxid %v) and server %d (zxid %v) are from different ensembles. "+
			"Stop the server that has the wrong disk, %s", a.Server, x.Zxid, b.Server, y.Zxid, joinEmpty)
	case !isSameOrigin: // the earlier recovery has skipped epochs, so its zxids are higher even if its data are older
		return fmt.Errorf("an earlier recovery has separated the disks of server %d (zxid %v) and server %d (zxid %v), so each may have "+
			"writes that the other lacks. Stop each server of the side that you give up, %s", a.Server, x.Zxid, b.Server, y.Zxid, joinEmpty)
	case x.Rule != y.Rule:
		return fmt.Errorf("server %d was recovered for %s, and server %d for %s. "+
			"Stop the server whose zoo.cfg is wrong, correct it, and run 'troupe ensemble recover' again",
			a.Server, describeRule(x.Rule), b.Server, describeRule(y.Rule))
	case x.Copy != y.Copy:
		return fmt.Errorf("only one of servers %d and %d was recovered with --copy. "+
			"Stop the server on which the command was wrong, and run 'troupe ensemble recover' again", a.Server, b.Server)
	}
	return checkHistories(a, b)
}

// haveSameOrigin reports whether two disks were recovered from one ensemble. A server that has only a leader's snapshot has no
// cluster id yet, and the id that its log makes up is not the original's. So the histories decide, as they do afterwards.
func haveSameOrigin(x, y *peermsg.Recovery) bool {
	lacksClusterID := func(r *peermsg.Recovery) bool { return strings.HasPrefix(r.Origin(), peermsg.StandaloneIDPrefix) }
	// Any log contains one that has committed nothing.
	hasHistory := func(r *peermsg.Recovery) bool { return r.Log != nil && logOf(r).CommittedZxid != 0 }
	switch {
	case x.Origin() == y.Origin():
		return true
	case !lacksClusterID(x) && !lacksClusterID(y), !hasHistory(x), !hasHistory(y):
		return false
	}
	return compareDisks(x, y) == origin.Found
}

// checkHistories refuses two recovered disks unless the one that would win has all that the other has committed.
func checkHistories(a, b peermsg.Hello) error {
	x := a.Recovery()
	y := b.Recovery()
	if x.Log == nil && y.Log == nil { // an earlier release has recovered both, and has taken them for one history
		return nil
	}
	if x.Log == nil || y.Log == nil {
		return fmt.Errorf("servers %d and %d were recovered by different releases, so their disks cannot be compared. "+
			"Install the same release on both. On the server that had the earlier one, run 'troupe ensemble recover --undo', and recover it again",
			a.Server, b.Server)
	}
	finding := "have each committed writes that the other lacks"
	switch compareDisks(x, y) {
	case origin.Found:
		return nil
	case origin.Unproven:
		finding = "may each have writes that the other lacks, because their histories cannot be compared"
	}
	return fmt.Errorf("the disks of %s and %s %s. Nothing is deleted. Choose the side whose writes to keep. "+
		"Stop each server of the side that you give up, %s", describeDisk(a), describeDisk(b), finding, joinEmpty)
}

// compareDisks looks in the disk with the higher zxid for what the other has committed. Of two equal zxids, either may win.
func compareDisks(x, y *peermsg.Recovery) origin.Presence {
	if x.Zxid < y.Zxid {
		x, y = y, x
	}
	found := logOf(x).Find(logOf(y))
	if found == origin.Found && x.Zxid == y.Zxid {
		return logOf(y).Find(logOf(x))
	}
	return found
}

func logOf(r *peermsg.Recovery) origin.Log {
	return origin.Log{History: r.Log.EpochHistory, Runs: r.Log.Runs, LastZxid: r.Zxid, CommittedZxid: min(r.Log.CommittedZxid, r.Zxid),
		IsStandalone: r.Log.LastRecordHash != 0,
		Records:      origin.Records{Fingerprint: peermsg.LogFingerprint{Zxid: r.Zxid, LastRecordHash: r.Log.LastRecordHash}}}
}

func describeDisk(h peermsg.Hello) string {
	return fmt.Sprintf("server %d (%d znodes, up to zxid %v)", h.Server, h.SplitBrainInfo.Znodes, h.Recovery().Zxid)
}

// checkLate compares a pending disk with data that have won an election, which that disk may have missed.
func checkLate(late, winner peermsg.Hello) error {
	disk := late.Recovery()
	won := winner.Recovery()
	switch {
	case !slices.Contains(won.Origins, disk.Origin()) && !haveSameOrigin(won, disk):
		return notRecoveredError(winner, late, " --again")
	case disk.Zxid > won.Zxid:
		return fmt.Errorf("server %d has writes up to zxid %v, but server %d has gone on from %v without that disk. "+
			"Give up either those writes, or all since the recovery: stop each server of the side that you give up, %s",
			late.Server, disk.Zxid, winner.Server, won.Zxid, joinEmpty)
	case disk.Log != nil && won.Log != nil && logOf(won).Find(logOf(disk)) != origin.Found:
		return fmt.Errorf("the disk of %s may have writes that server %d lacks, which has gone on without that disk. "+
			"To make it join, stop server %d, %s", describeDisk(late), winner.Server, late.Server, joinEmpty)
	case disk.Rule == won.Rule && disk.Copy == won.Copy:
		return nil
	case winner.Leaderless:
		return notRecoveredError(winner, late, " --again")
	}
	return fmt.Errorf("server %d serves after another recovery than that of server %d. To make it join, stop server %[2]d, %[3]s",
		winner.Server, late.Server, joinEmpty)
}
