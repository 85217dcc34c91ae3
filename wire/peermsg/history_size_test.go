package peermsg

import (
	"fmt"
	"math"
	"testing"

	"troupe/wire"
)

// Release 0.12.0 sends all the history that it has stored, and no peer would accept a larger Hello.
func TestEpochHistory_FitsInTheHelloOfAnEarlierRelease(t *testing.T) {
	const epoch = wire.Epoch(1 << 25) // a standalone server that starts from an export skips about so many
	var history EpochHistory
	for e := epoch; e < epoch+maxTenures; e++ {
		history = history.AppendAfter(wire.MakeZxid(e-1, 1), LeaderTenure{First: e, Number: math.MaxUint64})
	}
	var runs StandaloneRuns
	for i := range wire.Zxid(maxRuns) {
		runs = runs.Begin(wire.MakeZxid(epoch, 0)+i, math.MaxUint64)
	}
	info := &SplitBrainInfo{EpochHistory: history, Runs: runs, Recovery: &Recovery{Log: &RecoveredLog{EpochHistory: history, Runs: runs}}}
	for i := range 32 {
		info.LostWrites = append(info.LostWrites, LostWrites{Zxid: wire.MakeZxid(epoch, 1), Tenure: math.MaxUint64, FoundAt: 2e12})
		info.Members = append(info.Members, fmt.Sprintf("zookeeper-%d.zookeeper-headless.production.svc.cluster.local:2888", i))
	}
	if _, err := UnpackHello(NewPacker().PackHello(nil, &Hello{Server: 1, SplitBrainInfo: info})); err != nil {
		t.Error(err)
	}
	if recent := history.Recent(); len(recent) != 128 || recent.LastTenureID() != history.LastTenureID() || recent[127] != history[maxTenures-1] {
		t.Errorf("Recent() has %d entries, up to %v, want the last 128", len(recent), recent[len(recent)-1])
	}
}
