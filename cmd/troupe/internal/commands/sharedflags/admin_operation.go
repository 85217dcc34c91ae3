package sharedflags

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

// AdminOperation is a command that asks one server to change something, and waits until that is done.
type AdminOperation struct {
	target.Target
	Need   target.Need
	Wait   time.Duration
	Check  func() error // if set, it can refuse the selection before the admin API is dialed
	asJSON bool
}

// Bind adds the shared flags to cmd, and makes cmd call the do function with the target's admin API. That function
// returns its result both as a line of text and as the fields for --json.
func (o *AdminOperation) Bind(cmd *cobra.Command, do func(context.Context, *remote.AdminClient) (line string, result any, err error)) *cobra.Command {
	o.Target.Bind(cmd, o.Need)
	cmd.Flags().DurationVar(&o.Wait, "wait", cmp.Or(o.Wait, 30*time.Second), "how long the command may take")
	output.BindJSON(cmd, &o.asJSON)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := o.Open(cmd); err != nil {
			return err
		}
		if o.Check != nil {
			if err := o.Check(); err != nil {
				return err
			}
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), o.Wait)
		defer cancel()
		admin, err := o.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		line, result, err := do(ctx, admin)
		switch {
		case err != nil:
			return err
		case o.asJSON:
			return output.PrintSuccess(cmd.OutOrStdout(), result)
		}
		_, err = io.WriteString(cmd.OutOrStdout(), line+"\n")
		return err
	}
	return cmd
}
