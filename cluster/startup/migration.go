package startup

import (
	"cmp"
	"strings"
	"time"

	"troupe/cluster/apache"
	"troupe/cluster/node"
)

// snapshotRetryDelay is the time between two requests for the snapshot of a leader that does not serve yet.
const snapshotRetryDelay = 100 * time.Millisecond

// openCopy opens what a server with follow= has replicated in an earlier run.
func openCopy(f Facts) Plan {
	switch {
	case f.Directory.ZooKeeperFiles != NoZooKeeperFiles:
		return plan(nil, Refuse{FollowsBesideZooKeeperFiles})
	case f.Directory.HasData:
		return plan(checkCopy, OpenData{})
	}
	return joinEmpty(f)
}

// checkCopy finds out from the data whether the cutover has happened.
func checkCopy(f Facts) Plan {
	log := &f.Log
	last := log.Position.LastZxid
	var steps []Step
	switch {
	case log.isRestored(): // a restore closes the cutover's session too, but its tree is the operator's choice
		steps = recordCutover(&f.Migration, 0)
	case log.Imported && !log.hasAppliedCutover(): // as far as this server knows, the old ensemble is still active
		return joinWithData(f)
	case log.Imported: // the server stopped after the cutover, before a new leader had synchronized it
		cutover := cmp.Or(log.MarkerZxid, f.Migration.CutoverZxid, last) // the log may go on with that leader's records
		steps = append(recordCutover(&f.Migration, cutover), enterFirstEpoch(log, cutover)...)
	case log.ClusterID == "" && last == 0: // an earlier run ended before it had copied any data
		return joinEmpty(f).after(CloseData{})
	case log.ClusterID != "" && !strings.HasPrefix(log.ClusterID, node.ImportedClusterID+"-"):
		return plan(nil, Refuse{FollowsWithOtherData})
	case last.Epoch() < log.Position.CurrentEpoch: // the new ensemble has logged no record, so the log ends at the cutover
		steps = recordCutover(&f.Migration, last)
	default:
		steps = recordCutover(&f.Migration, 0)
	}
	return startPeer(f).after(append(steps, WarnFollowObsolete{KnowsCutover: f.Migration.CutoverZxid != 0})...)
}

// joiner decides how a server joins the old ensemble.
type joiner struct {
	hasData bool           // the data are open
	own     apache.Options // their position
}

func joinEmpty(f Facts) Plan {
	j := joiner{own: apache.Options{IsVoter: f.Migration.IsVoter}}
	return j.find(j.own, 0)
}

func joinWithData(f Facts) Plan {
	j := joiner{hasData: true, own: f.Log.Position}
	j.own.IsVoter = f.Migration.IsVoter
	if j.own.CutoverCommitted(f.Migration.CutoverZxid) {
		return j.joinNewEnsemble(f)
	}
	return j.find(j.own, 0)
}

func (j joiner) find(announced apache.Options, delay time.Duration) Plan {
	return plan(func(f Facts) Plan { return j.onOffer(f, announced) }, FindOldLeader{announced, delay})
}

// onOffer keeps the server's data if the leader can send the transactions that they lack. Otherwise it copies the leader's
// snapshot.
func (j joiner) onOffer(f Facts, announced apache.Options) Plan {
	announcedOwn := j.hasData && announced.CommittedZxid == j.own.CommittedZxid
	switch {
	case f.NoOldLeader:
		return j.joinNewEnsemble(f)
	case announcedOwn && !f.Offer.NeedsSnapshot(announced.CommittedZxid):
		return followOldLeader(f)
	case f.Offer.IsSnapshot():
		return plan(j.onCopied, CopySnapshot{})
	case announced.LastZxid == 0:
		// An empty ensemble's first leader sends no snapshot until it serves. An empty tree would not do: it lacks the
		// version in /zookeeper/config that the servers which join later get.
		return j.find(j.own, snapshotRetryDelay)
	}
	// The leader lacks transactions that this server has committed. An empty server gets its snapshot.
	return j.find(apache.Options{AcceptedEpoch: announced.AcceptedEpoch, IsVoter: announced.IsVoter}, 0)
}

func (j joiner) onCopied(f Facts) Plan {
	if !f.HasSnapshot {
		return j.find(j.own, 0)
	}
	store := plan(followOldLeader, StoreSnapshot{}, OpenData{})
	if j.hasData {
		return store.after(CloseData{}, RemoveImport{})
	}
	return store
}

func followOldLeader(f Facts) Plan { return serve(f, FollowOldLeader{}) }

// joinNewEnsemble starts a server that has missed the cutover. If its log ends with the cutover marker, it keeps its data
// and can vote. Otherwise it starts empty, and copies the new leader's.
func (j joiner) joinNewEnsemble(f Facts) Plan {
	steps := []Step{WarnJoiningNewEnsemble{}}
	switch last := j.own.LastZxid; {
	case !j.hasData:
		steps = append(steps, DiscardPartialImport{})
		steps = append(steps, recordCutover(&f.Migration, 0)...)
	case j.own.EndsWithCutoverMarker():
		steps = append(steps, SetCommitted{last})
		steps = append(steps, enterFirstEpoch(&f.Log, last)...)
		steps = append(steps, CloseData{})
		steps = append(steps, recordCutover(&f.Migration, last)...)
	default:
		steps = append(steps, CloseData{}, RemoveImport{})
		steps = append(steps, recordCutover(&f.Migration, 0)...)
	}
	return plan(startPeer, append(steps, OpenData{})...)
}
