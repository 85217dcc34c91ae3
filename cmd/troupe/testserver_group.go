package main

import (
	"github.com/spf13/cobra"

	"troupe/bench/chaos"
	"troupe/bench/chaos/procedure"
	"troupe/bench/chaos/production"
	bench "troupe/bench/command"
	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/supervisor"
)

// testGroup returns the commands, in the order of 'troupe --help'.
func testGroup() []*cobra.Command {
	return []*cobra.Command{newTestServer(), bench.New(new(remote.Flags)), chaos.New(supervisor.Run, production.Workload(procedure.Perform))}
}
