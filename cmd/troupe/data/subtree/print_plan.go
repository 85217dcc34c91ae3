package subtree

import (
	"fmt"
	"io"
	"strings"
)

// maxListed is how many znodes Print lists for each action, unless Options.Verbose is set.
const maxListed = 20

// Print writes the plan in human-readable form.
func (p *Plan) Print(w io.Writer) {
	for _, a := range []Action{Create, Overwrite, AdjustVersionsOrACL, DiffersButKept, Skip, Conflict} {
		n, listsAll := 0, p.opts.Verbose || a == Conflict && p.opts.History.Fork != nil
		for _, c := range p.Changes {
			if c.Action != a {
				continue
			}
			n++
			if n <= maxListed || listsAll {
				fmt.Fprintf(w, "  %-9s  %s%s\n", a, QuotePath(c.Path), strings.TrimSuffix(": "+c.Detail, ": "))
			}
		}
		if n > maxListed && !listsAll {
			fmt.Fprintf(w, "  %-9s  ... and %d more (--verbose lists all)\n", a, n-maxListed)
		}
	}
	fmt.Fprintf(w, "Plan: %d to create, %d to overwrite, %d to adjust, %d differing and kept, %d skipped, %d identical. Nothing is deleted.\n",
		p.Count(Create), p.Count(Overwrite), p.Count(AdjustVersionsOrACL), p.Count(DiffersButKept), p.Count(Skip)+p.Count(Conflict), p.UnchangedCount)
}
