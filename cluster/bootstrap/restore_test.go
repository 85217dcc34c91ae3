package bootstrap

import (
	"fmt"
	"testing"

	"troupe/wire/peermsg"
)

func TestAfterRestore_OnlyAMemberKeepsItsID(t *testing.T) {
	for before, want := range map[MemberState]MemberState{
		{DiskID: "d", ServerID: 1}:                {DiskID: "d", ServerID: 1},
		{DiskID: "d", ServerID: 1, Leaving: true}: {FormerSize: 3},
		{DiskID: "d", ServerID: 1, HasLeft: true}: {FormerSize: 3},
		{DiskID: "d", FormerSize: 5}:              {FormerSize: 5},
		{DiskID: "d", EnsembleExists: true}:       {},
	} {
		if got := before.AfterRestore(3); got != want {
			t.Errorf("%+v: got %+v, want %+v", before, got, want)
		}
	}
}

func TestBootstrap_RestoredFormerMemberFormsNoSmallerEnsemble(t *testing.T) {
	disks := []string{"a", "b", "c"}
	for size := 1; size <= len(disks); size++ {
		round := DiscoveryRound{ServerLine: "a:2888:3888"}
		for i, disk := range disks[:size] {
			round.Answers = append(round.Answers, ProbeResult{NodeInfo: &peermsg.NodeInfo{ProcessID: uint64(i), DiskID: disk, EnsembleSize: size,
				ServerLine: fmt.Sprint(disk, ":2888:3888"), DiscoveredDiskIDs: disks[:size], DataImported: true, Restore: peermsg.RestorePoint{ID: "r"}}})
		}
		state := MemberState{DiskID: "a", FormerSize: 3}
		step := state.Bootstrapper(*round.Answers[0].NodeInfo, false).Step(round)
		if _, promises := step.(PromiseInitialCluster); promises != (size == 3) {
			t.Errorf("with %d of formerly 3 servers: got %+v", size, step)
		}
	}
}
