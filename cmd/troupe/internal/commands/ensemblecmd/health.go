package ensemblecmd

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/healthcheck"
	"troupe/wire"
)

const healthLong = `Report the health of the whole ensemble, with its failure tolerance, and each
member's state, lag and version.

  healthy       all members serve clients and keep up           exit status 0
  degraded      a quorum serves, but some server is unhealthy   exit status 3
  unavailable   no quorum serves clients, or no server answers  exit status 1

A voter counts as healthy only if it could vote after a restart, so a damaged,
lost or hung disk makes the ensemble degraded. So do two voters that are not
connected to each other.

With --can-stop, the exit status is 0 if the others could elect a leader without
that server, and 1 if not. With --wait, the command returns as soon as the
ensemble is healthy, or the server can be stopped.

` + target.Help

const healthExample = `  troupe ensemble health zoo.cfg
  troupe ensemble health --server zoo1:2181,zoo2:2181,zoo3:2181 --json
  troupe ensemble health zoo.cfg --can-stop self --wait 5m && troupe restart zoo.cfg`

// exitDegraded is the exit status for a degraded ensemble. Status 2 is reserved for usage errors.
const exitDegraded = 3

func newHealth() *cobra.Command {
	var t target.Target
	var canStop string
	var wait time.Duration
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "health",
		Short:   "Report whether the ensemble is healthy, and whether a server can be stopped",
		Long:    healthLong,
		Example: healthExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if id, err := strconv.ParseInt(canStop, 10, 64); cmd.Flags().Changed("can-stop") && canStop != "self" && (err != nil || id < 0) {
				return output.Usagef("--can-stop is %q; want a server id, or self", canStop)
			}
			if err := t.Open(cmd); err != nil {
				return err
			}
			if canStop == "self" && len(t.Servers) > 1 {
				return output.Usagef("--can-stop self needs a single --server address; with several addresses, pass the server's id instead of self")
			}
			r := healthcheck.Await(cmd.Context(), &t, canStop, wait)
			if asJSON {
				return cmp.Or(output.PrintJSON(cmd.OutOrStdout(), r), healthExitError(r))
			}
			return printHealthResult(cmd.OutOrStdout(), r)
		},
	}
	t.Bind(cmd, target.Ensemble)
	cmd.Flags().StringVar(&canStop, "can-stop", "", "ask whether it is safe to stop this server now: its id, or self")
	cmd.Flags().DurationVar(&wait, "wait", 0, "wait up to this long for the ensemble to be healthy or, with --can-stop, until the server is safe to stop")
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// healthExitError returns the error that makes the command exit with the right status: 0, 1, or 3 for a degraded ensemble.
func healthExitError(r healthcheck.Result) error {
	switch {
	case r.OK:
		return nil
	case r.ErrorCode == output.Degraded:
		return &output.ExitError{Status: exitDegraded}
	}
	return output.ErrFailed
}

func printHealthResult(out io.Writer, r healthcheck.Result) error {
	fmt.Fprintln(out, r.Summary())
	for _, p := range r.Problems {
		fmt.Fprintln(out, "problem:", output.EscapeForTerminal(p))
	}
	for _, w := range r.Warnings {
		fmt.Fprintln(out, "warning:", output.EscapeForTerminal(w))
	}
	if r.LeaderID != wire.Nobody {
		fmt.Fprintln(out)
		table := output.Table{{"SERVER", "HOST", "ROLE", "STATE", "LAG", "SAFE TO STOP", "VERSION"}}
		for _, m := range r.Members {
			table.Add(int64(m.ID), m.Host, roleOf(m, r.Standalone),
				m.State, lagOf(m), yesNo(m.SafeToStop), versionOf(m))
		}
		if err := table.Print(out); err != nil {
			return err
		}
		if r.MembershipSource != "" {
			fmt.Fprintln(out, "\nmembership:", output.EscapeForTerminal(r.MembershipSource.Describe()))
		}
	}
	switch {
	case r.SafeToStop == nil:
	case r.OK:
		fmt.Fprintf(out, "it is safe to stop server %d\n", r.CanStopID)
	default:
		return fmt.Errorf("not safe to stop the server: %w", r.Err)
	}
	return healthExitError(r)
}

func roleOf(m health.Member, standalone bool) string {
	switch {
	case standalone:
		return "standalone"
	case m.Leader:
		return "leader"
	case m.Voter:
		return "follower"
	}
	return "observer"
}

func lagOf(m health.Member) string {
	if m.State != health.Serving && m.State != health.Lagging {
		return "-"
	}
	return (time.Duration(m.LagMillis) * time.Millisecond).String()
}

func versionOf(m health.Member) string { return cmp.Or(output.EscapeForTerminal(m.Version), "-") }

func yesNo(is bool) string {
	if is {
		return "yes"
	}
	return "no"
}
