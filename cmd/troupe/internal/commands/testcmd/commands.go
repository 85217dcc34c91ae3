// Package testcmd has the commands that test and measure. It is the only group that links the test harness in bench.
package testcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"troupe/bench/chaos"
	bench "troupe/bench/command"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/wrapped"
)

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command {
	return []*cobra.Command{newTestServer(), bench.New(new(remote.Flags)), newChaos()}
}

func newChaos() *cobra.Command {
	cmd := chaos.New(wrapped.Run)
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if errors.Is(err, chaos.ErrNotPassed) { // the verdict has been printed
			return output.ErrFailed
		}
		return err
	}
	return cmd
}
