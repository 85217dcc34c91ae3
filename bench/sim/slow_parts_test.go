package sim

import "testing"

func TestSim_SlowPartsDisconnectClientsBeforeSessionsExpire(t *testing.T) {
	sum := runScenario(t, SlowParts, 60)
	if sum.ExpiredLeases == 0 || sum.Reconfigs == 0 {
		t.Errorf("no lease has expired, or the membership has never changed: %+v", sum)
	}
}

func TestSim_WritesGoOnIfAQuorumHasFastLinks(t *testing.T) { runScenario(t, SlowLinks, 20) }

func TestSim_LeaderStaysAndUsesTheBandwidthOfEqualLinks(t *testing.T) { runScenario(t, EqualLinks, 20) }

func TestSim_LeaderChangesAtMostOncePerSlowVoter(t *testing.T) { runScenario(t, SlowVoters, 24) }
