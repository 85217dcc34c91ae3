package sim

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// FailureSummary is a short account of a run: the leaders, the faults, and the origin of the records that a failure mentions.
type FailureSummary struct {
	lines   []string
	records map[string]string // descriptions of the most recently committed records, by zxid
}

// summarize adds a line to the run's failure summary, if the run keeps one.
func (w *world) summarize(format string, args ...any) {
	if s := w.o.FailureSummary; s != nil {
		s.lines = append(s.lines, fmt.Sprintf("%8.3f s  ", w.now.Seconds())+fmt.Sprintf(format, args...))
	}
}

// recordCommit notes a committed record.
func (s *FailureSummary) recordCommit(n *node, r *schema.Record) {
	if s == nil {
		return
	}
	if s.records == nil {
		s.records = make(map[string]string)
	}
	what := fmt.Sprint(r.Op)
	request, _ := wire.DecodeRequest(r.Op, r.Body) // request is nil for internal records that hold no client request
	switch q := request.(type) {
	case *wire.Create:
		what += fmt.Sprintf(" %s %q", q.Path, q.Data)
	case *wire.SetData:
		what += fmt.Sprintf(" %s %q", q.Path, q.Data)
	}
	s.records[r.Zxid.String()] = fmt.Sprintf("%v  %s, committed at %v, first applied by server %d", r.Zxid, what, n.w.now.Round(time.Millisecond), n.id)
}

// maxSummaryEvents is the maximum number of events in the text of a failure summary.
const maxSummaryEvents = 8

var zxidPattern = regexp.MustCompile(`0x[0-9a-f]+`)

// Text returns the summary of a failed run.
func (s *FailureSummary) Text(f *Failure) string {
	var b strings.Builder
	if cut := len(s.lines) - maxSummaryEvents; cut > 0 {
		fmt.Fprintf(&b, "%8s    (%d earlier events)\n", "", cut)
	}
	for _, l := range s.lines[max(0, len(s.lines)-maxSummaryEvents):] {
		fmt.Fprintln(&b, l)
	}
	for _, z := range slices.Compact(slices.Sorted(slices.Values(zxidPattern.FindAllString(f.Message, -1)))) {
		if r := s.records[z]; r != "" {
			fmt.Fprintln(&b, "record", r)
		}
	}
	for _, h := range Invariants {
		if slices.Contains(f.Violated, h.Invariant) {
			fmt.Fprintf(&b, "violated: %s: %s\n", h.Invariant, h.What)
		}
	}
	return b.String()
}
