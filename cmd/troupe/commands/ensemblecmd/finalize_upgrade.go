package ensemblecmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/cmdutil/output"
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/cmd/troupe/cmdutil/target"
	"troupe/cmd/troupe/commands/sharedflags"
	"troupe/wire/ctxtime"
)

const finalizeLong = `Finalize an upgrade when upgrade.autoFinalize=false is set, or a member is absent.
Finalizing raises the cluster version, which enables the new release's features
and data formats. That ends a rollback only to releases with a lower cluster
version: 0.2.0 and earlier. All releases since 0.3.0 have cluster version 8, so
you can roll back to any of them afterwards.

All members, observers included, have to run the new release and serve clients.
With --allow-absent, members may be down. If one of them returns with 0.2.0 or
earlier, it is refused until you upgrade it, and keeps its data.

Any member accepts the command, and so does a standalone server. It succeeds if
the upgrade is finalized already. See 'troupe help upgrading'.

` + target.Help

// postWithRetry sends an admin command by HTTP POST, and retries it for about two seconds if a precondition fails. A follower
// checks preconditions against the leader's last health report, which may be a second old.
func postWithRetry(ctx context.Context, admin *remote.AdminClient, command string, params url.Values, answer any) error {
	const tries = 10
	for n := 1; ; n++ {
		err := admin.Command(ctx, http.MethodPost, strings.TrimSuffix(command+"?"+params.Encode(), "?"), answer)
		if err == nil || output.CodeOf(err) != output.PreconditionFailed || n == tries || ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return err
		}
		params.Set(adminapi.RetryParameter, "true")
	}
}

func newFinalize() *cobra.Command {
	var allowAbsent bool
	cmd := new(sharedflags.AdminOperation).Bind(&cobra.Command{
		Use:     "finalize",
		Short:   "Finalize an upgrade by raising the cluster version",
		Long:    finalizeLong,
		Example: "  troupe ensemble finalize zoo.cfg",
	}, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		return finalize(ctx, admin, allowAbsent)
	})
	cmd.Flags().BoolVar(&allowAbsent, "allow-absent", false, "finalize although members are down")
	return cmd
}

func finalize(ctx context.Context, admin *remote.AdminClient, allowAbsent bool) (string, any, error) {
	var answer adminapi.Finalize
	for requested := false; ; requested = true {
		params := url.Values{}
		if allowAbsent {
			params.Set(adminapi.AllowAbsentParameter, "true")
		}
		err := postWithRetry(ctx, admin, "finalize", params, &answer)
		if err != nil && !requested {
			return "", nil, err
		}
		if answer.Done { // keep polling even after an error: the request may still commit
			return fmt.Sprintf("the upgrade is finalized: cluster version %d", answer.ClusterVersion), answer, nil
		}
		if ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return "", nil, output.Errorf(output.Timeout,
				"timed out, so the upgrade may or may not be finalized: check the cluster version with 'troupe ensemble health'")
		}
	}
}
