package diagnosecmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/events"
	"troupe/actors/telemetry/event"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

const eventsLong = `Print the event history of the ensemble, the oldest event first: elections with
their causes, members coming and going, repairs, upgrades, overload, mass
expiries, and what operators did. It also works without a quorum. Repetitions are
counted. Each server keeps 200 events of each kind across restarts, and any one
member collects them from the others.

` + target.Help

const eventsExample = `  troupe events zoo.cfg
  troupe events zoo.cfg --kind election --since 1h
  troupe events --admin zoo1:8080 --json`

type eventsCommand struct {
	target.Target
	kind   string
	since  output.TimeFlag
	limit  int
	asJSON bool
}

func newEvents() *cobra.Command {
	var e eventsCommand
	kinds := strings.ReplaceAll(strings.Trim(fmt.Sprint(events.Kinds), "[]"), " ", ", ")
	cmd := &cobra.Command{
		Use:     "events",
		Short:   "Print what has happened to the ensemble, such as why the leader changed",
		Long:    eventsLong,
		Example: eventsExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case e.kind != "" && !slices.Contains(events.Kinds, event.Kind(e.kind)):
				return output.Usagef("--kind is %q; want one of %s", e.kind, kinds)
			case e.limit < 1:
				return output.Usagef("--limit is %d; want a positive number", e.limit)
			}
			if err := e.Open(cmd); err != nil {
				return err
			}
			return e.run(cmd)
		},
	}
	e.Bind(cmd, target.Ensemble)
	cmd.Flags().StringVar(&e.kind, "kind", "", "only events of this kind: "+kinds)
	cmd.Flags().Var(&e.since, "since", "only events since "+output.TimeFlagHelp)
	cmd.Flags().IntVar(&e.limit, "limit", 100, "how many of the latest events to print")
	output.BindJSON(cmd, &e.asJSON)
	return cmd
}

func (e *eventsCommand) run(cmd *cobra.Command) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), 30*time.Second)
	defer cancel()
	admin, err := e.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	var r adminapi.Events
	params := url.Values{"kind": {e.kind}, "since": {e.since.Ago.String()}, "limit": {fmt.Sprint(e.limit)}}
	if e.since.Ago == 0 && !e.since.Time.IsZero() {
		const clockSkew = time.Minute // servers take only a period, and measure it by their own clocks
		params.Set("since", max(0, time.Since(e.since.Time.Add(-clockSkew))).String())
	}
	if err := admin.Command(ctx, http.MethodGet, "events?"+params.Encode(), &r); err != nil {
		return err
	}
	if e.since.Ago == 0 {
		dropEventsBefore(&r, e.since.Time)
	}
	if e.asJSON {
		return output.PrintSuccess(cmd.OutOrStdout(), r)
	}
	fmt.Fprint(cmd.ErrOrStderr(), strings.Join(target.MissingServers(r.Servers), ""))
	if r.Total > len(r.Events) {
		fmt.Fprintf(cmd.ErrOrStderr(), "only the latest %d of %d events are listed; raise --limit\n", len(r.Events), r.Total)
	}
	table := output.Table{{"TIME", "KIND", "EVENT"}}
	for _, v := range r.Events {
		table.Add(v.Time.Local().Format(time.RFC3339), string(v.Kind), v.Text)
	}
	return table.Print(cmd.OutOrStdout())
}

func dropEventsBefore(r *adminapi.Events, since time.Time) {
	listed := len(r.Events)
	r.Events = slices.DeleteFunc(r.Events, func(v events.Event) bool { return v.Time.Before(since) })
	if len(r.Events) < listed { // those beyond the limit are older still
		r.Total = len(r.Events)
	}
}
