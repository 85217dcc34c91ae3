package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// outcome is what one or more runs have found.
type outcome struct {
	faults      int
	applied     []string // the names of the ensemble's checks that were applied
	violated    []string
	interrupted bool

	hasApplication     bool
	applicationFailure string   // the first one
	doubts             []string // about a service
	unmet              []Fault  // the application's faults that it has met in no run
}

func (d *Document) outcome() outcome {
	o := outcome{faults: len(d.events), hasApplication: d.application != nil}
	if o.hasApplication {
		o.unmet = d.application.Unmet
	}
	if o.hasApplication && d.application.Service != nil {
		for _, doubt := range d.application.Service.Doubts {
			o.doubts = append(o.doubts, doubt.Text)
		}
	}
	for _, c := range d.checks {
		if c.Checked && !isApplicationCheck(c.Name) {
			o.applied = append(o.applied, c.Name)
		}
	}
	for _, v := range d.violations {
		if isApplicationCheck(v.CheckName) {
			o.applicationFailure = cmp.Or(o.applicationFailure, v.Description)
		} else {
			o.violated = Union(o.violated, v.CheckName)
		}
	}
	return o
}

func (o *outcome) add(run outcome) {
	o.faults += run.faults
	o.applied = Union(o.applied, run.applied...)
	o.violated = Union(o.violated, run.violated...)
	o.interrupted = o.interrupted || run.interrupted
	if !o.hasApplication {
		o.unmet = slices.Clone(run.unmet)
	}
	o.unmet = slices.DeleteFunc(o.unmet, func(f Fault) bool { return !slices.Contains(run.unmet, f) })
	o.hasApplication = o.hasApplication || run.hasApplication
	o.applicationFailure = cmp.Or(o.applicationFailure, run.applicationFailure)
	o.doubts = Union(o.doubts, run.doubts...)
}

func (o outcome) unmetClause() string {
	if len(o.unmet) == 0 {
		return ""
	}
	var names []string
	for _, f := range o.unmet {
		names = append(names, string(f))
	}
	return "; the application has not met " + strings.Join(names, ", ")
}

func (o outcome) describeDoubts() string {
	if len(o.doubts) == 1 {
		return o.doubts[0]
	}
	return fmt.Sprintf("%s, and %d more", o.doubts[0], len(o.doubts)-1)
}

func (o outcome) hasFailed() bool { return len(o.violated) > 0 || o.applicationFailure != "" }

// verdict returns the outcome in one sentence, without a full stop.
func (o outcome) verdict() string {
	kept := fmt.Sprintf("the ensemble kept all %d checked guarantees under %s", len(o.applied), Plural(o.faults, "fault"))
	violated := fmt.Sprintf("the ensemble violated %s (%s)", Plural(len(o.violated), "guarantee"), strings.Join(o.violated, ", "))
	switch {
	case len(o.violated) > 0 && o.applicationFailure != "":
		return fmt.Sprintf("FAILED: %s, which may be why %s", violated, o.applicationFailure)
	case len(o.violated) > 0:
		return "FAILED: " + violated
	case o.applicationFailure != "":
		return fmt.Sprintf("FAILED: the application failed: %s; %s", o.applicationFailure, kept)
	case o.interrupted:
		return "INTERRUPTED: there is no verdict"
	case len(o.doubts) > 0:
		return fmt.Sprintf("PASSED: the application is in doubt: %s (--strict fails on that); %s%s", o.describeDoubts(), kept, o.unmetClause())
	case o.hasApplication:
		return "PASSED: the application succeeded, and " + kept + o.unmetClause()
	}
	return "PASSED: " + kept
}

func Union[T comparable](set []T, names ...T) []T {
	for _, name := range names {
		if !slices.Contains(set, name) {
			set = append(set, name)
		}
	}
	return set
}

func Plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
