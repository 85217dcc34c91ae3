package production

import (
	"fmt"
	"slices"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/cmd/chaos/internal/recipes"
	"troupe/bench/cmd/chaos/internal/stuck"
)

// The names of Checks.
const (
	CheckBackup    = "backup"
	CheckCanStop   = "can-stop"
	CheckEvents    = "events"
	CheckEffect    = "effect"
	CheckNoAlarm   = "no-alarm"
	CheckLevelsOff = "levels-off"
	CheckAdvice    = "advice"
	CheckLibraries = "libraries"
)

// Checks lists what the workload "production" checks besides checks.AllChecks and recipes.Checks.
var Checks = []checks.Check{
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

// Report holds the results of a run of the workload "production".
type Report struct {
	chaos.Header
	Seed            uint64                 `json:"seed"`
	Profile         Profile                `json:"profile"`
	Duration        time.Duration          `json:"lasted"`
	Operations      int                    `json:"operations"`
	Grants          int                    `json:"grants"`
	KilledCommands  int                    `json:"killedCommands"`
	Checked         map[string]int         `json:"checked"` // how often each check was applied
	Events          []chaos.FaultEvent     `json:"events"`
	ResourceSamples []chaos.ResourceSample `json:"usage"`
	Violations      []checks.Violation     `json:"violations"`
}

func (r *Report) countSegment(segment *chaos.Report, grants int) {
	r.Operations += segment.Operations()
	r.Grants += grants
	for _, c := range slices.Concat(checks.AllChecks, recipes.Checks) {
		if segment.HasApplied(c) && c.Name != recipes.CheckNoOrphans {
			r.Checked[c.Name]++
		}
	}
}

func (r *Report) Document() *chaos.Document {
	results := chaos.CheckResults(slices.Concat(checks.AllChecks, recipes.Checks, Checks, stuck.Checks), r.Violations, r.whySkipped)
	for i, c := range results {
		if c.Result == chaos.ResultHolds {
			results[i].Result += fmt.Sprintf(" (%d)", r.Checked[c.Name])
		}
	}
	return chaos.Findings{
		Header: &r.Header,
		Summary: fmt.Sprintf("seed %d: %.0f s, %s, %s killed, %d operations, %s",
			r.Seed, r.Duration.Seconds(), chaos.Plural(len(r.Events), "step"), chaos.Plural(r.KilledCommands, "command"), r.Operations, chaos.Plural(r.Grants, "grant")),
		Checks:     results,
		Violations: r.Violations,
		Events:     r.Events,
		Duration:   r.Duration,
		Samples:    r.ResourceSamples,
	}.Document()
}

func (r *Report) whySkipped(c checks.Check) string {
	if r.Checked[c.Name] == 0 {
		return "no step has applied it"
	}
	return ""
}

// Save writes the report into a directory.
func (r *Report) Save(dir string) error { return chaos.SaveSummary(dir, r) }
