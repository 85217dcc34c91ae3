package node

import (
	"slices"
	"testing"

	"troupe/wire/peermsg"
)

func lossAt(time int64) peermsg.LostWrites {
	return peermsg.LostWrites{Server: 2, Zxid: z(1, 60), Tenure: uint64(time), FoundAt: time}
}

func TestLostWrites_AcknowledgementCoversOnlyWhatWasSeen(t *testing.T) {
	acknowledged := Acknowledge([]peermsg.LostWrites{lossAt(1)})
	foundAgain := lossAt(1)
	foundAgain.FoundAt = 5
	returning := []peermsg.LostWrites{foundAgain, lossAt(2)}
	a, b := MergeLostWrites(acknowledged, returning), MergeLostWrites(returning, acknowledged)
	if want := []peermsg.LostWrites{lossAt(2)}; !slices.Equal(a, b) || !slices.Equal(Unacknowledged(a), want) {
		t.Errorf("merges = %+v and %+v, want equal lists in which only %+v is unacknowledged", a, b, want)
	}
}

func TestLostWrites_OnlyTheLatestAreKept(t *testing.T) {
	f := newFollower().state
	for time := range int64(100) {
		f.LostWrites = MergeLostWrites(f.LostWrites, []peermsg.LostWrites{lossAt(time)})
	}
	if len(f.LostWrites) != maxLostWrites || f.LostWrites[0] != lossAt(99) {
		t.Errorf("reports = %+v, want the latest %d", f.LostWrites, maxLostWrites)
	}
	if effects := learnLostWrites(f, []peermsg.LostWrites{lossAt(0), lossAt(99)}); effects != nil {
		t.Errorf("effects = %v, want none for a dropped and a known report", effects)
	}
}

func TestLostWrites_AreLearnedOnlyFromTheLinkedProcess(t *testing.T) {
	f := newFollower()
	reporter := with(otherFollower(), func(l *peermsg.SplitBrainInfo) { l.LostWrites = []peermsg.LostWrites{lossAt(1)} })
	if effects := f.OnQueryResult(f.state, 2, &reporter); !has[ReportLostWrites](effects) {
		t.Errorf("effects = %v, want the member's report", effects)
	}
	reporter.ProcessID = cloneProcess
	if effects := append(f.OnQueryResult(f.state, 2, &reporter), f.OnPeerLineage(f.state, reporter, true)...); has[ReportLostWrites](effects) {
		t.Errorf("effects = %v, want no report from another process", effects)
	}
}
