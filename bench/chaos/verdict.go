package chaos

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"troupe/bench/checks"
	"troupe/bench/report"
)

// runReport is the report of one run of any workload.
type runReport interface {
	Write(io.Writer) error
	Save(dir string) error
	outcome() outcome
}

// outcome is what one or more runs have found.
type outcome struct {
	faults      int
	applied     []string // the names of the checks that were applied
	violated    []string
	interrupted bool
}

// newOutcome returns the outcome of a run, given the checks of its workload.
func newOutcome(faults int, violations []checks.Violation, all []checks.Check, isApplied func(checks.Check) bool) outcome {
	o := outcome{faults: faults}
	for _, c := range all {
		if isApplied(c) {
			o.applied = append(o.applied, c.Name)
		}
	}
	for _, v := range violations {
		o.violated = union(o.violated, v.CheckName)
	}
	return o
}

func (o *outcome) add(run outcome) {
	o.faults += run.faults
	o.applied = union(o.applied, run.applied...)
	o.violated = union(o.violated, run.violated...)
}

func union[T comparable](set []T, names ...T) []T {
	for _, name := range names {
		if !slices.Contains(set, name) {
			set = append(set, name)
		}
	}
	return set
}

// verdict returns the outcome in one sentence, without a full stop.
func (o outcome) verdict() string {
	switch {
	case len(o.violated) > 0:
		return fmt.Sprintf("FAILED: the ensemble violated %s (%s)", plural(len(o.violated), "guarantee"), strings.Join(o.violated, ", "))
	case o.interrupted:
		return "INTERRUPTED: there is no verdict"
	}
	return fmt.Sprintf("PASSED: the ensemble kept all %d checked guarantees under %s", len(o.applied), plural(o.faults, "fault"))
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

// saveSummary writes the files report.json and report.txt into a directory.
func saveSummary(dir string, r runReport) error {
	writeText := func(w io.Writer) error {
		if err := r.Write(w); err != nil {
			return err
		}
		_, err := fmt.Fprintf(w, "\n%s.\n", r.outcome().verdict())
		return err
	}
	return errors.Join(
		save(filepath.Join(dir, "report.json"), func(w io.Writer) error { return report.WriteJSON(w, r) }),
		save(filepath.Join(dir, "report.txt"), writeText))
}
