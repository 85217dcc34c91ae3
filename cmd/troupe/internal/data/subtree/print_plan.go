package subtree

import (
	"fmt"
	"io"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// maxListed is how many znodes Print lists for each action, unless Options.Verbose is set. It lists every deletion.
const maxListed = 20

// Print writes the plan in human-readable form.
func (p *Plan) Print(w io.Writer) {
	for _, a := range []Action{Create, Overwrite, Delete, AdjustVersionsOrACL, DiffersButKept, Skip, Conflict} {
		unlisted := 0
		if listsAll := p.opts.Verbose || a == Delete || a == Conflict && p.opts.History.Fork != nil; !listsAll {
			unlisted = max(p.Count(a)-maxListed, 0)
		}
		left := p.Count(a) - unlisted
		for c := range p.Changes {
			if left == 0 {
				break
			}
			if c.Action == a {
				fmt.Fprintf(w, "  %-9s  %s%s\n", a, QuotePath(c.Path), strings.TrimSuffix(": "+c.Detail, ": "))
				left--
			}
		}
		if unlisted > 0 {
			fmt.Fprintf(w, "  %-9s  ... and %d more (--verbose lists all)\n", a, unlisted)
		}
	}
	if p.opts.Diff {
		for c := range p.Changes {
			fmt.Fprint(w, output.EscapeControls(c.Diff))
		}
	}
	deletions, end := "", " Nothing is deleted."
	if p.MayDelete() {
		deletions, end = fmt.Sprintf(" %d to delete,", p.Count(Delete)), ""
	}
	fmt.Fprintf(w, "Plan: %d to create, %d to overwrite,%s %d to adjust, %d differing and kept, %d skipped, %d identical.%s\n", p.Count(Create),
		p.Count(Overwrite), deletions, p.Count(AdjustVersionsOrACL), p.Count(DiffersButKept), p.Count(Skip)+p.Count(Conflict), p.UnchangedCount, end)
	switch {
	case p.Empty() || p.IsBlocked():
	case p.IsAtomic():
		fmt.Fprintln(w, "The plan is atomic: it fits into one request.")
	case p.fitsOneRequest:
		fmt.Fprintln(w, "The plan is not atomic: its data fit into one request, but this server needs one more for each ACL that has to be set.")
	default:
		fmt.Fprintln(w, "The plan is not atomic: it does not fit into one request (jute.maxbuffer), so clients see it applied in parts.")
	}
}
