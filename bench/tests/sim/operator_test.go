//go:build integration

package sim

import (
	"fmt"
	"os"
	"testing"

	"troupe/bench/tests/servertest"
)

// operate simulates an operator's plan. If plan is nil, the seed chooses a random one.
func operate(t *testing.T, sum *Result, seed int, plan *OperatorPlan) {
	t.Helper()
	if only := number(t, "TROUPE_SIM_SEED", seed); only != seed {
		return
	}
	o := Options{Seed: uint64(seed), Scenario: OperatorMistakes, OperatorPlan: plan}
	if os.Getenv("TROUPE_SIM_TRACE") != "" {
		o.Trace = func(line string) { fmt.Println(line) }
	}
	r, err := Run(o)
	if err != nil {
		t.Errorf("seed %d, plan %v: %v", seed, plan, err)
	}
	sum.add(r)
}

// mistakes returns every kind of operator mistake on each of the given servers, with and without a partition.
func mistakes(servers ...int) (all []OperatorError) {
	for kind := range NumOperatorErrorKinds {
		for _, s := range servers {
			all = append(all, OperatorError{kind, s, false}, OperatorError{kind, s, true})
		}
	}
	return all
}

func TestOperator_EnsembleSurvivesEverySingleOperatorError(t *testing.T) {
	var sum Result
	seed := 0
	for setup := range FromStandalone {
		for _, m := range mistakes(0, 1, 2) {
			seed++
			operate(t, &sum, seed, &OperatorPlan{setup, 3, []OperatorError{m}})
		}
	}
	t.Logf("%d runs: %+v", seed, sum)
	if sum.FencedServers == 0 || sum.OperatorRepairs == 0 || sum.DiscardedStandaloneDirs == 0 {
		t.Errorf("%d servers fenced, %d remedies, %d unused disks; want some of each", sum.FencedServers, sum.OperatorRepairs, sum.DiscardedStandaloneDirs)
	}
}

// distinct reports whether an operator mistake is worth testing in a setup, because no other mistake has the same
// effect there.
func distinct(setup InitialDeployment, m OperatorError) bool {
	switch m.Kind {
	case ScaleUp: // ScaleUp ignores m.Server, so one server index is enough
		return setup != Static && m.Server == 0
	case StaleDNS, SetEnsembleSizeToOne, ScaleDown:
		// In a static ensemble, these mistakes have no effect, or the same as MoveServer or ScaleDownAbrupt.
		return setup != Static
	case CloneFormerSoleVoter:
		return setup == GrownFromOneServer && m.Server == 0
	case MoveAllServers, RestoreAllServers, RestoreOnEmptyDisks:
		return m.PartitionedAfterwards || m.Server == 0
	}
	return true
}

// TestOperator_EnsembleSurvivesEveryPairOfOperatorErrors runs pairs of operator mistakes against two servers: the
// first, which bootstraps an ensemble that grows from one server, and the last, which usually leads otherwise.
// TROUPE_SIM_PAIRS=n runs every nth pair, starting at TROUPE_SIM_FIRST.
func TestOperator_EnsembleSurvivesEveryPairOfOperatorErrors(t *testing.T) {
	every := number(t, "TROUPE_SIM_PAIRS", servertest.Rounds(293, 29))
	all, offset := mistakes(0, 2), number(t, "TROUPE_SIM_FIRST", 0)
	for setup := range FromStandalone {
		t.Run(setup.String(), func(t *testing.T) {
			t.Parallel()
			var sum Result
			seed, runs := int(setup)*len(all)*len(all), 0
			for _, first := range all {
				for _, second := range all {
					seed++
					if seed%every == offset%every && distinct(setup, first) && distinct(setup, second) {
						runs++
						operate(t, &sum, seed, &OperatorPlan{setup, 3, []OperatorError{first, second}})
					}
				}
			}
			t.Logf("%d runs: %+v", runs, sum)
		})
	}
}

