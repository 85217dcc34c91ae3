package ensemblecmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/data/recovery"
)

const recoverLong = `Make the server.N lines of a zoo.cfg the membership of a stopped server's data.
Use it if all addresses have changed, at a recovery site, after the loss of a
majority, to shrink to one server, and with --copy for a test system.

  1. Stop all servers.
  2. List the new members in every zoo.cfg. Without lines, a server is standalone.
  3. Run this command on every new member, with or without data.
  4. Start the servers.

The first election waits for every voter, and takes the newest disk. No
acknowledged write is lost if the disks of a quorum of the former voters take
part, as they were when the ensemble stopped. With fewer, some may be lost.
All sessions end, so no client keeps a lock that the disks lack. Disable each
former member that is left out, so that no reboot starts it.

The command shows the old and the new members, and asks. It refuses while the
former ensemble has a leader. It deletes no data, and is safe to repeat, also in
a start script: data that were recovered before need --again.
See 'troupe help recovery'.`

const recoverExample = `  troupe ensemble recover zoo.cfg
  troupe ensemble recover zoo.cfg --copy --yes
  troupe ensemble recover zoo.cfg --undo`

func newRecover() *cobra.Command {
	var c target.ConfigFile
	var run recovery.Command
	var yes, undo bool
	cmd := &cobra.Command{
		Use:         "recover",
		Short:       "Form an ensemble from the disks that are left, at any addresses",
		Long:        recoverLong,
		Example:     recoverExample,
		Annotations: entrypoint.RecoversData.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			switch {
			case c.Path == "":
				return output.Usagef("give the zoo.cfg that lists the new members")
			case undo && run.Again:
				return output.Usagef("--undo and --again cannot be combined")
			}
			if run.Config, _, err = c.Load(); err != nil {
				return err
			}
			run.Out = cmd.OutOrStdout()
			run.Errs = cmd.ErrOrStderr()
			run.Confirm = func() error {
				if yes {
					return nil
				}
				return confirmRecovery(cmd.Context(), cmd.InOrStdin(), run.Errs)
			}
			if undo {
				return run.Undo()
			}
			return run.Recover(cmd.Context())
		},
	}
	c.Bind(cmd)
	cmd.Flags().Lookup("config").Usage = "path of the zoo.cfg that lists the new members (default $TROUPE_CONFIG)"
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&run.Copy, "copy", false, "the disk is a copy: form an independent ensemble, and send the original nothing")
	cmd.Flags().BoolVar(&undo, "undo", false, "put the previous data back; works until the first election")
	cmd.Flags().BoolVar(&run.Again, "again", false, "recover data that were recovered before; not for start scripts")
	return output.WithJSON(cmd, &run.Result)
}

func confirmRecovery(ctx context.Context, in io.Reader, prompt io.Writer) error {
	fmt.Fprint(prompt, "Recover this disk? [y/N] ")
	answered := make(chan string, 1)
	go func() {
		lines := bufio.NewScanner(in)
		lines.Scan() // the end of the input, or an error, is no confirmation
		answered <- strings.ToLower(strings.TrimSpace(lines.Text()))
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case answer := <-answered:
		if answer == "y" || answer == "yes" {
			return nil
		}
		return errors.New("the recovery is not confirmed: answer y, or pass --yes")
	}
}
