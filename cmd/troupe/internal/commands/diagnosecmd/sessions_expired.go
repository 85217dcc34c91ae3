package diagnosecmd

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/expiries"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cluster/fair"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

// expiredResult is the output of 'troupe sessions --expired --json'.
type expiredResult struct {
	output.Result
	Servers  []adminapi.MemberResult `json:"servers"`
	Sessions []expiries.Expiry       `json:"sessions"`
}

func listExpired(cmd *cobra.Command, t *target.Target, client string, asJSON bool) error {
	members, err := t.MemberAdmins(cmd.Context())
	if err != nil {
		return err
	}
	answers, servers, err := target.AskMembers[adminapi.ExpiredSessions](cmd.Context(), members, http.MethodGet, "expired_sessions")
	if err != nil {
		return err
	}
	reports, usersHidden := make(map[wire.ServerID][]expiries.Report), false
	for i, a := range answers {
		reports[servers[i].ID] = a.Reports
		usersHidden = usersHidden || a.UsersHidden
	}
	r := expiredResult{Result: output.ResultOf(nil), Servers: servers, Sessions: expiries.Merge(reports)}
	if len(r.Sessions) >= expiries.MaxExpiries {
		output.Notef(cmd.ErrOrStderr(), "a server remembers only the last %d expiries", expiries.MaxExpiries)
	}
	none := "No expiry is on record."
	if client != "" {
		none = "No expiry of this client is on record."
		key, _ := fair.ParseRuleKey(client) // checkSessionFlags has accepted it
		host, _, _ := strings.Cut(key, "/")
		if _, notAddress := netip.ParseAddr(host); notAddress != nil && usersHidden { // an empty list would suggest that none has expired
			return output.Errorf(output.NoAuth, "not authorized to select sessions by user: pass --auth for an administrator")
		}
		r.Sessions = selectExpired(cmd.ErrOrStderr(), r.Sessions, requesttrace.Filter{Client: key})
	}
	if asJSON {
		return output.PrintJSON(cmd.OutOrStdout(), r)
	}
	fmt.Fprint(cmd.ErrOrStderr(), strings.Join(target.MissingServers(servers), ""))
	if len(r.Sessions) == 0 {
		_, err := fmt.Fprintln(cmd.OutOrStdout(), none, "A server forgets its record when it restarts.")
		return err
	}
	return printExpired(cmd.OutOrStdout(), r.Sessions)
}

func selectExpired(notes io.Writer, all []expiries.Expiry, f requesttrace.Filter) []expiries.Expiry {
	if slices.ContainsFunc(all, func(x expiries.Expiry) bool { return x.Address == "" }) {
		output.Notef(notes, "--client leaves out the expired sessions whose client is unknown")
	}
	return slices.DeleteFunc(all, func(x expiries.Expiry) bool { return !f.SelectsSession(0, x.Address, x.Users) })
}

func printExpired(out io.Writer, all []expiries.Expiry) error {
	const unknown = "unknown"
	table := output.Table{{"EXPIRED", "SESSION", "ADDRESS", "USERS", "SERVER", "TIMEOUT", "LAST HEARD", "EPHEMERALS", "WHAT HAPPENED"}}
	for _, x := range all {
		users, server, timeout, heard := unknown, unknown, unknown, unknown
		if x.LastHeard != nil {
			users = cmp.Or(strings.Join(x.Users, ", "), "-")
			heard = x.LastHeard.Format("15:04:05Z")
		}
		if x.Server != nil {
			server = fmt.Sprint(*x.Server)
		}
		if x.TimeoutMillis > 0 {
			timeout = (time.Duration(x.TimeoutMillis) * time.Millisecond).String()
		}
		table.Add(x.Time.Format(time.RFC3339), x.Session, cmp.Or(x.Address, unknown), users, server, timeout, heard, x.Ephemerals, x.Explanation)
	}
	return table.Print(out)
}
