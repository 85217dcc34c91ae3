//go:build integration

package sim

import "testing"

func TestSim_SyncIsLinearizableInADeposedMinority(t *testing.T) { runScenario(t, DeposedMinority, 40) }
