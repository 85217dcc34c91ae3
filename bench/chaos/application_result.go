package chaos

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/application"
	"troupe/bench/internal/service"
)

const (
	checkConnects = "app-connects"
	checkExposed  = "app-meets-fault"
	checkSucceeds = "app-succeeds"
)

// applicationChecks lists what is checked of the user's command.
var applicationChecks = []checks.Check{
	{Name: checkConnects, Summary: "the command opens a session",
		Guarantee: "the command opens a session at $TROUPE_SERVER within --patience"},
	{Name: checkExposed, Summary: "the command meets at least one fault",
		Guarantee: "the command has a session during at least one fault"},
	{Name: checkSucceeds, Summary: "the command exits with status 0",
		Guarantee: "the command exits with status 0, by itself or on the SIGTERM that it gets after --grace"},
}

func isApplicationCheck(name string) bool {
	return slices.ContainsFunc(slices.Concat(applicationChecks, serviceChecks), func(c checks.Check) bool { return c.Name == name })
}

// ApplicationResult is what the user's command has done.
type ApplicationResult struct {
	application.Stats
	Status     int                 `json:"status"` // 128 + N for signal N
	EndedAt    time.Duration       `json:"ended"`
	Stopped    string              `json:"stopped,omitempty"`  // why it was sent SIGTERM
	IsCutShort bool                `json:"cutShort,omitempty"` // it was stopped because the ensemble had failed, and is not checked
	FaultsMet  int                 `json:"faultsMet"`
	Unmet      []Fault             `json:"unmet,omitempty"` // the application's faults that have not had their effect
	Log        []application.Entry `json:"log"`
	Service    *ServiceResult      `json:"service,omitempty"`

	missed   []Fault // have found nothing to hit at least once
	timeline application.Timeline
}

func (a *ApplicationResult) listedChecks() []checks.Check {
	if a.Service == nil {
		return applicationChecks
	}
	isReplaced := func(c checks.Check) bool { return c.Name == checkSucceeds }
	return append(slices.DeleteFunc(slices.Clone(applicationChecks), isReplaced), serviceChecks...)
}

func (a *ApplicationResult) notes() []string {
	notes := []string{fmt.Sprintf("The command had %s and %s. The ensemble's results come from separate sessions.",
		Plural(a.Sessions, "session"), Plural(a.Writes, "applied write"))}
	if a.Service == nil {
		return notes
	}
	if a.Stopped != "" {
		notes = append(notes, fmt.Sprintf("After SIGTERM, the service ended with status %d.", a.Status))
	}
	return append(notes, a.Service.notes()...)
}

// violations returns the failed checks of the command, the most telling one first.
func (a *ApplicationResult) violations() (found []checks.Violation) {
	if a.IsCutShort {
		return nil
	}
	add := func(check, format string, args ...any) {
		found = append(found, checks.Violation{CheckName: check, Description: fmt.Sprintf(format, args...), At: a.EndedAt})
	}
	if a.Sessions == 0 {
		add(checkConnects, "the command never connected to $TROUPE_SERVER")
	}
	for _, f := range a.Service.blamed() {
		if !f.IsFailure() {
			f.Text = "in doubt: " + f.Text + " (--strict)"
		}
		found = append(found, checks.Violation{CheckName: checkOfFinding[f.About], Description: f.Text, At: a.Service.timeOf(f)})
	}
	switch {
	case a.Service != nil && a.Stopped == "":
		add(checkSucceeds, "the service exited by itself, with status %d "+
			"(if it exits at an expiry by design, run it in a restart loop: -- %s COMMAND)", a.Status, restartLoop)
	case a.Service != nil:
	case a.Status != 0 && a.Stopped != "": // also the 143 of a JVM, which may have been hanging
		add(checkSucceeds, "the command was stopped with status %d, because %s; pass --service if it is meant to keep running", a.Status, a.Stopped)
	case a.Status != 0:
		add(checkSucceeds, "the command exited with status %d", a.Status)
	}
	const tooEarly = "the command ended or disconnected before the first fault hit it"
	switch {
	case a.FaultsMet == 0 && len(a.missed) > 0:
		add(checkExposed, "%s, or gave %s nothing to hit", tooEarly, a.missed[0])
	case a.FaultsMet == 0:
		add(checkExposed, tooEarly)
	}
	return found
}

