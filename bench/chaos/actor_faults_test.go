//go:build integration

package chaos

import (
	"slices"
	"testing"
)

// A run has time for only some of its faults.
func TestDefaults_PlanAPanicAndALeaderKillWithAReleasedBinary(t *testing.T) {
	for _, network := range []Network{NamespaceNetwork, ProxyNetwork, LoopbackNetwork} {
		o := Defaults()
		faults := slices.DeleteFunc(o.Faults, func(f Fault) bool {
			return f.info().needs == NeedsFaultBinary || CheckInjectable(f, o.Target, network) != nil
		})
		for seed := range uint64(100) {
			if plan := PlanFaults(seed, faults, o.Duration); !slices.ContainsFunc(plan, func(s FaultStep) bool { return s.Fault == PanicActor }) {
				t.Errorf("network %s, seed %d: the default plan lacks %s: %v", network, seed, PanicActor, plan)
			}
			plan := withLeaderKill(PlanFaults(seed, faults, o.Duration), seed, faults, o.Duration)
			if !slices.ContainsFunc(plan, func(s FaultStep) bool { return s.Fault == KillLeader && s.ConcurrentFault == "" }) {
				t.Errorf("network %s, seed %d: the default plan lacks %s: %v", network, seed, KillLeader, plan)
			}
		}
	}
}
