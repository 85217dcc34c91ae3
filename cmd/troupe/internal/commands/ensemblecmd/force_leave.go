package ensemblecmd

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const forceLeaveLong = `Remove a member that no longer runs from a self-managed ensemble
(ensemble.servers). The command refuses a member that is serving. To remove that,
run 'troupe ensemble leave' on it. 'troupe ensemble members' lists the ids.

` + target.Help

func newForceLeave() *cobra.Command {
	var id wire.ServerID
	o := &sharedflags.AdminOperation{Wait: time.Minute}
	cmd := o.Bind(&cobra.Command{
		Use:     "force-leave",
		Short:   "Remove a dead member from a self-managed ensemble",
		Long:    forceLeaveLong,
		Example: "  troupe ensemble force-leave 4 zoo.cfg",
	}, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		return fmt.Sprintf("server %d was removed from the ensemble", id), nil, forceLeave(ctx, admin, id)
	})
	cmd.Use = "force-leave ID [zoo.cfg]"
	configArgs := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return output.Usagef("the server id is missing")
		}
		n, err := strconv.ParseInt(args[0], 10, 64)
		if err != nil {
			return output.Usagef("%q is not a server id", args[0])
		}
		id = wire.ServerID(n)
		return configArgs(cmd, args[1:])
	}
	return cmd
}

// forceLeave asks the leader to remove a member that is down, and waits until it has.
func forceLeave(ctx context.Context, admin *remote.AdminClient, id wire.ServerID) error {
	report, err := admin.Health(ctx)
	if err != nil {
		return err
	}
	member, found := report.Member(id)
	switch {
	case !found && !wasAssigned(ctx, admin, id):
		return output.Errorf(output.PreconditionFailed, "server %d is not a member of the ensemble", id)
	case report.LeaderID == wire.Nobody:
		return output.Errorf(output.PreconditionFailed, "the ensemble has no leader, so its membership cannot change")
	case found && member.State != health.Down:
		return output.Errorf(output.PreconditionFailed, "server %d is %s: run 'troupe ensemble leave' on that server instead", id, member.State)
	case report.LeaderID != report.ReportedBy:
		admin = admin.Member(report.LeaderID)
	}
	return requestRemoval(ctx, admin, peermsg.MembershipRequest(fmt.Sprint("force_leave?id=", id)), id)
}

// wasAssigned reports whether a self-managed ensemble has ever had a member with an id. That tells a repeated command from
// a mistyped one.
func wasAssigned(ctx context.Context, admin *remote.AdminClient, id wire.ServerID) bool {
	var answer adminapi.Servers
	return admin.Command(ctx, http.MethodGet, "servers", &answer) == nil && answer.HasAssigned(id)
}
