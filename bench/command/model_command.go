package command

import (
	"github.com/spf13/cobra"

	"troupe/bench/model"
	"troupe/bench/report"
	"troupe/bench/sweep"
)

const modelHelp = `Estimate the throughput of ensembles with a machine for each server, up to 13 voters and
100 observers, from the costs per operation that a sweep has measured on one machine.

  troupe bench sweep --servers 1,3,5,7 --json sweep.json
  troupe bench model sweep.json
  troupe bench model --cores 16 --gbit 10 --sync 100us sweep.json

The output lists the assumptions, and the model's error on the sweep's own machine.
`

// newModel is the command "troupe bench model".
func newModel() *cobra.Command {
	m, outstanding := model.ReferenceMachine, model.ReferenceOutstandingRequests
	const bits = 1e9 / 8
	gbit := m.BytesPerSecond / bits
	var out output
	cmd := &cobra.Command{
		Use:          "model FILE",
		Short:        "Predict larger ensembles from a sweep's results",
		Long:         modelHelp,
		Args:         cobra.ExactArgs(1),
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			m.BytesPerSecond = gbit * bits
			if !(m.BytesPerSecond > 0 && m.Cores > 0) || outstanding < 1 || m.FsyncTime < 0 || m.RoundTrip < 0 {
				return report.Usagef("want --cores, --gbit and --outstanding above 0, and --sync and --round-trip not negative")
			}
			measured, err := sweep.ReadFiles(args...)
			if err != nil {
				return err
			}
			fitted, err := model.NewReport(measured, m, outstanding)
			if err != nil {
				return err
			}
			return out.write(cmd, fitted, nil)
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.Float64Var(&m.Cores, "cores", m.Cores, "cores of each server, as fast as those of the sweep")
	fs.Float64Var(&gbit, "gbit", gbit, "network speed of each server, Gbit/s")
	fs.DurationVar(&m.FsyncTime, "sync", m.FsyncTime, "time of a disk sync")
	fs.DurationVar(&m.RoundTrip, "round-trip", m.RoundTrip, "network round trip between two servers")
	fs.IntVar(&outstanding, "outstanding", outstanding, "requests that all clients together keep outstanding")
	out.bindPrintsJSON(cmd)
	return cmd
}
