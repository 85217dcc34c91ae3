package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/containers/kube"
)

const restoreReleaseLong = `Restore all servers of a Helm release from a backup. Run it on your own machine:
it uses kubectl, with your credentials. The argument is the StatefulSet's name.

Without --replace, the command only validates the restore. With --replace, it
validates the restore in every pod, stops all servers, starts them with the
restored data, and waits until they are ready. Every write after the restore
point is discarded.

By default it restores the latest state of the release's own backup: the one in
S3, or else the most complete of those on the pods' backup volumes. If that has
several timelines, the command lists them and asks for --timeline.`

const restoreReleaseExample = `  troupe restore-release zk --time '2026-03-01 14:30'
  troupe restore-release zk --time '2026-03-01 14:30' --replace
  troupe restore-release zk --namespace staging --from s3://backups/zk --replace`

func newRestoreRelease() *cobra.Command {
	var r kube.EnsembleRestore
	var store sharedflags.Store
	var zxid, when string
	var replace, resume, abort bool
	var wait time.Duration
	var result struct {
		Restored bool `json:"restored"` // false after a validation, and after --abort
	}
	cmd := &cobra.Command{
		Use:     "restore-release STATEFULSET",
		Short:   "Restore an ensemble on Kubernetes from a backup",
		Long:    restoreReleaseLong,
		Example: restoreReleaseExample,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return output.Usagef("give the name of the StatefulSet, as 'kubectl get statefulsets' prints it")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			at, err := sharedflags.ParseMoment(zxid, when)
			if err != nil {
				return err
			}
			r.StatefulSet, r.Out = strings.TrimPrefix(args[0], "statefulset/"), cmd.OutOrStdout()
			r.Flags = changedFlags(cmd, "namespace", "context", "kubeconfig")
			r.SourceFlags = changedFlags(cmd, "s3-allow-http", "s3-instance-metadata", "s3-virtual-host")
			r.Point = changedFlags(cmd, "zxid")
			r.Timeline = store.Timeline
			if when != "" { // in this machine's time zone, not the pod's
				r.Point = append(r.Point, "--time="+at.Time.Format(output.TimeLayout))
			}
			action := r.Validate
			switch {
			case resume || abort:
				err = output.RefuseFlags(cmd, "cannot be combined with --resume or --abort", "replace", "from", "from-pod", "zxid", "time", "timeline")
				action = r.Resume
				if abort {
					action, err = r.Abort, errors.Join(err, output.RefuseFlags(cmd, "cannot be combined with --abort", "resume"))
				}
			case replace:
				action = r.Run
			}
			if r.From != "" && err == nil {
				err = output.RefuseFlags(cmd, "cannot be combined with --from", "from-pod")
			}
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), wait)
			defer cancel()
			err = action(ctx)
			result.Restored = replace || resume
			if err == nil && !replace && !resume && !abort {
				fmt.Fprintln(r.Out, "Nothing was changed. To restore, add --replace.")
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&r.From, "from", "", "the backup: s3://BUCKET/PREFIX, or a file that 'restore.sh export' has written")
	flags.StringVar(&r.FromPod, "from-pod", "", "restore from this pod's backup volume")
	flags.StringVar(&zxid, "zxid", "", "the last transaction to restore")
	flags.StringVar(&when, "time", "", "restore the state at this time, as in '2026-03-01 14:30:05' or 2026-03-01T14:30:05Z")
	flags.BoolVar(&replace, "replace", false, "stop the servers and replace their data")
	flags.BoolVar(&resume, "resume", false, "finish an interrupted restore")
	flags.BoolVar(&abort, "abort", false, "give up an interrupted restore, and start the servers")
	flags.DurationVar(&wait, "wait", time.Hour, "how long the command may take")
	flags.StringP("namespace", "n", "", "as for kubectl")
	flags.String("context", "", "as for kubectl")
	flags.String("kubeconfig", "", "as for kubectl")
	store.Bind(cmd)
	return output.WithJSON(cmd, &result)
}

// changedFlags returns those of the named flags that were given, for another program's command line.
func changedFlags(cmd *cobra.Command, names ...string) (args []string) {
	for _, name := range names {
		if flag := cmd.Flags().Lookup(name); flag.Changed {
			args = append(args, "--"+name+"="+flag.Value.String())
		}
	}
	return args
}
