package chaos

import (
	"fmt"
	"slices"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/chart"
)

const (
	CheckBackup    = "backup"
	CheckCanStop   = "can-stop"
	CheckEvents    = "events"
	CheckEffect    = "effect"
	CheckNoAlarm   = "no-alarm"
	CheckLevelsOff = "levels-off"
	CheckAdvice    = "advice"
	CheckLibraries = "libraries"

	// These are in checks.AllChecks.
	CheckReturns = "returns"
	CheckSound   = "sound"
	CheckPresent = "present"
	checkExpiry  = "passing"
)

// productionChecks lists what the workload "production" checks besides checks.AllChecks and recipeChecks.
var productionChecks = []checks.Check{
	{Name: CheckBackup, Summary: "the backup restores to the acknowledged state",
		Guarantee: "the continuous backup catches up, and restores to the acknowledged state at random points"},
	{Name: CheckCanStop, Summary: `a server that is "safe to stop" is safe to stop`,
		Guarantee: "when health says that a server can be stopped, writes succeed without it"},
	{Name: CheckEvents, Summary: "the event history is complete",
		Guarantee: "troupe events lists each election, membership change, repair and restore"},
	{Name: CheckEffect, Summary: "a command that succeeds has had its effect",
		Guarantee: "a command that exits with status 0 has had its effect"},
	{Name: CheckNoAlarm, Summary: "no server raises a false alarm",
		Guarantee: "a server raises only the alarms that its own faults explain"},
	{Name: CheckLevelsOff, Summary: "no server leaks memory, descriptors or disk space",
		Guarantee: "memory, goroutines, descriptors and disk use level off"},
	{Name: CheckAdvice, Summary: "the commands' advice works",
		Guarantee: "what a command or troupe status tells the operator to run works, and no warning outlasts its cause"},
	{Name: CheckLibraries, Summary: "real client libraries keep working",
		Guarantee: "kazoo and the Java client lose no write, watch, ephemeral znode or identity, and resume after every step"},
}

// ProductionReport holds the results of a run of the workload "production".
type ProductionReport struct {
	Header
	Seed            uint64             `json:"seed"`
	Profile         Profile            `json:"profile"`
	Duration        time.Duration      `json:"lasted"`
	Operations      int                `json:"operations"`
	Grants          int                `json:"grants"`
	KilledCommands  int                `json:"killedCommands"`
	Checked         map[string]int     `json:"checked"` // how often each check was applied
	Events          []FaultEvent       `json:"events"`
	ResourceSamples []ResourceSample   `json:"usage"`
	Violations      []checks.Violation `json:"violations"`
}

func (r *ProductionReport) CountSegment(segment *Report, grants int) {
	r.Operations += len(segment.ops)
	r.Grants += grants
	for _, c := range slices.Concat(checks.AllChecks, recipeChecks) {
		if segment.whySkipped(c) == "" && c.Name != checkNoOrphans {
			r.Checked[c.Name]++
		}
	}
}

func (r *ProductionReport) document() *document {
	results := checkResults(slices.Concat(checks.AllChecks, recipeChecks, productionChecks, stuckChecks), r.Violations, r.whySkipped)
	for i, c := range results {
		if c.Result == resultHolds {
			results[i].Result += fmt.Sprintf(" (%d)", r.Checked[c.Name])
		}
	}
	t := timeline{duration: r.Duration, events: r.Events}
	return &document{
		Header: &r.Header,
		summary: fmt.Sprintf("seed %d: %.0f s, %s, %s killed, %d operations, %s",
			r.Seed, r.Duration.Seconds(), plural(len(r.Events), "step"), plural(r.KilledCommands, "command"), r.Operations, plural(r.Grants, "grant")),
		checks:     results,
		violations: r.Violations,
		events:     r.Events,
		faults:     faultTable(r.Events, nil),
		charts:     append([]chart.Chart{t.faultChart()}, t.resourceCharts(r.ResourceSamples)...),
	}
}

func (r *ProductionReport) whySkipped(c checks.Check) string {
	if r.Checked[c.Name] == 0 {
		return "no step has applied it"
	}
	return ""
}

// Save writes the report into a directory.
func (r *ProductionReport) Save(dir string) error { return saveSummary(dir, r) }