func TestOperator_EnsembleSurvivesRandomOperatorErrors(t *testing.T) {
	var sum Result
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first; seed < first+scenarioSeeds(t, 10, 60); seed++ {
		operate(t, &sum, seed, nil)
	}
	t.Logf("%+v", sum)
}

// The first member moves to another machine, and its old machine starts again with ensemble.size=1. The seeds vary when,
// between two lookups of the discovery addresses.
func TestOperator_FormerMachineOfTheFirstMemberBootstrapsNoSecondEnsemble(t *testing.T) {
	var sum Result
	for seed := range 40 {
		operate(t, &sum, seed, &OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RunStandalone, 0, false}, {CloneServer, 0, false}}})
	}
}

func TestOperator_EnsembleSurvivesErrorSequencesThatFoundBugs(t *testing.T) {
	for name, c := range map[string]struct {
		seed int
		plan *OperatorPlan
	}{
		"members disagree on the seeds": {215, &OperatorPlan{GrownFromOneServer, 5, []OperatorError{
			{SetSelfAsOnlySeed, 3, true}, {SwapAddresses, 1, true}, {RunStandalone, 3, false},
			{CloneServer, 3, false}, {CloneServer, 1, false}, {SetSelfAsOnlySeed, 4, true},
		}}},
		"a trusted server has a moved member's address": {38, &OperatorPlan{GrownFromOneServer, 3, []OperatorError{
			{SwapAddresses, 0, false}, {RestoreOneServer, 0, false}, {SetSelfAsOnlySeed, 0, false},
			{WipeDisk, 2, true}, {RestoreOldestVolumeSnapshot, 2, true}, {WipeDisk, 2, true},
			{RestoreAnyVolumeSnapshot, 1, false}, {RestoreOldestVolumeSnapshot, 2, false},
		}}},
		"the same after a restore": {118, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{CloneServer, 0, false}, {ScaleDown, 2, false}, {RestoreOnEmptyDisks, 1, false},
			{RestoreAllServers, 2, false}, {ScaleUp, 1, true}, {RestoreAnyVolumeSnapshot, 0, true},
			{SwapAddresses, 0, true},
		}}},
		"a leftover of the former ensemble has a known id": {257, &OperatorPlan{SelfManaged, 7, []OperatorError{
			{RestoreOnEmptyDisks, 2, false}, {RestoreOldestVolumeSnapshot, 0, true}, {SetSelfAsOnlySeed, 6, false},
		}}},
		"only observers can see that the sole voter has a clone": {24954,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreOnEmptyDisks, 2, true}, {CloneAtSameAddress, 0, true}}}},
		"a leader and its clone each choose a cluster id": {5852,
			&OperatorPlan{Static, 3, []OperatorError{{RestoreAllServers, 0, false}, {CloneAtSameAddress, 2, true}}}},
		"the same in a self-managed ensemble": {15356,
			&OperatorPlan{SelfManaged, 3, []OperatorError{{RestoreAllServers, 2, true}, {CloneAtSameAddress, 2, true}}}},
		"the same, and the second leader is elected late": {40,
			&OperatorPlan{SelfManaged, 3, []OperatorError{{RestoreAllServers, 2, true}, {CloneAtSameAddress, 2, true}}}},
		"a member meets another ensemble after an interrupted sync": {25730,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RollingRestart, 0, false}, {WipeDisk, 0, true}}}},
		"two servers with unrelated data stand beside a serving majority": {989428176, &OperatorPlan{Static, 5, []OperatorError{
			{RunStandalone, 2, false}, {ScaleUp, 2, false}, {RunStandalone, 4, false},
		}}},
		"a clone's split brain leaves an acknowledged tail": {989427336, &OperatorPlan{Static, 3, []OperatorError{
			{CloneAtSameAddress, 1, false}, {ListedByOtherEnsemble, 2, true}, {RollingRestart, 1, true},
		}}},
		"a leftover copy announces another address": {989427313, &OperatorPlan{GrownFromOneServer, 3, []OperatorError{
			{CloneAtSameAddress, 2, true}, {CloneFormerSoleVoter, 0, true}, {RestoreAllServers, 1, false},
			{ScaleUp, 0, false}, {MoveAllServers, 2, false}, {WipeDisk, 1, true},
			{RestoreOnEmptyDisks, 1, false}, {SetEnsembleSizeToOne, 2, true},
		}}},
		"a server is not in its own membership": {989429791, &OperatorPlan{GrownFromOneServer, 5, []OperatorError{
			{RestoreAnyVolumeSnapshot, 4, true}, {MoveAllServers, 1, false}, {ListOtherEnsemble, 4, false},
			{WipeDisk, 0, false}, {RestoreOldestVolumeSnapshot, 3, false}, {MoveAllServers, 0, false},
			{CloneServer, 0, true},
		}}},
		"restored servers have never had an id": {989428233, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{RestoreOnEmptyDisks, 2, false}, {RunStandalone, 2, true}, {RestoreOnEmptyDisks, 1, true},
			{RestoreAllServers, 1, true}, {RollingRestart, 1, true}, {RestoreOldestVolumeSnapshot, 2, false},
			{CloneAtSameAddress, 0, false},
		}}},
		"a voter is rolled back to before its first write": {989429216, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{ScaleDown, 0, false}, {CloneServer, 1, true}, {RestoreAnyVolumeSnapshot, 0, false},
			{RestoreOldestVolumeSnapshot, 2, false}, {CloneAtSameAddress, 0, false}, {SetSelfAsOnlySeed, 2, false},
		}}},
		"a standalone log waits for a stopped member": {989428605, &OperatorPlan{Static, 3, []OperatorError{
			{RunStandalone, 2, false}, {ScaleDownAbrupt, 0, false}, {RunStandalone, 1, false},
			{MoveServer, 0, false}, {ScaleUp, 1, false},
		}}},
		"a restored backup waits for a stopped member": {989429245, &OperatorPlan{Static, 3, []OperatorError{
			{RunStandalone, 0, false}, {ScaleDownAbrupt, 2, false}, {RestoreOneServer, 1, false},
		}}},
		"only a majority of clones has the data": {77100011, &OperatorPlan{Static, 3, []OperatorError{
			{RestoreAllServers, 0, true}, {CloneMajority, 0, false}, {RestoreOneServer, 1, true},
			{SetSelfAsOnlySeed, 1, false}, {WipeDisk, 2, false}, {RestoreOldestVolumeSnapshot, 1, false},
			{WipeDisk, 1, false}, {RestoreOldestVolumeSnapshot, 0, false},
		}}},
		"the side that stays lists only itself": {77200886, &OperatorPlan{Static, 3, []OperatorError{
			{RestoreOneServer, 2, false}, {SetSelfAsOnlySeed, 0, true}, {ReplaceFailedMachines, 1, true},
			{RestoreOneServer, 1, false}, {MoveAllServers, 2, false}, {RestoreAnyVolumeSnapshot, 2, false},
		}}},
		"a former member has an id of another ensemble": {77200607, &OperatorPlan{GrownFromOneServer, 3, []OperatorError{
			{RestoreAllServers, 0, false}, {ScaleDown, 0, false}, {SetSelfAsOnlySeed, 2, true},
			{MoveAllServers, 0, true}, {CloneFormerSoleVoter, 0, false}, {RunStandalone, 2, true},
		}}},
		"a former sole voter meets its restored ensemble": {24197,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreAllServers, 0, false}, {RestoreOldestVolumeSnapshot, 0, false}}}},
		"a clone starts while all servers move": {23439,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{MoveAllServers, 0, false}, {CloneServer, 2, false}}}},
		"the first server returns at a new address": {10381,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RunStandalone, 0, false}, {MoveServer, 0, false}}}},
		"a snapshot of a member that was replaced": {9253,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{WipeDisk, 0, false}, {RestoreOldestVolumeSnapshot, 0, false}}}},
		"a clone has called and was stopped": {256, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{WipeDisk, 0, true}, {ScaleUp, 1, false}, {SetEnsembleSizeToOne, 2, false},
			{CloneServer, 0, true}, {RestoreOnEmptyDisks, 0, false},
		}}},
		"the serving member is not in DNS": {467, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{ScaleDown, 2, false}, {StaleDNS, 1, true}, {SetSelfAsOnlySeed, 2, false},
			{RestoreOldestVolumeSnapshot, 1, false}, {RestoreOnEmptyDisks, 0, false}, {RestoreOnEmptyDisks, 1, false},
			{CloneServer, 2, false},
		}}},
		"an empty snapshot of a replaced member": {508, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{SwapAddresses, 2, false}, {SetSelfAsOnlySeed, 0, false}, {RunStandalone, 0, false},
			{CloneServer, 1, false}, {RestoreOneServer, 1, false}, {RestoreAnyVolumeSnapshot, 0, false},
		}}},
		"the later configuration is lost": {686, &OperatorPlan{SelfManaged, 3, []OperatorError{
			{ScaleDownAbrupt, 1, true}, {SetEnsembleSizeToOne, 0, true}, {CloneServer, 1, false},
			{ScaleDownAbrupt, 2, true}, {WipeDisk, 0, false},
		}}},
		"restored servers have disjoint addresses": {724, &OperatorPlan{GrownFromOneServer, 3, []OperatorError{
			{MoveAllServers, 0, true}, {RestoreAllServers, 2, false}, {RestoreAllServers, 2, true},
			{WipeDisk, 0, false}, {RestoreOldestVolumeSnapshot, 0, false}, {RestoreAllServers, 1, true},
		}}},
		"only observers have data": {744, &OperatorPlan{GrownFromOneServer, 3, []OperatorError{
			{ScaleUp, 2, false}, {WipeDisk, 1, false}, {RestoreOldestVolumeSnapshot, 0, false},
			{RestoreAllServers, 2, false}, {RunStandalone, 0, false}, {RestoreOldestVolumeSnapshot, 2, false},
			{WipeDisk, 2, true},
		}}},
		"two servers swap addresses during a restore": {13447,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreAllServers, 0, true}, {SwapAddresses, 2, false}}}},
		"the only voter of a restore is rolled back": {13605,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreOnEmptyDisks, 0, false}, {RestoreOldestVolumeSnapshot, 0, false}}}},
		"the only voter of a restore is replaced": {13618,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreOnEmptyDisks, 0, false}, {RunStandalone, 0, true}}}},
		"live data meet their backup at the same zxid": {8569,
			&OperatorPlan{SelfManaged, 3, []OperatorError{{RestoreOneServer, 2, false}, {WipeDisk, 0, false}}}},
		"the same, after running standalone": {8653,
			&OperatorPlan{SelfManaged, 3, []OperatorError{{RestoreOneServer, 2, true}, {RunStandalone, 0, false}}}},
		"a standalone server copies a backup": {3828, &OperatorPlan{Static, 3, []OperatorError{{RestoreOneServer, 0, false}, {RunStandalone, 2, true}}}},
		"a late restored server meets a trimmed log": {4582,
			&OperatorPlan{Static, 3, []OperatorError{{RestoreOnEmptyDisks, 2, true}, {SetSelfAsOnlySeed, 0, true}}}},
		"a former sole voter is restored alone": {9849,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreAnyVolumeSnapshot, 0, false}, {RestoreOneServer, 0, false}}}},
		"a server is restored while it leaves": {6998, &OperatorPlan{SelfManaged, 3, []OperatorError{{ScaleDown, 2, false}, {RestoreAllServers, 0, true}}}},
		"the lost sole voter had another address": {120, &OperatorPlan{GrownFromOneServer, 7, []OperatorError{
			{MoveAllServers, 2, false}, {RestoreOnEmptyDisks, 6, false}, {SetEnsembleSizeToOne, 2, false},
			{SetEnsembleSizeToOne, 6, true}, {RestoreAnyVolumeSnapshot, 2, true}, {RestoreOldestVolumeSnapshot, 1, false},
			{MoveAllServers, 5, false}, {StaleDNS, 2, false},
		}}},
		"a server moves during a restore": {8751, &OperatorPlan{SelfManaged, 3, []OperatorError{{RestoreAllServers, 0, false}, {MoveServer, 2, false}}}},
		"a majority loses its disks and moves": {1,
			&OperatorPlan{SelfManaged, 3, []OperatorError{{WipeDisk, 0, true}, {WipeDisk, 1, true}, {MoveAllServers, 0, false}}}},
		"all servers return at new addresses": {10389,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RunStandalone, 0, false}, {MoveAllServers, 0, false}}}},
		"a rolled-back leader assigns an id again": {9872,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreAnyVolumeSnapshot, 0, true}, {RestoreAnyVolumeSnapshot, 1, true}}}},
		"a stale sole voter has acknowledged one write": {22625,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{ListOtherEnsemble, 0, true}, {RestoreAnyVolumeSnapshot, 0, false}}}},
		"a diverged member moves beside its clone": {26925,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{CloneAtSameAddress, 0, false}, {MoveServer, 0, false}}}},
		"all servers stop before they record a commit that a clone lacks": {26936,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{CloneAtSameAddress, 0, false}, {MoveAllServers, 2, true}}}},
		"a third server relates two ensembles of one": {11083,
			&OperatorPlan{GrownFromOneServer, 3, []OperatorError{{SetSelfAsOnlySeed, 1, false}, {RestoreOnEmptyDisks, 1, false}}}},
	} {
		t.Run(name, func(t *testing.T) {
			var r Result
			if operate(t, &r, c.seed, c.plan); r.Events > 0 && r.Faults < len(c.plan.OperatorErrors) {
				t.Errorf("the run has ended after %d of the plan's mistakes", r.Faults)
			}
		})
	}
}

