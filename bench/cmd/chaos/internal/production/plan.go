package production

import (
	"math/rand/v2"
	"slices"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/stuck"
)

// canOverlap reports whether a fault may hit during a procedure. Three voters tolerate the loss of one, so while a procedure
// has taken a voter's data, no other may lose its data or its vote. The manual treats that as a disaster: see recovery.md.
func canOverlap(procedure, fault chaos.Fault, voters int) bool {
	takesVoter := procedure == ReplaceMember || procedure == Repair
	takesAnother := slices.Contains([]chaos.Fault{chaos.WipeFollower, chaos.TruncateFollowerWAL, chaos.CorruptFollowerWAL, chaos.DemoteFollower, chaos.RemoveFollower}, fault)
	return voters >= 5 || !takesVoter || !takesAnother
}

// pairsPerStuckFault is the number of procedures, each followed by another fault, between two stuck faults, which take long.
const pairsPerStuckFault = 8

// planProduction alternates procedures and other faults, and gives most procedures a concurrent fault. The plan for a
// longer span begins with the plan for a shorter one, so a slower machine can repeat a schedule.
func planProduction(seed uint64, faults []chaos.Fault, voters int, span time.Duration) (steps []chaos.FaultStep) {
	span = max(2*span, 10*time.Minute) // PlanFaults leaves long faults out of shorter plans
	var operated, stuckFaults, others []chaos.Fault
	for _, f := range faults {
		switch {
		case f.IsProcedure():
			operated = append(operated, f)
		case stuck.Has(f):
			stuckFaults = append(stuckFaults, f)
		default:
			others = append(others, f)
		}
	}
	if len(operated) == 0 || len(others) == 0 {
		return chaos.PlanFaults(seed, faults, span)
	}
	rnd := rand.New(rand.NewPCG(seed, operator.PairingStream))
	procedureSteps := chaos.PlanFaults(rnd.Uint64(), operated, span)
	otherSteps := chaos.PlanFaults(seed, others, span)
	var stuckSteps []chaos.FaultStep
	if len(stuckFaults) > 0 {
		stuckSteps = chaos.PlanFaults(rand.NewPCG(seed, operator.StuckStream).Uint64(), stuckFaults, 2*span) // more than are needed
	}
	for i := range min(len(procedureSteps), len(otherSteps)) {
		step := procedureSteps[i]
		candidates := slices.DeleteFunc(slices.Clone(others), func(f chaos.Fault) bool { return !canOverlap(step.Fault, f, voters) })
		needsFault := step.Fault == SafeStop
		if hasFault := rnd.IntN(4) > 0 || needsFault; hasFault && len(candidates) > 0 {
			step.ConcurrentFault = operator.Pick(rnd, candidates...)
		}
		steps = append(steps, step, otherSteps[i])
		if (i+1)%pairsPerStuckFault == 0 && len(stuckSteps) > 0 {
			steps = append(steps, stuckSteps[0])
			stuckSteps = stuckSteps[1:]
		}
	}
	return steps
}
