package chaos

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/chart"
	"troupe/bench/internal/history"
	"troupe/bench/internal/report"
)

// Some names of checks.AllChecks.
const (
	CheckReturns = "returns"
	CheckSound   = "sound"
	CheckPresent = "present"
	checkExpiry  = "passing"
)

// Report holds the results of a chaos run.
type Report struct {
	Header
	Target             string                     `json:"target"`
	Servers            int                        `json:"servers"`
	Seed               uint64                     `json:"seed"`
	Duration           time.Duration              `json:"lasted"` // length of the run, in nanoseconds
	OpCounts           map[string]int             `json:"operations"`
	StatsByFault       []FaultStats               `json:"rows"`
	FaultEvents        []FaultEvent               `json:"events"`
	LeaderObservations []checks.LeaderObservation `json:"-"` // which server led when; drawn in the HTML timeline
	ResourceSamples    []ResourceSample           `json:"usage"`
	Violations         []checks.Violation         `json:"violations"`
	TotalOutage        time.Duration              `json:"withoutWrites"` // the sum of the gaps between writes that exceed minOutage
	Application        *ApplicationResult         `json:"application,omitempty"`

	ops            []history.Op
	addrs          []string       // of the servers
	allServedAtEnd bool           // all servers served at the end, so that their trees could be read
	observedChecks []checks.Check // those that the faults' own clients have applied
	checksExpiry   bool
	minOutage      time.Duration // shorter gaps may be due to the sessions' pace
}

// FaultStats holds the median and maximum write outage and recovery time for one kind of fault, in milliseconds.
type FaultStats struct {
	Fault Fault `json:"fault"`
	Count int   `json:"times"`
	// MedianOutage is the median, over the fault's injections, of the longest time without a successful write.
	// MedianRecovery is the median time from the end of the fault until all servers served again.
	MedianOutage   float64 `json:"gapMs"`
	MaxOutage      float64 `json:"gapWorstMs"`
	MedianRecovery float64 `json:"backMs"`
	MaxRecovery    float64 `json:"backWorstMs"`
	Failed         bool    `json:"failed,omitempty"` // the run ended in one of these faults, so the maxima are lower bounds
}

// NewReport runs all checks on the run record, and summarizes the fault events by kind of fault.
func NewReport(o *Options, events []FaultEvent, usage []ResourceSample, e *checks.RunRecord) *Report {
	r := &Report{LeaderObservations: e.LeaderObservations, ResourceSamples: usage, Target: o.Target, Servers: o.Voters + o.Observers,
		Seed: o.Seed, FaultEvents: events, OpCounts: make(map[string]int),
		StatsByFault: []FaultStats{}, // a command often meets no server fault, and scripts cannot iterate over null
		Violations:   checks.CheckAll(e), ops: e.Ops, allServedAtEnd: e.FinalTrees != nil,
		checksExpiry: o.ChecksExpiry(), minOutage: max(100*time.Millisecond, 3*o.OpInterval)}
	for i := range e.Ops {
		r.OpCounts[string(e.Ops[i].Outcome)]++
		r.Duration = max(r.Duration, e.Ops[i].End)
	}
	for _, event := range events {
		r.Duration = max(r.Duration, event.RecoveredAt)
	}
	r.TotalOutage = totalOutage(e.Ops, events, r.minOutage)
	for _, f := range Faults {
		if f.has(hitsApplication) { // the checking sessions do not notice these
			continue
		}
		r.addRow(f.Fault, func(e FaultEvent) bool { return e.Fault == f.Fault && e.ConcurrentFault == "" })
	}
	r.addRow(concurrentFaultsRow, func(e FaultEvent) bool { return e.ConcurrentFault != "" })
	return r
}

// concurrentFaultsRow names the report row that combines all steps with two simultaneous faults.
const concurrentFaultsRow Fault = "two at once"

// addRow adds a row of statistics over the fault events that satisfy the predicate. It adds no row if there are none.
func (r *Report) addRow(name Fault, belongs func(FaultEvent) bool) {
	row := FaultStats{Fault: name}
	var gaps, backs []float64
	for _, e := range r.FaultEvents {
		if belongs(e) {
			row.Failed = row.Failed || e.Failed
			gaps = append(gaps, report.Millis(e.writeOutage(r.ops)))
			backs = append(backs, report.Millis(e.RecoveredAt-e.RepairedAt))
		}
	}
	if len(gaps) == 0 {
		return
	}
	row.Count = len(gaps)
	row.MedianOutage, row.MaxOutage = report.Percentile(gaps, 50), slices.Max(gaps)
	row.MedianRecovery, row.MaxRecovery = report.Percentile(backs, 50), slices.Max(backs)
	r.StatsByFault = append(r.StatsByFault, row)
}

// addObservations adds what the faults' own clients have checked.
func (r *Report) addObservations() {
	for _, event := range r.FaultEvents {
		if event.Observed == nil {
			continue
		}
		r.Violations = append(r.Violations, event.Observed.Violations...)
		for _, c := range event.Observed.Applied {
			if !slices.ContainsFunc(r.observedChecks, func(known checks.Check) bool { return known.Name == c.Name }) {
				r.observedChecks = append(r.observedChecks, c)
			}
		}
	}
}

