package ensemblecmd

import (
	"context"
	"fmt"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

const transferLong = `Transfer leadership to another voter, and wait until that voter leads. Without
--to, the healthy follower with the least lag is chosen. Any member accepts the
command. Clients keep their connections, and their requests wait for the new
leader.

` + target.Help

func newTransferLeadership() *cobra.Command {
	var to string
	cmd := new(sharedflags.AdminOperation).Bind(&cobra.Command{
		Use:     "transfer-leadership",
		Short:   "Make another server the leader",
		Long:    transferLong,
		Example: "  troupe ensemble transfer-leadership zoo.cfg\n  troupe ensemble transfer-leadership zoo.cfg --to 2",
	}, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		return transferLeadership(ctx, admin, to)
	})
	cmd.Args = cobra.MatchAll(cmd.Args, func(*cobra.Command, []string) error {
		if _, err := strconv.ParseInt(to, 10, 64); err != nil && to != "" {
			return output.Usagef("--to is %q; want a server id", to)
		}
		return nil
	})
	cmd.Flags().StringVar(&to, "to", "", "the id of the next leader")
	return cmd
}

// transferResult is the output of 'troupe ensemble transfer-leadership --json'.
type transferResult struct {
	From wire.ServerID `json:"from"`
	To   wire.ServerID `json:"to"`
}

func transferLeadership(ctx context.Context, admin *remote.AdminClient, to string) (string, any, error) {
	var answer adminapi.TransferLeadership
	if err := postWithRetry(ctx, admin, "transfer_leadership", url.Values{"to": {to}}, &answer); err != nil {
		return "", nil, err
	}
	result := transferResult{From: answer.From, To: answer.To}
	if answer.From == answer.To {
		return fmt.Sprintf("server %d is the leader already", answer.To), result, nil
	}
	for ctxtime.Sleep(ctx, target.PollInterval) == nil {
		r, err := admin.Health(ctx)
		switch {
		case err != nil || r.Status == health.Unavailable || r.LeaderID == answer.From:
		case r.LeaderID == answer.To:
			return fmt.Sprintf("leadership is transferred from server %d to server %d", answer.From, answer.To), result, nil
		default:
			return "", nil, fmt.Errorf("leadership moved to the wrong server: server %d was elected instead of server %d", r.LeaderID, answer.To)
		}
	}
	return "", nil, output.Errorf(output.Timeout, "server %d has not become the leader in time: see 'troupe ensemble health'", answer.To)
}
