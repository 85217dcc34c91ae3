// Command chaos is "troupe chaos" with the workloads and faults that only test Troupe itself: the workloads "recipes" and
// "production", and the stuck faults. It tests a troupe binary:
//
//	go build ./cmd/troupe && go run ./bench/cmd/chaos --workload production
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"troupe/actors/sys/flagusage"
	"troupe/bench/chaos"
	"troupe/bench/internal/report"
)

const help = `Test a troupe binary under faults, with the workloads and faults that 'troupe chaos' lacks.

  chaos --workload recipes --for 3m      competing holders of troupe lock, as real processes
  chaos --workload production --for 1h   features, faults and operator actions in combination
  chaos --faults hang-disk,stall-actor   one part of one server is stuck
  chaos --list                           list all faults and checks

The exit status is 1 if the run does not pass, and 2 for an invalid command line.
See .github/contributing/testing.md.`

func newCommand() *cobra.Command {
	cmd := chaos.NewTool(new(workloads))
	cmd.Use = "chaos [flags]"
	cmd.Long = help
	cmd.SilenceErrors = true
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return report.Usage(err) })
	printHelp := cmd.HelpFunc()
	cmd.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		flagusage.OmitSwitchValues(cmd.LocalFlags())
		printHelp(cmd, args)
	})
	return cmd
}

func main() {
	err := newCommand().Execute()
	if err == nil {
		return
	}
	if !errors.Is(err, chaos.ErrNotPassed) { // whose verdict has been printed
		fmt.Fprintln(os.Stderr, "chaos:", err)
	}
	if isUsageError(err) {
		os.Exit(2)
	}
	os.Exit(1)
}

func isUsageError(err error) bool {
	var usage interface{ IsUsageError() bool }
	return errors.As(err, &usage)
}
