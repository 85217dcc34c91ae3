package sim

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/startup"
)

// continueStart returns the next plan of a start, which a planted bug may alter.
func (m PlantedBug) continueStart(s *start) startup.Plan {
	f := s.facts
	switch {
	case m == LeadBeforeCutover && !f.Config.Follows:
		f.Log.Imported = false
	case m == FirstEpochFromLogEnd && f.Log.MarkerZxid != 0:
		f.Log.MarkerZxid = f.Log.Position.LastZxid
	case m == RestartLowersAcceptedEpoch && f.Log.MarkerZxid != 0:
		f.Log.Position.AcceptedEpoch = f.Log.MarkerZxid.Epoch()
	}
	plan := s.plan.Then(f)
	waitsForSnapshot := slices.ContainsFunc(plan.Steps, func(step startup.Step) bool {
		find, ok := step.(startup.FindOldLeader)
		return ok && find.After > 0
	})
	if m == StartEmptyWithoutSnapshot && waitsForSnapshot {
		s.snapshot = &state{tree: znode.New()}
		return startup.Plan{Steps: []startup.Step{startup.StoreSnapshot{}, startup.FollowOldLeader{}}}
	}
	return plan
}

// alterImportTraces lets a planted bug alter what a recovery knows about an import.
func (m PlantedBug) alterImportTraces(t startup.ImportTraces) startup.ImportTraces {
	if m == RestartForgetsCutover {
		t.MarkerZxid = 0
	}
	return t
}
