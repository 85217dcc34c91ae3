//go:build integration

package chaos

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"troupe/bench/checks"
)

func TestVerdict_CountsOnlyAppliedChecksAndNeverHidesAViolation(t *testing.T) {
	o := Defaults()
	oneFault := []FaultEvent{{Fault: KillLeader}}
	outcomeOf := func(events []FaultEvent, violations ...checks.Violation) outcome {
		all := []checks.Check{{Name: "tokens"}, {Name: "files"}, {Name: "skipped"}}
		results := CheckResults(all, violations, func(c checks.Check) string { return map[string]string{"skipped": "not run"}[c.Name] })
		return Findings{Checks: results, Violations: violations, Events: events}.Document().outcome()
	}
	passed := outcomeOf(oneFault)
	failed := NewReport(&o, oneFault, nil, &checks.RunRecord{RecoveryErr: errors.New("stuck")}).Document().outcome()
	mixed := outcome{interrupted: true}
	mixed.add(failed)
	mixed.add(passed)
	mixed.add(outcomeOf(nil, checks.Violation{CheckName: "tokens"}, checks.Violation{CheckName: "tokens"}))
	for want, got := range map[string]outcome{
		"PASSED: the ensemble kept all 2 checked guarantees under 1 fault": passed,
		"FAILED: the ensemble violated 1 guarantee (returns)":              failed,
		"FAILED: the ensemble violated 2 guarantees (returns, tokens)":     mixed,
		"INTERRUPTED: there is no verdict":                                 {interrupted: true},
	} {
		if got.verdict() != want {
			t.Errorf("the verdict is %q, want %q", got.verdict(), want)
		}
	}
}

func TestChecks_HaveSummariesThatScriptsDoNotMistakeForResults(t *testing.T) {
	for _, c := range slices.Concat(checks.AllChecks, applicationChecks, serviceChecks) {
		if c.Summary == "" || strings.Contains(c.Summary, "holds") {
			t.Errorf("the summary of %s is %q, want a few words without \"holds\"", c.Name, c.Summary)
		}
	}
}

func TestVerdict_NoOtherRoundHidesAFailedApplication(t *testing.T) {
	round := func(status int) outcome { return reportOf(ApplicationResult{Status: status}).Document().outcome() }
	for _, rounds := range [][]outcome{
		{round(3), round(0)},
		{round(0), round(3), round(0)},
		{round(3), round(4)},
		{round(3), {interrupted: true}},
	} {
		var total outcome
		for _, r := range rounds {
			total.add(r)
		}
		const want = "FAILED: the application failed: the command exited with status 3;"
		if !total.hasFailed() || !strings.HasPrefix(total.verdict(), want) {
			t.Errorf("the verdict of %+v is %q, want %q", rounds, total.verdict(), want)
		}
	}
}
