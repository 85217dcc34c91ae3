//go:build integration

package chaos

import (
	"strings"
	"testing"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/application"
	"troupe/bench/internal/service"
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
		restartLoop:                       {ApplicationResult{Status: 1, Service: &ServiceResult{}}, false},
	} {
		if got := reportOf(c.app).Document().outcome(); got.hasFailed() == c.passes || !strings.Contains(got.verdict(), want) {
			t.Errorf("the verdict is %q, want %q, and to pass: %t", got.verdict(), want, c.passes)
		}
	}
}

func TestDoubt_IsNeverShownAsASuccess(t *testing.T) {
	holding := service.Holdings{Sessions: 1, Ephemerals: []string{"/a"}, Watches: []string{"/a"}}
	for text, c := range map[string]struct {
		steady service.Holdings
		about  service.Kind
		check  string
	}{
		"a znode is deleted":        {steady: holding, about: service.LostRegistration, check: checkRegisters},
		"a watch is removed":        {steady: holding, about: service.LostWatch, check: checkWatches},
		"a znode is added":          {steady: holding, about: service.Orphan, check: checkNoOrphan},
		"a session is gone":         {steady: holding, about: service.LostSession, check: checkConnects},
		"no steady ephemeral znode": {steady: service.Holdings{Sessions: 1}, check: checkRegisters},
		"no session that lasted":    {check: checkRegisters},
	} {
		for isStrict, class := range map[bool]string{false: "doubt", true: "failed"} {
			s := &ServiceResult{IsStrict: isStrict, CheckedAt: time.Second}
			s.setBaseline(c.steady)
			if c.about != "" {
				s.record([]service.Finding{{Kind: service.Doubt, About: c.about, Text: text}})
			}
			s.record(nil) // after a later fault
			d := reportOf(ApplicationResult{Stopped: "x", Service: s}).Document()
			total := d.outcome()
			total.add(reportOf(ApplicationResult{}).Document().outcome())
			if total.hasFailed() != isStrict || !strings.Contains(total.verdict(), text) {
				t.Errorf("strict %t: the verdict is %q, want it to name %q", isStrict, total.verdict(), text)
			}
			if !strings.Contains(render(t, d.writeHTML), `<h1 class="`+class) {
				t.Errorf("%s: the page's heading lacks the class %s", text, class)
			}
			if strings.Contains(render(t, d.writeText), c.check+"  holds") {
				t.Errorf("%s: %s is shown as holding", text, c.check)
			}
		}
	}
}

func TestFailure_ShowsTheLostRepliesOfTheBlamedPath(t *testing.T) {
	var log []application.Entry
	for _, path := range []string{"/members/a", "/election/n-7", "/x", "/y", "/z"} {
		log = append(log, application.Entry{Kind: application.LostReply, Text: "create " + path, Paths: []string{path}})
	}
	for blamed, want := range map[string]string{"/members/a": "create /members/a", "/election/n-1": "create /election/n-7"} {
		s := &ServiceResult{Failures: []service.Finding{{Kind: service.LostRegistration, About: service.LostRegistration, Path: blamed}}}
		text := render(t, reportOf(ApplicationResult{Stopped: "x", Service: s, Log: log}).Document().failures()[0].html().Render)
		if !strings.Contains(text, want) || strings.Contains(text, "create /x") {
			t.Errorf("want %q, and no earlier reply of another path:\n%s", want, text)
		}
	}
}

func TestStrict_BlamesTheFaultBeforeADoubt(t *testing.T) {
	s := &ServiceResult{IsStrict: true, CheckedAt: time.Hour, Doubts: []service.Finding{{Kind: service.Doubt, About: service.LostWatch, At: time.Minute}}}
	r := reportOf(ApplicationResult{Stopped: "x", Service: s},
		FaultEvent{Fault: DropConnections, InjectedAt: time.Second}, FaultEvent{Fault: ExpireSession, InjectedAt: 2 * time.Minute})
	if got := r.Document().failures()[0].fault; !strings.Contains(got, string(DropConnections)) {
		t.Errorf("got %q, want %s", got, DropConnections)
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
	text := render(t, r.Document().failures()[0].html().Render)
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
	page := render(t, r.Document().writeHTML)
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
	if !strings.Contains(render(t, r.Document().writeHTML), "<details open><summary>The ensemble") {
		t.Error("the charts of a failed ensemble are folded")
	}
}

func TestFaultsUntil_DescribesAFaultInProgress(t *testing.T) {
	got := faultsUntil([]FaultEvent{{Fault: LongOutage, RepairedAt: time.Minute}}, time.Second)[0].Detail
	if want := "still in progress: all servers are down"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
