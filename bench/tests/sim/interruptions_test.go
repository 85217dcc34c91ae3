//go:build integration

package sim

import (
	"reflect"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// uncovered returns the circumstances under which nothing was resubmitted.
func (c *ResubmissionCounts) uncovered() (names []string) {
	for field, count := range reflect.ValueOf(*c).Fields() {
		if count.IsZero() {
			names = append(names, field.Name)
		}
	}
	return names
}

// TestSim_ClientsDoNotNoticeInterruptions also checks that the long form has resubmitted writes under all circumstances.
func TestSim_ClientsDoNotNoticeInterruptions(t *testing.T) {
	const seeds = 40
	sum := runScenario(t, Interruptions, seeds)
	if sum.Resubmissions.All == 0 {
		t.Error("no write was resubmitted")
	}
	if !servertest.LongTestsEnabled() {
		return
	}
	// Few seeds have an observer that resubmits, so a batch of new seeds may need more of them.
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first + seeds; seed < first+10*seeds && sum.Resubmissions.uncovered() != nil; seed++ {
		r, err := Run(Options{Seed: uint64(seed), Scenario: Interruptions})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		sum.add(r)
	}
	if missing := sum.Resubmissions.uncovered(); missing != nil {
		t.Errorf("no resubmission counts as %v", missing)
	}
	if sum.SnapshotTransfers == 0 || sum.ExpiredSessions == 0 || sum.AbandonedConnections == 0 || sum.UpgradedSessions == 0 {
		t.Errorf("some kinds of events never occurred: %+v", sum)
	}
}

func TestSim_ValuesRevealDoubledLateAndReorderedWrites(t *testing.T) {
	servertest.SkipUnlessLong(t)
	for bug, symptom := range map[PlantedBug]string{ResubmitAppliedWrites: "is doubled", IgnoreSessionClaims: "is late",
		IgnoreAbandonedSessions: "is late", ResubmitInReverse: "is reordered"} {
		t.Run(bug.String(), func(t *testing.T) {
			for i := range 300 {
				o := runFor(bug, int(detectedBy[bug].Seed)+i)
				if _, err := Run(o); err != nil && strings.Contains(err.Error(), symptom) {
					t.Logf("seed %d: %v", o.Seed, err)
					return
				}
			}
			t.Errorf("no run reports that a write %s", symptom)
		})
	}
}

func TestSim_NoLibraryOutlivesItsSession(t *testing.T) { runScenario(t, UnheardClients, 20) }

func TestSim_OnlyThePresentOutageCounts(t *testing.T) { runScenario(t, RepeatedPauses, 12) }

func TestSim_LeaderThatCannotSynchronizeIsReplacedOnlyByABetterOne(t *testing.T) {
	if sum := runScenario(t, LargePacketsLost, 24); sum.StepDownsForLinks == 0 {
		t.Error("no leader has stepped down")
	}
}

// The bugs about slow links also show that the checks of LargePacketsLost work.
func TestSim_LargePacketsRevealAKeptAndAPassedLeadership(t *testing.T) {
	for bug, firstSeed := range map[PlantedBug]uint64{KeepSlowLeader: 0, ReplaceAnySlowLeader: 3} {
		var err error
		for seed := firstSeed; seed < 200 && err == nil; seed += 4 {
			_, err = Run(Options{Seed: seed, Scenario: LargePacketsLost, PlantedBug: bug})
		}
		if err == nil {
			t.Errorf("no run detects that %v", bug)
		}
		t.Logf("%v: %.300v", bug, err)
	}
}
