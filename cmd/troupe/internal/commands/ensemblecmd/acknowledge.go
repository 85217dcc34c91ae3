package ensemblecmd

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/sys/shellword"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/wire/ctxtime"
)

const acknowledgeLong = `Acknowledge that the ensemble has lost committed writes (writes_lost), which
clears the report from the health, the metrics and the alert of all members. Any
member accepts the command. A member that is down learns of it when it returns.
The command also ends the health's warnings of copies that servers have kept.

The command changes no data, and deletes no troupe.before-* directory. A later
loss is reported again. See Lost writes in 'troupe help recovery'.

` + target.Help

func newAcknowledge() *cobra.Command {
	return new(sharedflags.AdminOperation).Bind(&cobra.Command{
		Use:     "acknowledge",
		Short:   "Clear the report that the ensemble has lost committed writes",
		Long:    acknowledgeLong,
		Example: "  troupe ensemble acknowledge zoo.cfg",
	}, acknowledge)
}

func acknowledge(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
	var answer adminapi.LostWrites
	if err := admin.Command(ctx, http.MethodPost, "acknowledge", &answer); err != nil {
		return "", nil, err
	}
	if len(answer.Reports) == 0 && len(answer.Copies) == 0 {
		return "there is no report of lost writes to acknowledge", answer, nil
	}
	var lines []string
	for _, l := range answer.Reports {
		lines = append(lines, fmt.Sprintf("acknowledged: server %d had writes up to zxid %s, found at %s", l.Server, l.Zxid, l.FoundAt.Format(time.RFC3339)))
	}
	for _, c := range answer.Copies {
		lines = append(lines, fmt.Sprintf("acknowledged: server %d keeps a copy of its data up to zxid %s in %s", c.Server, c.Zxid, shellword.Quote(c.Directory)))
	}
	if err := awaitAcknowledgement(ctx, admin, answer); err != nil {
		return "", nil, fmt.Errorf("the loss is acknowledged on this server, but maybe not yet on all others: %w", err)
	}
	return strings.Join(lines, "\n"), answer, nil
}

// awaitAcknowledgement waits until no serving member reports the losses or the copies any more.
func awaitAcknowledgement(ctx context.Context, admin *remote.AdminClient, closed adminapi.LostWrites) error {
	report, err := admin.Health(ctx)
	if err != nil {
		return err
	}
	isAcknowledged := func(l adminapi.LossReport) bool {
		return slices.ContainsFunc(closed.Reports, func(o adminapi.LossReport) bool { return o.Server == l.Server && o.Zxid == l.Zxid })
	}
	isAcknowledgedCopy := func(c adminapi.KeptCopy) bool { return slices.Contains(closed.Copies, c) }
	for _, m := range report.Members {
		for m.State == health.Serving && m.ID != report.ReportedBy {
			// A member that does not answer may refuse relayed requests. It needs no help to learn.
			var open adminapi.LostWrites
			err := admin.Member(m.ID).Command(ctx, http.MethodGet, "lost_writes", &open)
			stillReports := slices.ContainsFunc(open.Reports, isAcknowledged) || slices.ContainsFunc(open.Copies, isAcknowledgedCopy)
			if err != nil || !stillReports {
				break
			}
			if ctxtime.Sleep(ctx, target.PollInterval) != nil {
				break
			}
		}
		if ctx.Err() != nil {
			return output.Errorf(output.Timeout, "timed out waiting for server %d: run the command there", m.ID)
		}
	}
	return nil
}
