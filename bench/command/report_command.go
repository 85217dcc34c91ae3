package command

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"troupe/bench/internal/report"
	"troupe/bench/internal/sweep"
)

const reportHelp = `Combine the results of sweeps, such as one for each size of a real ensemble.

  troupe bench sweep --quick --connect a,b,c --json 3.json
  troupe bench sweep --quick --connect a,b,c,d,e --json 5.json
  troupe bench report 3.json 5.json --html sweep.html

The sweeps must have the same load, and different sizes. See 'troupe help performance'.`

// newReport is the command "troupe bench report".
func newReport() *cobra.Command {
	var out output
	cmd := &cobra.Command{
		Use:          "report FILE...",
		Short:        "Combine the results of sweeps into one report",
		Long:         reportHelp,
		Args:         cobra.MinimumNArgs(1),
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, files []string) error {
			if filepath.Ext(out.html) == ".json" { // "--html *.json" would overwrite the first result
				return report.Usagef("--html %s: want the name of the page to write, such as sweep.html", out.html)
			}
			combined, err := sweep.ReadFiles(files...)
			if err != nil {
				return err
			}
			return out.write(cmd, combined, nil)
		},
	}
	out.bindHTML(cmd)
	out.bindPrintsJSON(cmd)
	return cmd
}

func (out *output) bindHTML(cmd *cobra.Command) {
	cmd.Flags().StringVar(&out.html, "html", "", "write a report with charts to this `file`, which works offline")
}

// bindPrintsJSON adds the --json of a command that reads results. If it took a file, "--json *.json" would overwrite the first.
func (out *output) bindPrintsJSON(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&out.printsJSON, "json", false, "print JSON instead of tables")
}
