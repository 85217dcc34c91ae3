package diagnosecmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admission"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cluster/fair"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

const sessionsLong = `List the connected sessions of all servers, the busiest first, or end one.

While a user has two passwords, "(old password)" marks the connections that the
removal of the old one would close. In JSON, old_password names that user.

--owner-of also shows a session that has no connection. A dash is a value that no
server knows. In JSON it is 0 or empty, and the field unknown lists its name.

With --expired, list the sessions that have expired recently, and what became of
their connections. In JSON, connection is closed, silent, dropped (by the server),
broken, open or unknown, and what no server knows is null or empty.

Ending a session deletes its ephemeral znodes, which releases its locks, and
cannot be undone. It needs an administrator's rights, and is audited.

` + target.Help

const sessionsExample = `  troupe sessions zoo.cfg
  troupe sessions --server zoo1:2181 --client sasl:reports --json
  troupe sessions zoo.cfg --owner-of /locks/report
  troupe sessions zoo.cfg --expired
  troupe sessions zoo.cfg --end 0x20000a3c41f0007`

// sessionsResult is the output of 'troupe sessions --json'.
type sessionsResult struct {
	output.Result
	Servers  []adminapi.MemberResult `json:"servers"`
	Total    int                     `json:"total"` // a server lists at most 10,000
	Sessions []sessionRow            `json:"sessions"`
}

type sessionRow struct {
	admission.SessionUsage
	Server wire.ServerID `json:"server"`
	// Unknown names the fields whose values no server knows. They keep their types, and so are 0 or empty.
	Unknown []string `json:"unknown,omitempty"`
}

// cell returns a value for the table, or a dash if its JSON field is unknown.
func (s *sessionRow) cell(field string, value any) any {
	if slices.Contains(s.Unknown, field) {
		return "-"
	}
	return value
}

func (s *sessionRow) usersCell() string {
	users := slices.Clone(s.Users)
	if i := slices.Index(users, s.OldPassword); i >= 0 {
		users[i] += " (old password)"
	}
	return cmp.Or(strings.Join(users, ", "), "-")
}

func newSessions() *cobra.Command {
	var t target.Target
	var client, end, ownerOf string
	var expired, asJSON bool
	cmd := &cobra.Command{
		Use:     "sessions",
		Short:   "List sessions with their users, explain expiries, or end one",
		Long:    sessionsLong,
		Example: sessionsExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ending := cmd.Flags().Changed("end")
			if ending && (end == "" || client != "" || ownerOf != "") {
				return output.Usagef("--end takes the id of one session, and cannot be combined with --client or --owner-of")
			}
			if expired && (ending || ownerOf != "") {
				return output.Usagef("--expired cannot be combined with --end or --owner-of")
			}
			if len(ownerOf) > 1 {
				ownerOf = strings.TrimSuffix(ownerOf, "/") // as 'troupe locks' does
			}
			if err := checkSessionFlags(client, end, ownerOf); err != nil {
				return err
			}
			if err := refuseClientCell(client); err != nil {
				if expired {
					return err
				}
				output.Warnf(cmd.ErrOrStderr(), "%v", err) // scripts get an empty list for a user without sessions
			}
			t.AppliesChroot = ownerOf != ""
			if err := t.Open(cmd); err != nil {
				return err
			}
			if ending {
				return endSession(cmd, &t, end, asJSON)
			}
			if expired {
				return listExpired(cmd, &t, client, asJSON)
			}
			filter := url.Values{"client": {client}}
			if ownerOf != "" {
				owner, err := ownerOfZnode(cmd, &t, ownerOf)
				if err != nil {
					return err
				}
				filter.Set("session", owner.String())
			}
			return listSessions(cmd, &t, filter, asJSON)
		},
	}
	t.Bind(cmd, target.Ensemble)
	cmd.Flags().StringVar(&client, "client", "", "list only the sessions of this user, IP address or CIDR range")
	cmd.Flags().StringVar(&ownerOf, "owner-of", "", "list only the session that holds this lock, leads this election, or owns this ephemeral znode")
	cmd.Flags().StringVar(&end, "end", "", "end the session with this id")
	cmd.Flags().BoolVar(&expired, "expired", false, "explain the sessions that have expired recently")
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// checkSessionFlags returns a usage error for a value that no server would accept.
func checkSessionFlags(client, end, ownerOf string) error {
	if _, ok := fair.ParseRuleKey(client); !ok && client != "" {
		return output.Usagef("--client is %q; want a user, an IP address without a port, or a CIDR range such as 10.0.0.0/8", client)
	}
	if _, ok := requesttrace.ParseSession(end); !ok && end != "" {
		return output.Usagef("--end is %q; want a session id, as in 0x100000a3c41f0007", end)
	}
	if ownerOf != "" && !wire.ValidKeeperPath(ownerOf) {
		return output.Usagef("--owner-of is %q; want the path of a znode, as in /locks/report", ownerOf)
	}
	return nil
}

