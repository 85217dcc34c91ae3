package restore

import (
	"strings"
	"testing"

	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCheckRecovered_RefusesADiskWhoseCommittedWritesTheWinnerLacks(t *testing.T) {
	z := wire.MakeZxid
	first := peermsg.EpochHistory{}.AppendAfter(0, peermsg.LeaderTenure{First: 1, Number: 1})
	second := first.AppendAfter(z(1, 5), peermsg.LeaderTenure{First: 2, Number: 2})
	recovered := func(last wire.Zxid, log peermsg.RecoveredLog) *peermsg.Recovery {
		return Request{}.Record(Disk{ClusterID: "e", LastZxid: last, LogIntact: true, Log: log}).WithPending(true)
	}
	member := func(h peermsg.EpochHistory, committed, last wire.Zxid) *peermsg.Recovery {
		return recovered(last, peermsg.RecoveredLog{EpochHistory: h, CommittedZxid: committed})
	}
	run := peermsg.StandaloneRuns{}.Begin(0, 7)
	alone := func(last wire.Zxid, runs peermsg.StandaloneRuns, hash uint64) *peermsg.Recovery {
		return recovered(last, peermsg.RecoveredLog{Runs: runs, CommittedZxid: last - 1, LastRecordHash: hash})
	}
	byEarlierRelease := member(first, z(1, 5), z(1, 5))
	byEarlierRelease.Log = nil
	winner := member(second, z(2, 3), z(2, 3))
	interrupted := Adopt(member(first, z(1, 5), z(1, 9)), winner).WithPending(true)
	for name, c := range map[string]struct {
		a, b *peermsg.Recovery
		want string
	}{
		"a disk that lags":                  {winner, member(first, z(1, 3), z(1, 3)), ""},
		"an uncommitted tail":               {winner, member(first, z(1, 5), z(1, 9)), ""},
		"an interrupted transfer":           {winner, Request{}.Record(Disk{LastZxid: z(1, 9), Recovery: interrupted}).WithPending(true), ""},
		"snapshots that have booted":        {winner, member(first, z(1, 9), z(1, 9)), "have each committed writes"},
		"they have only logged":             {member(second, z(1, 5), z(2, 1)), member(first, z(1, 9), z(1, 9)), "have each committed writes"},
		"they have only entered an epoch":   {member(second, z(1, 5), z(1, 5)), member(first, z(1, 9), z(1, 9)), ""},
		"the history is too short":          {member(second[2:], z(2, 3), z(2, 3)), member(first, z(1, 3), z(1, 3)), "cannot be compared"},
		"a late disk with lost writes":      {winner.WithPending(false), member(first, z(1, 9), z(1, 9)), "has gone on without that disk"},
		"a late disk that lags":             {winner.WithPending(false), member(first, z(1, 5), z(1, 9)), ""},
		"an older clone":                    {alone(9, run, 1), alone(5, run, 2), ""},
		"a clone that has written once":     {alone(9, run, 1), alone(5, run.Begin(4, 8), 2), "have each committed writes"},
		"equal clones without runs":         {alone(9, nil, 1), alone(9, nil, 1), ""},
		"an earlier release recovered both": {byEarlierRelease, byEarlierRelease, ""},
		"it recovered only one":             {winner, byEarlierRelease, "different releases"},
	} {
		hello := func(id wire.ServerID, r *peermsg.Recovery) peermsg.Hello {
			return peermsg.Hello{Server: id, ClusterID: node.ImportedClusterID, SplitBrainInfo: &peermsg.SplitBrainInfo{Recovery: r}}
		}
		for _, err := range []error{CheckRecovered(hello(1, c.a), hello(2, c.b)), CheckRecovered(hello(1, c.b), hello(2, c.a))} {
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: got %v, want %q", name, err, c.want)
			}
		}
	}
}
