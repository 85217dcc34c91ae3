package sim

import (
	"time"

	"troupe/cluster/zab"
)

// memoryUsage returns a server's simulated memory usage. In a quarter of the runs, servers take turns at being full,
// sometimes a majority at once, so that writes that add data are rejected.
func (n *node) memoryUsage() zab.MemoryUsage {
	if n.w.o.Scenario == EqualLinks || n.w.o.Scenario == SlowVoters { // their checks need every write to be accepted
		return zab.MemoryUsage{Percent: 50}
	}
	if w := n.w; w.o.Seed%4 == 0 && w.now < w.params.faultsUntil && (int(w.now/(300*time.Millisecond))+int(n.id))%7 < 3 {
		return zab.MemoryUsage{Percent: 95, Full: true}
	}
	return zab.MemoryUsage{Percent: 50}
}
