package diagnosecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"troupe/actors/telemetry/requesttrace"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/tracer"
)

const traceHelp = `Print the requests of all servers as they are answered, until Ctrl-C or --for. A
failed request says why. The trace also shows when a watch is set or fires, and
when a session connects or ends, or a connection is refused. Repeated refusals
share a line. The trace leaves out pings, values and passwords.

A busy server drops lines rather than slow its clients. The standard error says
how many, and names the servers that are not heard. A trace needs the right to
read the server's log, and is audited. Each server's lines are in order, but may
be printed after later lines of another server.

With --json, each line is an object with the fields time, server, session, client,
op, path and result. Where they apply, it also has users, latency_ms, watch, event,
detail, failed_op, failed_index (from 1), missing_permission, acl_path, identities,
expected_version, actual_version and count (of refused connections).

` + target.Help

const traceExample = `  troupe trace zoo.cfg --errors
  troupe trace zoo.cfg --path /app/config --for 30s
  troupe trace --server zoo1:2181 --client 10.0.4.7 --slower-than 50ms --json`

func newTrace() *cobra.Command {
	t := target.Target{AppliesChroot: true}
	o := tracer.Options{Target: &t}
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "trace",
		Short:   "Print requests as they happen, and why they fail",
		Long:    traceHelp,
		Example: traceExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Filter = url.Values{}
			for _, name := range requesttrace.FilterParameters {
				if flag := cmd.Flags().Lookup(name); flag.Changed {
					o.Filter.Set(name, flag.Value.String())
				}
			}
			filter, err := requesttrace.ParseFilter(o.Filter)
			if err != nil {
				return output.Usagef("--%v", err)
			}
			if err := refuseClientCell(filter.Client); err != nil {
				return err
			}
			if cmd.Flags().Changed("for") && o.Duration <= 0 {
				return output.Usagef("--for is %v; want a positive duration, as in 30s", o.Duration)
			}
			if err := t.Open(cmd); err != nil {
				return withPathHint(err, &t.File)
			}
			o.Notes = cmd.ErrOrStderr()
			if t.Chroot != "" {
				o.Filter.Set("path", t.Path(cmp.Or(filter.Subtree, "/")))
				output.Notef(o.Notes, "with the chroot %s, the trace has only the lines at or below %s, with their full paths", t.Chroot, o.Filter.Get("path"))
			}
			o.Print = tracer.TextPrinter(cmd.OutOrStdout())
			if asJSON {
				o.Print = tracer.JSONPrinter(cmd.OutOrStdout())
			}
			return traceUntilInterrupted(cmd.Context(), o)
		},
	}
	t.Bind(cmd, target.Ensemble)
	cmd.Flags().String("path", "", "show only this znode and those below it")
	cmd.Flags().String("client", "", "show only this user, IP address or CIDR range")
	cmd.Flags().String("session", "", "show only the session with this id")
	cmd.Flags().Bool("errors", false, "show only what fails")
	cmd.Flags().Duration("slower-than", 0, "show only the requests that take longer, as in 50ms")
	cmd.Flags().DurationVar(&o.Duration, "for", 0, "stop after this time, as in 30s")
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// refuseClientCell refuses a --client that was pasted from a trace's column CLIENT. As a user name, it would match nothing.
func refuseClientCell(client string) error {
	at := strings.LastIndexByte(client, '@')
	if address, err := netip.ParseAddrPort(client[at+1:]); err == nil && at > 0 {
		return output.Usagef("--client is %q; want either the user or the address %v", client, address.Addr())
	}
	return nil
}

// withPathHint explains the error of 'troupe trace /app', since 'troupe log' and 'troupe locks' take a znode in that place.
func withPathHint(err error, file *target.ConfigFile) error {
	if info, missing := os.Stat(file.Path); file.IsDefault || !strings.HasPrefix(file.Path, "/") || missing == nil && !info.IsDir() {
		return err
	}
	return fmt.Errorf("%w; the argument is a zoo.cfg, and --path selects a znode", err)
}

// traceUntilInterrupted frees the servers' traces at once after Ctrl-C, and when a pipe's reader such as head has had enough.
func traceUntilInterrupted(ctx context.Context, o tracer.Options) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process, even if its output is blocked
	signal.Ignore(syscall.SIGPIPE)
	if err := tracer.Run(ctx, o); !errors.Is(err, syscall.EPIPE) {
		return err
	}
	return nil
}
