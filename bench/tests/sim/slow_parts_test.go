//go:build integration

package sim

import "testing"

func TestSim_SlowPartsDisconnectClientsBeforeSessionsExpire(t *testing.T) {
	sum := runScenario(t, SlowParts, 60)
	if sum.ExpiredLeases == 0 || sum.Reconfigs == 0 {
		t.Errorf("no lease has expired, or the membership has never changed: %+v", sum)
	}
}

func TestSim_WritesGoOnIfAQuorumHasFastLinks(t *testing.T) { runScenario(t, SlowLinks, 20) }

// The leader proposes a value of 1 MB just before it steps down, and its Leave must not wait behind that.
func TestSim_SlowLeaderProposesALargeWriteAtItsEnd(t *testing.T) {
	runUntilReached(t, Options{Seed: 90, Scenario: SlowLinks}, "before that shows a delay")
}

func TestSim_LeaderStaysAndUsesTheBandwidthOfEqualLinks(t *testing.T) { runScenario(t, EqualLinks, 20) }

func TestSim_LeaderChangesAtMostOncePerSlowVoter(t *testing.T) { runScenario(t, SlowVoters, 24) }
