package diagnosecmd

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/supervise"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

const actorsHelp = `Show a server's supervision tree: what each actor is doing, and the latest failures
of actors in the ensemble, with what their supervisors did.

It needs no quorum, and works while an actor is stuck. On a terminal the view is
refreshed until q or Ctrl-C; otherwise it is printed once. 'troupe help actors'
explains the columns, and how to tell a slow disk from a saturated tree.

` + target.Help

const actorsExample = `  troupe actors zoo.cfg
  troupe actors --member 3
  troupe actors --admin zoo1:8080 --json`

// peerFailuresTimeout is short, so that a member that hangs does not hold up the view of another.
const peerFailuresTimeout = time.Second

// actorsResult is the output of 'troupe actors --json'.
type actorsResult struct {
	output.Result
	Server   wire.ServerID           `json:"server"`
	Mode     string                  `json:"mode"` // "" while the server does not serve
	Actors   []supervise.Row         `json:"actors"`
	Failures []serverFailure         `json:"failures"` // the oldest first
	Servers  []adminapi.MemberResult `json:"servers"`  // those that were asked for their failures
}

type serverFailure struct {
	Server wire.ServerID `json:"server"`
	supervise.Failure
}

type actorsCommand struct {
	target.Target
	member *wire.ServerID // nil selects the target
	// entry is kept between refreshes. Finding it again may need the client port of a server that has got stuck, or may
	// lead to a new leader.
	entry *remote.AdminClient
}

func newActors() *cobra.Command {
	var a actorsCommand
	var member int64
	view := output.LiveView[actorsResult]{Collect: a.collect, Render: renderActors}
	cmd := &cobra.Command{
		Use:     "actors",
		Short:   "Show the live supervision tree, and the latest failures of actors",
		Long:    actorsHelp,
		Example: actorsExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := view.Check(); err != nil {
				return err
			}
			if cmd.Flags().Changed("member") {
				a.member = new(wire.ServerID(member))
			}
			if err := a.Open(cmd); err != nil {
				return err
			}
			defer a.disconnect()
			return view.Show(cmd.Context(), cmd.OutOrStdout())
		},
	}
	a.Bind(cmd, target.Ensemble)
	cmd.Flags().Int64Var(&member, "member", 0, "show the actors of the member with this id, through the selected server")
	view.Bind(cmd)
	return cmd
}

func (a *actorsCommand) disconnect() {
	if a.entry != nil {
		a.entry.Close()
		a.entry = nil
	}
}

func (a *actorsCommand) collect(ctx context.Context) (actorsResult, error) {
	shown, err := a.askShownServer(ctx)
	if err != nil {
		a.disconnect()
		return actorsResult{}, err
	}
	var peers []target.MemberAdmin
	for _, id := range shown.Peers {
		peers = append(peers, target.MemberAdmin{ID: id, Admin: a.entry.Member(id)})
	}
	ctx, cancel := context.WithTimeout(ctx, peerFailuresTimeout)
	defer cancel()
	answers, servers, _ := target.AskMembers[adminapi.Actors](ctx, peers, http.MethodGet, "actors") // servers has each error
	r := actorsResult{Result: output.ResultOf(nil), Server: shown.Server, Mode: string(shown.Mode), Actors: shown.Actors,
		Failures: []serverFailure{}, Servers: append([]adminapi.MemberResult{{ID: shown.Server}}, servers...)}
	for _, answer := range append(answers, shown) {
		for _, f := range answer.Failures {
			r.Failures = append(r.Failures, serverFailure{Server: answer.Server, Failure: f})
		}
	}
	slices.SortStableFunc(r.Failures, func(a, b serverFailure) int { return a.Time.Compare(b.Time) })
	return r, nil
}

func (a *actorsCommand) askShownServer(ctx context.Context) (answer adminapi.Actors, err error) {
	ctx, cancel := context.WithTimeout(ctx, target.AskTimeout)
	defer cancel()
	switch {
	case a.entry != nil:
	case a.member == nil:
		a.entry, err = a.OwnAdmin(ctx)
	default:
		a.entry, err = a.Admin(ctx)
	}
	if err != nil && a.Servers != nil {
		return answer, fmt.Errorf("%w\nif the server runs, but its client port is stuck, select it with its zoo.cfg or with --admin", err)
	}
	if err != nil {
		return answer, err
	}
	admin := a.entry
	if a.member != nil {
		admin = admin.Member(*a.member)
	}
	err = admin.Command(ctx, http.MethodGet, "actors", &answer)
	return answer, err
}