// addApplication adds the result of the user's command, if there is one.
func (r *Report) addApplication(app *ApplicationResult) {
	if app == nil {
		return
	}
	r.Application = app
	if app.hasSpoiledHistory() {
		r.Violations = slices.DeleteFunc(r.Violations, func(v checks.Violation) bool { return needsHistory(v.CheckName) })
	}
	r.Violations = append(r.Violations, app.violations()...)
}

func needsHistory(check string) bool { return check != CheckReturns && check != CheckSound }

func (r *Report) Document() *Document {
	t := timeline{duration: r.Duration, events: r.FaultEvents}
	overview := []chart.Chart{t.faultChart(), t.leaderChart(r.Servers, r.LeaderObservations)}
	results := CheckResults(r.listedChecks(), r.Violations, r.whySkipped)
	if r.Application != nil && r.Application.Service != nil {
		r.Application.Service.markDoubts(results)
	}
	return &Document{
		Header: &r.Header,
		summary: fmt.Sprintf("%s, %d servers, seed %d: %.0f s, %s, %d operations done, %d unknown, %d not done", r.Target, r.Servers,
			r.Seed, r.Duration.Seconds(), Plural(len(r.FaultEvents), "fault"), r.OpCounts[string(history.Succeeded)]+r.OpCounts[string(history.Refused)],
			r.OpCounts[string(history.Unknown)], r.OpCounts[string(history.NotApplied)]),
		checks:      results,
		violations:  r.Violations,
		events:      r.FaultEvents,
		outages:     r.outageTable(),
		notes:       r.notes(),
		faults:      faultTable(r.FaultEvents, func(e *FaultEvent) time.Duration { return e.writeOutage(r.ops) }),
		growth:      r.usageTable(),
		charts:      slices.Concat(overview, t.loadCharts(r.ops), t.resourceCharts(r.ResourceSamples)),
		addrs:       r.addrs,
		application: r.Application,
	}
}

func (r *Report) outageTable() table {
	t := table{title: "Outages, as the median and the worst", headings: []string{"fault", "times", "no write for, ms", "worst", "repair to recovery, ms", "worst"}}
	for _, row := range r.StatsByFault {
		figure := func(ms, worst float64) string {
			if row.Failed && ms == worst { // the run ended before the outage
				return fmt.Sprintf(">=%.0f", ms)
			}
			return fmt.Sprintf("%.0f", ms)
		}
		t.add(string(row.Fault), fmt.Sprint(row.Count), figure(row.MedianOutage, row.MaxOutage), figure(row.MaxOutage, row.MaxOutage),
			figure(row.MedianRecovery, row.MaxRecovery), figure(row.MaxRecovery, row.MaxRecovery))
	}
	return t
}

func (r *Report) notes() (notes []string) {
	if len(r.StatsByFault) > 0 {
		notes = append(notes, `"No write for" is the longest time between two acknowledged writes, including the fault itself. Recovery means that all servers serve.`,
			fmt.Sprintf("In all, the ensemble took no write for %s, counting every gap of more than %v.", seconds(r.TotalOutage), r.minOutage))
	}
	return notes
}

// listedChecks returns the checks of every run, those that faults have applied, and those of a command.
func (r *Report) listedChecks() []checks.Check {
	all := slices.Concat(checks.AllChecks, r.observedChecks)
	if r.Application != nil {
		all = append(all, r.Application.listedChecks()...)
	}
	return all
}

// Operations returns the number of operations in the history.
func (r *Report) Operations() int { return len(r.ops) }

// HasApplied reports whether the run could apply one of checks.AllChecks.
func (r *Report) HasApplied(c checks.Check) bool { return r.whySkipped(c) == "" }

func (r *Report) whySkipped(c checks.Check) string {
	switch {
	case isApplicationCheck(c.Name):
		if r.Application.IsCutShort {
			return "the ensemble failed first"
		}
		if s := r.Application.Service; s != nil {
			return s.whySkipped(c.Name)
		}
	case r.Application.hasSpoiledHistory() && needsHistory(c.Name):
		return "the command has written to " + history.Root
	case c.NeedsFinalState && !r.allServedAtEnd:
		return "not all servers served at the end"
	case c.Name == checkExpiry && !r.checksExpiry:
		return "needs Troupe's servers, and no clock faults"
	}
	return ""
}

// Save writes the operation history, the report and the visualizations of violations into a directory.
func (r *Report) Save(dir string) error {
	err := errors.Join(
		save(filepath.Join(dir, "history.jsonl"), func(w io.Writer) error { return write(w, r.ops) }),
		SaveSummary(dir, r),
		os.MkdirAll(filepath.Join(dir, "jepsen", "registers"), 0o755))
	for name, write := range checks.JepsenHistoryWriters(r.ops) {
		err = errors.Join(err, save(filepath.Join(dir, "jepsen", name), write))
	}
	for i, v := range r.Violations {
		if v.WriteHTML != nil {
			err = errors.Join(err, save(filepath.Join(dir, fmt.Sprintf("violation%d.html", i+1)), v.WriteHTML))
		}
	}
	return err
}

func save(name string, write func(io.Writer) error) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	b := bufio.NewWriter(f)
	return errors.Join(write(b), b.Flush(), f.Close())
}

// write writes operations as JSON Lines.
func write(w io.Writer, ops []history.Op) error {
	e := json.NewEncoder(w)
	for i := range ops {
		if err := e.Encode(&ops[i]); err != nil {
			return err
		}
	}
	return nil
}
