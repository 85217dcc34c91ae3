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
		unlisted := 0
		if listsAll := p.opts.Verbose || a == Conflict && p.opts.History.Fork != nil; !listsAll {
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
	fmt.Fprintf(w, "Plan: %d to create, %d to overwrite, %d to adjust, %d differing and kept, %d skipped, %d identical. Nothing is deleted.\n",
		p.Count(Create), p.Count(Overwrite), p.Count(AdjustVersionsOrACL), p.Count(DiffersButKept), p.Count(Skip)+p.Count(Conflict), p.UnchangedCount)
}
