package chaos

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"troupe/bench/checks"
	"troupe/bench/internal/report"
)

// listEntry is a fault or a check in the output of --list.
type listEntry struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Group       string `json:"group,omitempty"` // of a check: the runs that it applies to
}

// CheckGroup is a heading of --list, and its checks.
type CheckGroup struct {
	Title  string
	Checks []checks.Check
}

func listChecks(extension Extension) (all []listEntry) {
	groups := []CheckGroup{{Title: "further checks of a command", Checks: applicationChecks}, {Title: "checks of a command with --service", Checks: serviceChecks}}
	if extension != nil {
		groups = extension.Checks()
	}
	for _, group := range slices.Insert(groups, 0, CheckGroup{Title: "checks", Checks: checks.AllChecks}) {
		for _, c := range group.Checks {
			all = append(all, listEntry{Name: c.Name, Description: c.Guarantee, Group: group.Title})
		}
	}
	return all
}

func printList(w io.Writer, extension Extension, asJSON bool) error {
	var faults []listEntry
	for _, f := range Faults {
		if extension == nil || !f.has(hitsApplication) {
			faults = append(faults, listEntry{Name: string(f.Fault), Description: f.Description})
		}
	}
	if asJSON {
		return report.PrintJSON(w, true, map[string][]listEntry{"faults": faults, "checks": listChecks(extension)})
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "faults")
	group := ""
	for _, entry := range append(faults, listChecks(extension)...) {
		if entry.Group != group {
			group = entry.Group
			fmt.Fprintf(t, "\n%s\n", group)
		}
		fmt.Fprintf(t, "  %s\t%s\n", entry.Name, entry.Description)
	}
	return t.Flush()
}
