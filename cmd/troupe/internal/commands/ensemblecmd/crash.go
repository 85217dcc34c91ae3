package ensemblecmd

import (
	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/server/localensemble"
)

const crashHelp = `Make an actor panic in a server of the local ensemble, and report what its
supervisor does. ACTOR is a kind that 'troupe actors' lists, such as tree, txlog,
leader, link or session. All actors of that kind panic.

Only a server that 'troupe ensemble' has started accepts this, and only from the
same user or root. 'troupe help actors' explains how a server recovers.`

const crashExample = `  troupe ensemble crash tree
  troupe ensemble crash session --member 1 --dir /tmp/five`

func newCrash() *cobra.Command {
	var o localensemble.CrashOptions
	var result localensemble.CrashResult
	cmd := &cobra.Command{
		Use:     "crash ACTOR",
		Short:   "Crash an actor of the local ensemble, and watch it recover",
		Long:    crashHelp,
		Example: crashExample,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			switch {
			case len(args) != 1:
				return output.Usagef("name one kind of actor, as in: troupe ensemble crash tree")
			case cmd.Flags().Changed("member") && o.Member < 1:
				return output.Usagef("--member must be a server id; those of a local ensemble begin at 1")
			}
			o.Kind = args[0]
			result, err = localensemble.Crash(cmd.Context(), o, cmd.OutOrStdout())
			return err
		},
	}
	cmd.Flags().IntVar(&o.Member, "member", 0, "the id of the server; default: the leader")
	cmd.Flags().StringVar(&o.Dir, "dir", defaultEnsembleDir, "the directory of the running ensemble")
	return output.WithJSON(cmd, &result)
}