func listSessions(cmd *cobra.Command, t *target.Target, filter url.Values, asJSON bool) error {
	members, err := t.MemberAdmins(cmd.Context())
	if err != nil {
		return err
	}
	answers, servers, err := target.AskMembers[adminapi.Sessions](cmd.Context(), members, http.MethodGet, "sessions?"+filter.Encode())
	if err != nil {
		return err
	}
	r := sessionsResult{Result: output.ResultOf(nil), Servers: servers, Sessions: []sessionRow{}}
	for i, a := range answers {
		r.Total += a.Total
		for _, s := range a.Sessions {
			r.Sessions = append(r.Sessions, sessionRow{SessionUsage: s, Server: servers[i].ID})
		}
	}
	if wanted := filter.Get("session"); wanted != "" {
		if len(r.Sessions) == 0 && filter.Get("client") == "" {
			last, lastServer := lastConnection(cmd.Context(), members, wanted)
			row, note := unconnectedOwner(wanted, storedSession(members, answers), last, lastServer, servers)
			r.Sessions = []sessionRow{row}
			output.Notef(cmd.ErrOrStderr(), "%s", note)
		}
		r.Total = len(r.Sessions)
	}
	slices.SortStableFunc(r.Sessions, func(a, b sessionRow) int { return cmp.Compare(b.Requests, a.Requests) })
	if asJSON {
		return output.PrintJSON(cmd.OutOrStdout(), r)
	}
	fmt.Fprint(cmd.ErrOrStderr(), strings.Join(target.MissingServers(servers), ""))
	if r.Total > len(r.Sessions) {
		fmt.Fprintf(cmd.ErrOrStderr(), "only %d of %d sessions are listed; select some with --client\n", len(r.Sessions), r.Total)
	}
	table := output.Table{{"SESSION", "SERVER", "ADDRESS", "CLIENT", "USERS", "REQ/S", "WATCHES", "EPHEMERALS", "TIMEOUT"}}
	for _, s := range r.Sessions {
		table.Add(s.Session, s.cell("server", int64(s.Server)), s.Remote, s.Client, s.usersCell(),
			s.cell("requests_per_second", formatRounded(s.Requests)), s.cell("watches", s.Watches), s.cell("ephemerals", s.Ephemerals),
			s.cell("timeout_ms", time.Duration(s.TimeoutMillis)*time.Millisecond))
	}
	return table.Print(cmd.OutOrStdout())
}

func endSession(cmd *cobra.Command, t *target.Target, id string, asJSON bool) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), 30*time.Second)
	defer cancel()
	admin, err := t.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	var r adminapi.EndSession
	command := "end_session?session=" + url.QueryEscape(id)
	err = admin.Command(ctx, http.MethodPost, command, &r)
	if output.CodeOf(err) == output.PreconditionFailed { // only its own server knows a local session
		if owner := ownerOfSession(ctx, t, id); owner != nil {
			defer owner.Close()
			err = owner.Command(ctx, http.MethodPost, command, &r)
		}
	}
	if err != nil {
		return err
	}
	if asJSON {
		return output.PrintSuccess(cmd.OutOrStdout(), r)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Session %s has ended.\n", output.QuoteIfUnprintable(r.Session))
	return err
}

// ownerOfSession returns the admin API of the member to which a session is connected, or nil if none reports it.
func ownerOfSession(ctx context.Context, t *target.Target, id string) *remote.AdminClient {
	members, err := t.MemberAdmins(ctx)
	if err != nil {
		return nil
	}
	answers, _, _ := target.AskMembers[adminapi.Sessions](ctx, members, http.MethodGet, "sessions?session="+url.QueryEscape(id)) // a member that fails lists no session
	for i, a := range answers {
		if a.Total == 1 && !members[i].IsTarget {
			return members[i].Admin
		}
	}
	return nil
}