// lastEntries returns the last n entries of each of some kinds before the failure, by time.
func (a *ApplicationResult) lastEntries(n int, kinds ...application.Kind) (last []application.Entry) {
	taken := make(map[application.Kind]int)
	for _, entry := range slices.Backward(a.Log) {
		if slices.Contains(kinds, entry.Kind) && taken[entry.Kind] < n && a.precedesFailure(entry) {
			taken[entry.Kind]++
			last = append(last, entry)
		}
	}
	slices.Reverse(last)
	return last
}

// lostRepliesOf returns the last lost replies of a znode before the failure or, if it has none, those of its possible replacements.
func (a *ApplicationResult) lostRepliesOf(znode string) []application.Entry {
	const maxEntries = 10
	family := service.Family(znode)
	var own, related []application.Entry
	for _, entry := range a.Log {
		switch {
		case !a.precedesFailure(entry):
		case slices.Contains(entry.Paths, znode):
			own = append(own, entry)
		case slices.ContainsFunc(entry.Paths, func(path string) bool { return service.Family(path) == family }):
			related = append(related, entry)
		}
	}
	if len(own) == 0 {
		own = related
	}
	return own[max(0, len(own)-maxEntries):]
}

func (a *ApplicationResult) precedesFailure(entry application.Entry) bool {
	if blamed := a.Service.blamed(); len(blamed) > 0 {
		return entry.At <= a.Service.timeOf(blamed[0])
	}
	return entry.At <= a.EndedAt || entry.Kind == application.Output // the last lines may be read after the exit
}

// workloadLabel is the start of a fault's description that only --list needs.
var workloadLabel = regexp.MustCompile(`^a command[^:]*: `)

// faultsUntil returns the faults as they were at some time. One that was in progress ends then, without its later effects.
func faultsUntil(faults []FaultEvent, at time.Duration) (begun []FaultEvent) {
	for _, f := range faults {
		if f.RepairedAt > at {
			f.RepairedAt = at
			f.Detail = "still in progress: " + workloadLabel.ReplaceAllString(f.Fault.info().Description, "")
		}
		if f.InjectedAt <= at {
			begun = append(begun, f)
		}
	}
	return begun
}

// evidence returns what explains most failures of a command: the last faults, their lasting effects, and its last output.
func (a *ApplicationResult) evidence(faults []FaultEvent) []table {
	const maxFaults = 4
	last := table{title: "The last faults", headings: []string{"from", "to", "fault", "what happens"}}
	for _, f := range faults[max(0, len(faults)-maxFaults):] {
		last.add(seconds(f.InjectedAt), seconds(f.RepairedAt), f.name(), f.effect())
	}
	tables := []table{last}
	var paths []string
	blamed := a.Service.blamed()
	for _, f := range blamed[:min(len(blamed), maxFindings)] {
		paths = Union(paths, f.Path)
	}
	for _, path := range paths {
		title := application.Printable(fmt.Sprintf("The lost replies that concern %.300s", path))
		tables = append(tables, effectsTable(title, a.lostRepliesOf(path), faults))
	}
	effects := a.lastEntries(2, application.LostReply, application.RepeatedWrite, application.Expiry, application.StaleRead)
	tables = append(tables, effectsTable("The last lost replies, expiries and stale reads", effects, faults))
	output := table{title: "The command's last output", headings: []string{"time", "line"}}
	for _, entry := range a.lastEntries(8, application.Output) {
		output.add(timestamp(entry.At), entry.Text)
	}
	return append(tables, output)
}

func effectsTable(title string, entries []application.Entry, faults []FaultEvent) table {
	effects := table{title: title, headings: []string{"time", "last fault", "effect"}}
	for _, entry := range entries {
		cause := "none"
		if fault := lastFaultBefore(faults, entry.At); fault != nil {
			cause = fault.name()
		}
		effects.add(timestamp(entry.At), cause, entry.Text)
	}
	return effects
}

// faultEntry is the kind of the faults in the command's log.
const faultEntry application.Kind = "fault"

// logWith returns the command's log with the beginning and the end of each fault.
func (a *ApplicationResult) logWith(faults []FaultEvent) []application.Entry {
	log := slices.Clone(a.Log)
	for _, f := range faults {
		log = append(log,
			application.Entry{At: f.InjectedAt, Kind: faultEntry, Text: fmt.Sprintf("%s hits %s", f.name(), f.victims())},
			application.Entry{At: f.RepairedAt, Kind: faultEntry, Text: f.name() + " ends"})
	}
	application.SortByTime(log)
	return log
}

// hasSpoiledHistory reports whether a command has changed the znodes of the harness's sessions, as a test suite does that
// deletes everything. Their history then says nothing about the ensemble.
func (a *ApplicationResult) hasSpoiledHistory() bool { return a != nil && a.ReservedWrites > 0 }
