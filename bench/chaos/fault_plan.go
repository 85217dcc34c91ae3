package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"troupe/bench/checks"
)

// FaultStep is one entry of a chaos run's fault plan: a fault, or two concurrent faults.
type FaultStep struct {
	Fault           Fault
	ConcurrentFault Fault // a second fault that begins during Fault and is repaired with it; none if empty
	// PauseBefore is the fault-free time before this step; Duration is the duration of the fault.
	PauseBefore, Duration time.Duration
	// Seed decides which servers are hit, and details such as the length of a delay.
	Seed uint64
}

// Bounds of the random pause before a step, and of the random duration of its fault.
const (
	shortestCalm, longestCalm          = 500 * time.Millisecond, 2 * time.Second
	minFaultDuration, maxFaultDuration = 200 * time.Millisecond, 4 * time.Second
	// On average, one in every longPauseOdds process suspensions is made extra long: up to maxPause.
	maxPause, longPauseOdds = checks.MaxServerPause, 8
	// On average, one in every longPartitionOdds partitions is made extra long: up to maxPartition. Some servers wait ten
	// seconds before they give up on a silent leader, which shorter partitions never exercise.
	maxPartition, longPartitionOdds = 14 * time.Second, 2
	// doubleFaultOdds sets how often a step injects two faults at once: on average one step in this many.
	doubleFaultOdds = 4
	// minSpanWithPanic is the length from which a plan always has PanicActor, if that is among its faults.
	minSpanWithPanic = time.Minute
)

// PlanFaults generates random steps from the given faults until their total duration reaches span. The same arguments always
// produce the same steps.
func PlanFaults(seed uint64, faults []Fault, span time.Duration) (steps []FaultStep) {
	rnd := rand.New(rand.NewPCG(seed, 0))
	between := func(low, high time.Duration) time.Duration {
		return (low + time.Duration(rnd.Int64N(int64(high-low)))).Truncate(time.Millisecond)
	}
	mixed := slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool { return f.info().has(traitExclusive) })
	var next []int // indexes of the faults left in this cycle; each runs once before any repeats
	for at := time.Duration(0); at < span; {
		if len(next) == 0 {
			next = rnd.Perm(len(faults))
		}
		s := FaultStep{Fault: faults[next[0]], PauseBefore: between(shortestCalm, longestCalm),
			Duration: between(minFaultDuration, maxFaultDuration), Seed: rnd.Uint64()}
		switch f := s.Fault.info(); {
		case registered[f.Fault].Duration > 0:
			s.Duration = registered[f.Fault].Duration
		case f.has(traitPauses) && rnd.IntN(longPauseOdds) == 0 && maxPause < span/4:
			s.Duration = between(maxFaultDuration, maxPause)
		case f.has(traitSilencesPeers) && rnd.IntN(longPartitionOdds) == 0 && maxPartition < span/8:
			s.Duration = between(maxFaultDuration, maxPartition)
		}
		if !s.Fault.info().has(traitExclusive) && len(mixed) > 1 && rnd.IntN(doubleFaultOdds) == 0 {
			for s.ConcurrentFault == "" || s.ConcurrentFault == s.Fault {
				s.ConcurrentFault = mixed[rnd.IntN(len(mixed))]
			}
		}
		steps, next = append(steps, s), next[1:]
		at += s.PauseBefore + s.Duration
	}
	// A default run ends before its first cycle does, and no other fault tests supervision.
	isPlanned := slices.ContainsFunc(steps, func(s FaultStep) bool { return s.Fault == PanicActor })
	if span >= minSpanWithPanic && slices.Contains(faults, PanicActor) && !isPlanned {
		steps = append(steps, FaultStep{Fault: PanicActor, PauseBefore: shortestCalm, Duration: minFaultDuration, Seed: rnd.Uint64()})
	}
	return steps
}

// withLeaderKill puts a kill of the leader first, if a plan that is long enough for one has none by itself. A default run ends
// before its first cycle does, and no other fault shows as plainly what a failover costs.
func withLeaderKill(steps []FaultStep, seed uint64, faults []Fault, span time.Duration) []FaultStep {
	isPlanned := slices.ContainsFunc(steps, func(s FaultStep) bool { return s.Fault == KillLeader && s.ConcurrentFault == "" })
	if span < minSpanWithPanic || !slices.Contains(faults, KillLeader) || isPlanned {
		return steps
	}
	return slices.Insert(steps, 0, FaultStep{Fault: KillLeader, PauseBefore: longestCalm, Duration: time.Second, Seed: seed})
}

// StepName returns the display name of a fault, or of two concurrent faults.
func StepName(fault, with Fault) string {
	if with == "" {
		return string(fault)
	}
	return fmt.Sprintf("%s and %s", fault, with)
}
