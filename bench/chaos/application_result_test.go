package chaos

import (
	"strings"
	"testing"
	"time"

	"troupe/bench/chaos/application"
	"troupe/bench/chaos/service"
	"troupe/bench/checks"
)

// reportOf returns the report of a command that has connected and met a fault, on an ensemble that has not failed.
func reportOf(app ApplicationResult, faults ...FaultEvent) *Report {
	o := Defaults()
	r := NewReport(&o, faults, nil, &checks.RunRecord{})
	app.Sessions = 1
	app.FaultsMet = 1
	r.addApplication(&app)
	return r
}

func TestVerdict_OfACommandThatGetsSIGTERM(t *testing.T) {
	doubtful := &ServiceResult{Doubts: []service.Finding{{Text: "/a is gone"}}}
	for want, c := range map[string]struct {
		app    ApplicationResult
		passes bool
	}{
		"was stopped with status 143":     {ApplicationResult{Status: 143, Stopped: "x"}, false},
		"was stopped with status 1,":      {ApplicationResult{Status: 1, Stopped: "x"}, false},
		"exited with status 143":          {ApplicationResult{Status: 143}, false},
		"exited by itself, with status 0": {ApplicationResult{Service: doubtful}, false},
		"in doubt: /a is gone":            {ApplicationResult{Status: 143, Stopped: "x", Service: doubtful}, true},
		"no steady ephemeral znode":       {ApplicationResult{Status: 1, Stopped: "x", Service: &ServiceResult{}}, true},
	} {
		if got := reportOf(c.app).document().outcome(); got.hasFailed() == c.passes || !strings.Contains(got.verdict(), want) {
			t.Errorf("the verdict is %q, want %q, and to pass: %t", got.verdict(), want, c.passes)
		}
	}
}

func TestFailure_ListsTheLastFaultsAndNothingAfterTheExit(t *testing.T) {
	r := reportOf(ApplicationResult{Status: 1, EndedAt: 5 * time.Second, Log: []application.Entry{
		{At: 5*time.Second + 1, Kind: application.Output, Text: "last words"},
		{At: 6 * time.Second, Kind: application.Expiry, Text: "afterwards"}}},
		FaultEvent{Fault: DropConnections, InjectedAt: time.Second, RepairedAt: time.Second},
		FaultEvent{Fault: ExpireSession, InjectedAt: 4 * time.Second, RepairedAt: 7 * time.Second, Detail: "afterwards"},
		FaultEvent{Fault: KillAll, InjectedAt: 8 * time.Second, RepairedAt: 9 * time.Second})
	expectInOrder(t, r, "The last faults", "drop-connections", "expire-session", "still in progress", "last words")
	text := render(t, r.document().failures()[0].html().Render)
	for _, late := range []string{"afterwards", "7.0 s", "kill-all"} {
		if strings.Contains(text, late) {
			t.Errorf("the failure mentions %q:\n%s", late, text)
		}
	}
}

func TestReport_ShowsTheTimelineAndFoldsTheEnsembleUnlessItHasFailed(t *testing.T) {
	life := application.Span{From: time.Second, To: 2 * time.Second}
	r := reportOf(ApplicationResult{EndedAt: 4 * time.Second, timeline: application.Timeline{
		Sessions: []application.SessionSpan{{Span: life, Number: 1, HasExpired: true}},
		Znodes:   []application.ZnodeSpan{{Span: life, Owner: 1, Path: "/<i>\u202e"}}}})
	page := render(t, r.document().writeHTML)
	visible, _, _ := strings.Cut(page, "<details>")
	for _, want := range []string{"left:25.00%;width:25.00%", `class="cross"`, `/&lt;i&gt;\u202e, owned by session 1`} {
		if !strings.Contains(visible, want) {
			t.Errorf("want %s in:\n%s", want, visible)
		}
	}
	if strings.Contains(visible, "<svg") || strings.Contains(page, "<details open") {
		t.Error("the charts of a healthy ensemble are shown")
	}
	r.Violations = []checks.Violation{{CheckName: CheckSound}}
	if !strings.Contains(render(t, r.document().writeHTML), "<details open><summary>The ensemble") {
		t.Error("the charts of a failed ensemble are folded")
	}
}

func TestFaultsUntil_DescribesAFaultInProgress(t *testing.T) {
	got := faultsUntil([]FaultEvent{{Fault: LongOutage, RepairedAt: time.Minute}}, time.Second)[0].Detail
	if want := "still in progress: all servers are down"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
