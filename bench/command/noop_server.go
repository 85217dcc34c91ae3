package command

import (
	"errors"
	"fmt"
	"net"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
	"troupe/bench/internal/load/ceiling"
)

// newCeiling is the hidden command that runs the no-op baseline server (package ceiling). "troupe bench" starts it as a
// child process.
func newCeiling() *cobra.Command {
	var dir string
	var journal int64
	var value int
	var peer bool
	var peers []string
	cmd := &cobra.Command{
		Use:          load.NoOpServerCommand,
		Short:        "Run the no-op baseline server",
		Long:         "Serve on a free port of 127.0.0.1 until the process is killed. The first line of the output is the address.",
		Args:         cobra.NoArgs,
		Hidden:       true,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return err
			}
			defer l.Close()
			tellAddress := func() error {
				_, err := fmt.Fprintln(cmd.OutOrStdout(), l.Addr())
				return err
			}
			if peer {
				return errors.Join(tellAddress(), ceiling.ServePeer(dir, journal, l))
			}
			s, err := ceiling.Open(dir, journal, value, peers...)
			if err != nil {
				return err
			}
			return errors.Join(tellAddress(), s.Serve(l))
		},
	}
	cmd.Flags().StringVar(&dir, "dir", ".", "the directory of the journal")
	cmd.Flags().Int64Var(&journal, "journal", ceiling.JournalSize, "size of the journal in bytes; it is a ring buffer")
	cmd.Flags().IntVar(&value, "value", load.Defaults().ValueBytes, "bytes of data that a read returns")
	cmd.Flags().BoolVar(&peer, "peer", false, "keep a copy of another server's journal")
	cmd.Flags().StringSliceVar(&peers, "peers", nil, "addresses of the servers that keep a copy of this one's journal")
	return cmd
}
