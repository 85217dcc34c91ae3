package sim

import "testing"

func TestSim_SlowPartsDisconnectClientsBeforeSessionsExpire(t *testing.T) {
	sum := runScenario(t, SlowParts, 60)
	if sum.ExpiredLeases == 0 || sum.Reconfigs == 0 {
		t.Errorf("no lease has expired, or the membership has never changed: %+v", sum)
	}
}

// The gateway is so slow that a client still waits for one leader when the server has lost the next.
func TestSim_SlowGatewayMissesALeader(t *testing.T) {
	if _, err := Run(Options{Seed: 990634855, Scenario: SlowParts}); err != nil {
		t.Error(err)
	}
}

// A client reconnects while its old connection resubmits the upgrade of its local session.
func TestSim_ReconnectMeetsAResubmittedUpgrade(t *testing.T) {
	if _, err := Run(Options{Seed: 991225261, Scenario: SlowParts}); err != nil {
		t.Error(err)
	}
}

func TestSim_WritesGoOnIfAQuorumHasFastLinks(t *testing.T) { runScenario(t, SlowLinks, 20) }

// The leader proposes a value of 1 MB just before it steps down, and its Leave must not wait behind that.
func TestSim_SlowLeaderProposesALargeWriteAtItsEnd(t *testing.T) {
	if _, err := Run(Options{Seed: 991225844, Scenario: SlowLinks}); err != nil {
		t.Error(err)
	}
}

func TestSim_LeaderStaysAndUsesTheBandwidthOfEqualLinks(t *testing.T) { runScenario(t, EqualLinks, 20) }

func TestSim_LeaderChangesAtMostOncePerSlowVoter(t *testing.T) { runScenario(t, SlowVoters, 24) }