// TestOperator_BackupIsNotMistakenForLiveData: one server is restored, and another loses its disk and is trusted. With
// odd seeds no write follows the backup, so the trusted server may copy live data that end at the backup's zxid.
func TestOperator_BackupIsNotMistakenForLiveData(t *testing.T) {
	for seed := 1; seed < 40; seed += 2 {
		for _, setup := range []InitialDeployment{Static, SelfManaged} {
			operate(t, new(Result), seed, &OperatorPlan{setup, 3, []OperatorError{{RestoreOneServer, seed % 3, false}, {WipeDisk, (seed + 1) % 3, false}}})
		}
	}
}

func TestOperator_StandaloneTreesAreNotMerged(t *testing.T) {
	var sum Result
	for seed := range 6 {
		operate(t, &sum, seed, &OperatorPlan{Deployment: FromStandalone, Servers: 3 + seed%2*2})
	}
	if sum.OperatorRepairs == 0 || sum.SnapshotTransfers == 0 {
		t.Errorf("%d remedies and %d snapshot transfers, want some of each: untrimmed logs are refused, and trimmed ones replaced",
			sum.OperatorRepairs, sum.SnapshotTransfers)
	}
}

// The copy is from before the first write, so it has no final cluster id. The seeds vary its age, and when its original stops.
func TestOperator_CopyFromBeforeTheFirstWriteNeverReplacesItsOriginal(t *testing.T) {
	for seed := range scenarioSeeds(t, 6, 60) {
		for _, kind := range []OperatorErrorKind{RollingRestart, RestoreAnyVolumeSnapshot} {
			errors := []OperatorError{{CloneBeforeFirstWrite, seed % 3, false}, {kind, seed % 3, false}}
			operate(t, new(Result), seed, &OperatorPlan{SelfManaged, 3, errors})
		}
	}
}

// The first server has ensemble.size=1, and is its own only seed. The seeds vary how far its removal has got.
func TestOperator_RestoredFormerMemberDoesNotBootstrapAlone(t *testing.T) {
	for seed := range scenarioSeeds(t, 12, 60) {
		errors := []OperatorError{{ScaleDown, 0, seed%2 == 0}, {RestoreAllServers, 0, true}}
		operate(t, new(Result), seed, &OperatorPlan{GrownFromOneServer, 3, errors})
	}
}
