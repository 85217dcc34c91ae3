package chaos

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"troupe/bench/checks"
	"troupe/bench/internal/chart"
	"troupe/bench/internal/report"
)

// RunReport is the report of one run of any workload.
type RunReport interface {
	Document() *Document
	Save(dir string) error
}

// Document is what a report shows, for any workload. It is written as text and as HTML.
type Document struct {
	*Header
	summary     string
	checks      []CheckResult
	violations  []checks.Violation
	events      []FaultEvent
	outages     table // by kind of fault
	notes       []string
	faults      table
	growth      table
	charts      []chart.Chart
	addrs       []string           // of the servers, if they are fixed
	application *ApplicationResult // nil without a command
}

// table is a titled table of text. One without rows is not shown.
type table struct {
	title    string
	headings []string
	rows     [][]string
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// CheckResult is the result of one check in one run.
type CheckResult struct {
	Name     string `json:"check"`
	Sentence string `json:"guarantee"`
	Checked  bool   `json:"checked"`
	Result   string `json:"result"` // begins with "holds", "VIOLATED", "in doubt" or "not checked"
}

// CheckResults judges the checks. whySkipped returns "" for a check that was applied.
func CheckResults(all []checks.Check, violations []checks.Violation, whySkipped func(checks.Check) string) (results []CheckResult) {
	counts := make(map[string]int)
	for _, v := range violations {
		counts[v.CheckName]++
	}
	for _, c := range all {
		result := CheckResult{Name: c.Name, Sentence: c.Summary, Checked: true, Result: ResultHolds}
		if counts[c.Name] > 0 {
			result.Result = "VIOLATED, " + Plural(counts[c.Name], "time")
		} else if reason := whySkipped(c); reason != "" {
			result.Checked = false
			result.Result = "not checked: " + reason
		}
		results = append(results, result)
	}
	return results
}

const (
	ResultHolds   = "holds"
	resultInDoubt = "in doubt"
)

// maxFindings is how many violations a failure shows.
const maxFindings = 3

// failure explains one violated guarantee by its earliest violation.
type failure struct {
	guarantee string
	finding   string // one line that begins with the check's name, which scripts look for
	details   string // the finding's other lines, which may quote logs, and further findings
	fault     string
	evidence  []table
}

// failures returns a failure for each violated check of the ensemble, and one for the application.
func (d *Document) failures() (all []failure) {
	var groups [][]checks.Violation
	for _, v := range d.violations {
		i := slices.IndexFunc(groups, func(group []checks.Violation) bool {
			areBothOfApplication := isApplicationCheck(group[0].CheckName) && isApplicationCheck(v.CheckName)
			return areBothOfApplication || group[0].CheckName == v.CheckName
		})
		if i < 0 {
			groups = append(groups, []checks.Violation{v})
		} else {
			groups[i] = append(groups[i], v)
		}
	}
	for _, group := range groups {
		slices.SortStableFunc(group, checks.CompareByTime)
		var findings []string
		for _, v := range group[:min(len(group), maxFindings)] {
			findings = append(findings, v.CheckName+": "+v.Description)
		}
		if len(group) > maxFindings {
			findings = append(findings, fmt.Sprintf("and %d more, in report.json", len(group)-maxFindings))
		}
		f := d.explain(group[0])
		f.finding, f.details, _ = strings.Cut(strings.Join(findings, "\n"), "\n")
		all = append(all, f)
	}
	return all
}

func (d *Document) explain(v checks.Violation) failure {
	f := failure{guarantee: v.CheckName, fault: fatalFault(d.events, v)}
	if i := slices.IndexFunc(d.checks, func(c CheckResult) bool { return c.Name == v.CheckName }); i >= 0 {
		f.guarantee = d.checks[i].Sentence
	}
	if isApplicationCheck(v.CheckName) {
		faults := faultsUntil(d.events, v.At)
		f.fault = fatalFault(faults, v)
		f.evidence = d.application.evidence(faults)
		return f
	}
	proof := table{title: "The operations that prove it", headings: []string{"sent", "answered", "session", "server", "operation", "reply"}}
	for _, o := range v.Proof {
		server := o.Server
		if i := slices.Index(d.addrs, server); i >= 0 {
			server = fmt.Sprintf("%d (%s)", i+1, server)
		}
		proof.add(timestamp(o.Start), timestamp(o.End), fmt.Sprint(o.Session), server, o.Action(), o.Answer())
	}
	f.evidence = []table{proof}
	return f
}

// fatalFault names the fault to which the times point. It says how, because an order in time proves no cause.
func fatalFault(events []FaultEvent, v checks.Violation) string {
	fault := lastFaultBefore(events, v.At)
	switch {
	case len(events) == 0, fault == nil && v.At > 0:
		return "No fault had been injected by then."
	case v.At > 0 && fault.Failed:
		return "Fatal fault: " + fault.describe()
	case v.At > 0:
		return "Last fault before the failure: " + fault.describe()
	case len(v.Proof) > 0:
		if i := slices.IndexFunc(events, func(e FaultEvent) bool { return e.RecoveredAt >= v.Proof[0].Start }); i >= 0 {
			return "Found at the end of the run. First fault since the operation: " + events[i].describe()
		}
	}
	return "Found at the end of the run, so any fault may be the cause. The last one: " + events[len(events)-1].describe()
}

// SaveSummary writes the files report.json, report.txt and report.html into a directory.
func SaveSummary(dir string, r RunReport) error {
	d := r.Document()
	return errors.Join(
		save(filepath.Join(dir, "report.json"), func(w io.Writer) error { return report.WriteJSON(w, r) }),
		save(filepath.Join(dir, "report.txt"), d.writeText),
		save(filepath.Join(dir, "report.html"), d.writeHTML))
}
