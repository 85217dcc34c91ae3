package checks

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"troupe/bench/internal/history"
)

// Violation describes one failure of a check.
type Violation struct {
	CheckName   string `json:"check"`
	Description string `json:"what"`
	// At is when the violation showed, from the start of the run. It is 0 if only the final trees or the logs show it.
	At time.Duration `json:"at,omitempty"`
	// Proof has the few operations that contradict each other or the final trees, in the order of their ends.
	Proof []history.Op `json:"proof,omitempty"`
	// WriteHTML writes an HTML page that draws a history that is not linearizable; nil for other violations.
	WriteHTML func(io.Writer) error `json:"-"`
}

func violationf(format string, args ...any) Violation {
	return Violation{Description: fmt.Sprintf(format, args...)}
}

// provedBy adds operations to the proof. It skips nil and duplicates.
func (v Violation) provedBy(ops ...*history.Op) Violation {
	for _, o := range ops {
		if o != nil && !slices.Contains(v.Proof, *o) {
			v.Proof = append(v.Proof, *o)
		}
	}
	slices.SortStableFunc(v.Proof, func(a, b history.Op) int { return cmp.Compare(a.End, b.End) })
	return v
}

// seenBy adds the operation whose reply is wrong, and the others that it contradicts.
func (v Violation) seenBy(wrong *history.Op, others ...*history.Op) Violation {
	v.At = wrong.End
	return v.provedBy(append(others, wrong)...)
}

// CompareByTime orders violations by when they showed. Those without a time come last.
func CompareByTime(a, b Violation) int {
	return cmp.Compare(cmp.Or(a.At, math.MaxInt64), cmp.Or(b.At, math.MaxInt64))
}

// Shifted returns the violation with its times counted from a moment that is earlier by offset.
func (v Violation) Shifted(offset time.Duration) Violation {
	if v.At > 0 {
		v.At += offset
	}
	v.Proof = slices.Clone(v.Proof)
	for i := range v.Proof {
		v.Proof[i].Start += offset
		v.Proof[i].End += offset
	}
	return v
}
