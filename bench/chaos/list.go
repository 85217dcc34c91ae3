package chaos

import (
	"fmt"
	"io"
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

func listChecks() (all []listEntry) {
	add := func(group string, members []checks.Check) {
		for _, c := range members {
			all = append(all, listEntry{Name: c.Name, Description: c.Guarantee, Group: group})
		}
	}
	add("checks", checks.AllChecks)
	add("further checks of a command", applicationChecks)
	add("checks of a command with --service", serviceChecks)
	add(fmt.Sprintf("further checks of the faults %s, %s, %s, %s and %s", HangDisk, BlockOutput, StallActor, SlowLink, SlowActor), stuckChecks)
	add("checks of --workload recipes", recipeChecks)
	add("further checks of --workload production", productionChecks)
	return all
}

func printList(w io.Writer, asJSON bool) error {
	var faults []listEntry
	for _, f := range Faults {
		faults = append(faults, listEntry{Name: string(f.Fault), Description: f.Description})
	}
	if asJSON {
		return report.PrintJSON(w, true, map[string][]listEntry{"faults": faults, "checks": listChecks()})
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "faults")
	group := ""
	for _, entry := range append(faults, listChecks()...) {
		if entry.Group != group {
			group = entry.Group
			fmt.Fprintf(t, "\n%s\n", group)
		}
		fmt.Fprintf(t, "  %s\t%s\n", entry.Name, entry.Description)
	}
	return t.Flush()
}
