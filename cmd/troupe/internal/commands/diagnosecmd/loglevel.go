package diagnosecmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/logs"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

const logLevelLong = `Print the log level of all members, or change it with --set. The change lasts
until a server restarts, or the --for duration has passed. --member limits the
command to one server.

The first line is the level of the selected server. Each member with another
level follows on a line of its own.

` + target.Help

const logLevelExample = `  troupe log-level zoo.cfg
  troupe log-level zoo.cfg --set debug --for 10m
  troupe log-level zoo.cfg --set trace --for 1m --member 2`

func describeLevel(l adminapi.LogLevel) string {
	if l.Until != "" {
		return l.Level + " until " + l.Until
	}
	return l.Level
}

// logLevelResult is the output of 'troupe log-level --json'.
type logLevelResult struct {
	output.Result
	adminapi.LogLevel
	Servers []memberLogLevel `json:"servers"`
}

type memberLogLevel struct {
	adminapi.MemberResult
	adminapi.LogLevel
}

type logLevelCommand struct {
	target.Target
	level, member  string
	duration, wait time.Duration
	asJSON         bool
}

func newLogLevel() *cobra.Command {
	var l logLevelCommand
	cmd := &cobra.Command{
		Use:     "log-level",
		Short:   "Print or change the log level of the running servers",
		Long:    logLevelLong,
		Example: logLevelExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmd.Flags().Changed("set") && l.duration != 0 || l.duration < 0 {
				return output.Usagef("--for needs --set and a positive duration, as in --set debug --for 10m")
			}
			if _, err := logs.ParseLevel(l.level); err != nil && cmd.Flags().Changed("set") {
				return output.WithCode(output.Usage, err)
			}
			if _, err := strconv.ParseInt(l.member, 10, 64); err != nil && l.member != "" && l.member != "self" {
				return output.Usagef("--member is %q; want a server id, or self", l.member)
			}
			if err := l.Open(cmd); err != nil {
				return err
			}
			return l.run(cmd)
		},
	}
	l.Bind(cmd, target.Ensemble)
	cmd.Flags().StringVar(&l.level, "set", "", "the new level: trace, debug, info, warn or error")
	cmd.Flags().DurationVar(&l.duration, "for", 0, "return to the earlier level after this time")
	cmd.Flags().StringVar(&l.member, "member", "", "only this server: its id, or self")
	cmd.Flags().DurationVar(&l.wait, "wait", 30*time.Second, "how long the command may take")
	output.BindJSON(cmd, &l.asJSON)
	return cmd
}

func (l *logLevelCommand) run(cmd *cobra.Command) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), l.wait)
	defer cancel()
	members, err := l.selectedMembers(ctx)
	if err != nil {
		return err
	}
	method, command := http.MethodGet, "log_level"
	if l.level != "" {
		method, command = http.MethodPost, "set_log_level?"+url.Values{"level": {l.level}, "for": {l.duration.String()}}.Encode()
	}
	levels, servers, err := target.AskMembers[adminapi.LogLevel](ctx, members, method, command)
	if err != nil {
		return err
	}
	r := logLevelResult{Result: output.ResultOf(nil)}
	for i, m := range members {
		r.Servers = append(r.Servers, memberLogLevel{servers[i], levels[i]})
		if m.Err == nil && (m.IsTarget || r.Level == "") {
			r.LogLevel = levels[i]
		}
	}
	if l.asJSON {
		return output.PrintJSON(cmd.OutOrStdout(), r)
	}
	fmt.Fprint(cmd.ErrOrStderr(), strings.Join(target.MissingServers(servers), ""))
	fmt.Fprintln(cmd.OutOrStdout(), describeLevel(r.LogLevel))
	for _, s := range r.Servers {
		if s.Error == "" && s.Level != r.Level {
			fmt.Fprintf(cmd.OutOrStdout(), "server %d: %v\n", s.ID, describeLevel(s.LogLevel))
		}
	}
	return nil
}

// selectedMembers returns the members that --member selects.
func (l *logLevelCommand) selectedMembers(ctx context.Context) ([]target.MemberAdmin, error) {
	if l.member == "self" && l.Config != nil { // another server on this machine may have taken a stopped one's admin port
		admin, err := l.OwnAdmin(ctx)
		if err != nil {
			return nil, err
		}
		admin.Close()
	}
	members, err := l.MemberAdmins(ctx)
	meansTarget := l.member == "" || l.member == "self"
	if len(members) == 0 && meansTarget { // a server that is not a member yet, or is down, reports no members
		admin, err := l.OwnAdmin(ctx)
		return []target.MemberAdmin{{IsTarget: true, Admin: admin}}, err
	}
	if err != nil || l.member == "" {
		return members, err
	}
	members = slices.DeleteFunc(members, func(m target.MemberAdmin) bool { return !isSelected(l.member, m.ID, m.IsTarget) })
	if len(members) == 0 {
		return nil, output.Errorf(output.PreconditionFailed,
			"--member %s matches no member: see 'troupe ensemble members' for the server ids", output.QuoteIfUnprintable(l.member))
	}
	return members, nil
}

func isSelected(member string, id wire.ServerID, isTarget bool) bool {
	return member == fmt.Sprint(id) || member == "self" && isTarget
}
