package ensemblecmd

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire/ctxtime"
)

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
