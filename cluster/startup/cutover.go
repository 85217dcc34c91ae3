package startup

import "troupe/wire"

// CutoverPlan is what a running server does once it has applied the cutover marker. It queues the two epochs at its log,
// stores Migration meanwhile, and starts its peer.
type CutoverPlan struct {
	// FirstEpoch becomes the accepted epoch, and then the current one. The log stays imported.
	FirstEpoch wire.Epoch
	// Migration keeps IsVoter: after a crash the log may lack the marker, and the server must then ask the old servers again.
	Migration Migration
	// ImportedZxid replaces the result of ImportTraces.Origin.
	ImportedZxid wire.Zxid
}

// AtCutover returns the plan for a cutover at a zxid.
func AtCutover(cutover wire.Zxid, isVoter bool) CutoverPlan {
	return CutoverPlan{FirstEpoch: firstEpoch(cutover), Migration: Migration{IsVoter: isVoter, CutoverZxid: cutover}, ImportedZxid: cutover}
}

// firstEpoch returns the epoch after that of the cutover, of which clients may have seen later zxids.
func firstEpoch(cutover wire.Zxid) wire.Epoch { return cutover.Epoch() + 1 }

// enterFirstEpoch repeats the cutover's writes after a restart. Take a cutover in epoch 1, and a first leader in epoch 3:
//
//   - An accepted epoch of 3 stays. It is a promise to that leader, without which a second one could get epoch 3.
//   - The current epoch becomes 2, even if the log already has records of epoch 3. With epoch 4, the server would win the
//     election against servers that have more of them.
func enterFirstEpoch(log *Log, cutover wire.Zxid) []Step {
	epoch := firstEpoch(cutover)
	return []Step{SetAcceptedEpoch{max(log.Position.AcceptedEpoch, epoch)}, SetCurrentEpoch{max(log.Position.CurrentEpoch, epoch)}}
}

// recordCutover returns the steps that record a cutover at a zxid, or at an unknown one if that is 0. It updates m.
func recordCutover(m *Migration, cutover wire.Zxid) (steps []Step) {
	if cutover != 0 && m.CutoverZxid == 0 {
		*m = Migration{CutoverZxid: cutover}
		steps = append(steps, StoreMigration{*m})
	}
	return append(steps, ReportCutover{m.CutoverZxid})
}
