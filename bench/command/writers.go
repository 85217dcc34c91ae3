package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/report"
	"troupe/bench/internal/writers"
)

const writersLong = `Measure the mean latency of writes, with a disk for each server and a network between
the servers.

  troupe bench writers --disks /mnt/a,/mnt/b,/mnt/c --round-trip 2ms
  troupe bench writers --target troupe --writers 1,500/s,4+100/s

No write can beat one round trip plus one disk write. The command measures that limit
first, and reports each latency as a multiple of it. In --writers, each row is one of:

  24        sessions that each write again as soon as they have their reply
  110/s     independent writers: so many writes per second, at random times
  4+110/s   both at once

The sessions are spread over the servers, followers first. Without --disks, all servers
share the disk of --dir. The data on --disks is removed at the end, also with --keep.`

// newWriters is the command "troupe bench writers".
func newWriters() *cobra.Command {
	o := writers.Defaults()
	var loads []string
	var length, warm float64
	var out output
	cmd := &cobra.Command{
		Use:          "writers",
		Short:        "Measure the latency of writes against one round trip plus one disk write",
		Long:         writersLong,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, text := range loads {
				l, err := writers.ParseLoad(text)
				if err != nil {
					return report.Usage(err)
				}
				o.Loads = append(o.Loads, l)
			}
			o.Duration = seconds(length)
			o.Warmup = seconds(warm)
			return measure(cmd, &o.Options, out, func(ctx context.Context) (results, error) { return writers.Run(ctx, o) })
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "ensembles to start")
	fs.IntVar(&o.Servers, "servers", o.Servers, "voters of each target")
	fs.StringSliceVar(&o.Disks, "disks", nil, "a directory for the data of each server")
	fs.DurationVar(&o.RoundTrip, "round-trip", o.RoundTrip, "round-trip time that proxies add between the servers")
	fs.StringSliceVar(&loads, "writers", writers.DefaultLoads, "rows to measure")
	fs.IntVar(&o.ValueBytes, "value", o.ValueBytes, "bytes of data per write")
	fs.IntVar(&o.Rounds, "rounds", o.Rounds, "runs of each row on each target")
	fs.Float64Var(&length, "seconds", o.Duration.Seconds(), "length of a run")
	fs.Float64Var(&warm, "warm", o.Warmup.Seconds(), "seconds of warm-up for each ensemble of ZooKeeper; Troupe gets at most 0.5")
	fs.Var((*program)(&o.OtherBinary), "other-binary", "a second troupe binary to measure in the same run, as the target \"other\"")
	out.bind(cmd, &o.Options)
	return cmd
}
