package ensemblecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

const leaveHelp = `Remove the selected server from its ensemble, for example before its machine
is decommissioned. The server keeps voting until the new membership is committed.
Then this command exits, and you can stop the server. If it is started again, it
rejoins the ensemble.

Merely stopping a server does not remove it from the ensemble.

This command is for self-managed ensembles (ensemble.servers).`

const holdHelp = `'troupe ensemble hold' pauses the automatic membership changes of a self-managed
ensemble (ensemble.servers), and 'troupe ensemble resume' resumes them.
'troupe ensemble add', remove and replace keep working meanwhile.`

// errNotYet means that the ensemble did not apply a membership request before the timeout.
var errNotYet = errors.New("timed out waiting for the ensemble to apply the membership change")

func newLeave() *cobra.Command {
	o := &sharedflags.AdminOperation{Need: target.OneServer, Wait: time.Minute}
	cmd := &cobra.Command{
		Use:     "leave",
		Short:   "Remove a server from its self-managed ensemble permanently",
		Long:    leaveHelp + "\n\n" + target.Help,
		Example: "  troupe ensemble leave zoo.cfg",
	}
	o.Check = func() error {
		switch {
		case o.IsElsewhere:
			return output.Usagef("$TROUPE_SERVER does not select a server on this machine: " +
				"name the server that should leave, by its zoo.cfg or with --server")
		case len(o.Servers) > 1:
			return output.Usagef("leave removes the selected server, so --server must have a single address")
		}
		return nil
	}
	return o.Bind(cmd, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		return "this server has left the ensemble; stop it now", nil, requestRemoval(ctx, admin, peermsg.RequestLeave, wire.Nobody)
	})
}

func newAutopilotCommand(request peermsg.MembershipRequest, short, done string) *cobra.Command {
	o := &sharedflags.AdminOperation{Wait: time.Minute}
	return o.Bind(&cobra.Command{
		Use:     string(request),
		Short:   short,
		Long:    holdHelp + "\n\n" + target.Help,
		Example: "  troupe ensemble " + string(request) + " zoo.cfg",
	}, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		err := requestMembership(ctx, admin, request)
		if errors.Is(err, errNotYet) {
			err = fmt.Errorf("%w; the request may still take effect: run the command again", err)
		}
		return done, nil, err
	})
}

// requestMembership repeats a membership request until the ensemble has applied it.
func requestMembership(ctx context.Context, admin *remote.AdminClient, request peermsg.MembershipRequest) error {
	for why := "the server has not answered yet"; ; {
		var answer adminapi.MembershipChange
		err := admin.Command(ctx, http.MethodPost, string(request), &answer)
		switch {
		case err != nil && ctx.Err() == nil:
			return err
		case answer.Done:
			return nil
		}
		why = cmp.Or(answer.PendingReason, why)
		if ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return output.Errorf(output.Timeout, "%w: %s", errNotYet, why)
		}
	}
}
