//go:build integration

package sim

import (
	"slices"
	"testing"
)

// TestSim_ResizingByTheFilesIsSafe: the server.N lines are edited in any order, with faults, abandoned edits and reconfigs.
func TestSim_ResizingByTheFilesIsSafe(t *testing.T) {
	if sum := runScenario(t, Resizing, 60); sum.QuorumRuleChanges == 0 {
		t.Error("no edit has taken effect")
	}
}

// TestSim_ResizeRunbooksServeWhenZooKeeperDoes follows each runbook with different orders of restarts.
func TestSim_ResizeRunbooksServeWhenZooKeeperDoes(t *testing.T) {
	if sum := runScenario(t, ResizeRunbook, 15); sum.QuorumRuleChanges == 0 {
		t.Error("no edit has taken effect")
	}
}

// TestSim_ZooKeepersRuleElectsTwoLeaders shows that the scenario reaches the disjoint quorums that the stored rules prevent.
func TestSim_ZooKeepersRuleElectsTwoLeaders(t *testing.T) {
	for seed := range uint64(500) {
		if _, err := Run(Options{Seed: seed, Scenario: Resizing, PlantedBug: CountVotesByOwnFile}); slices.Contains(violatedInvariants(err), OneLeader) {
			t.Logf("seed %d: %v", seed, err)
			return
		}
	}
	t.Error("no seed has two leaders")
}

func TestSim_CopiedDisksDialNoOriginal(t *testing.T) { runScenario(t, CopiedDisks, 8) }

func TestSim_NeitherHalfOfFourVotersServesAfterAnEdit(t *testing.T) {
	runScenario(t, HalvesEditApart, 8)
}

func TestSim_ForgottenTrustLeavesAnEditSafe(t *testing.T) { runScenario(t, ForgottenTrust, 30) }

func TestSim_RemovedServersLoseTheirLinks(t *testing.T) { runScenario(t, RemovedServersRun, 20) }

func TestSim_StandaloneServerGrowsByAnEdit(t *testing.T) { runScenario(t, StandaloneGrows, 60) }
