package diagnosecmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/expiries"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

// ownerOfZnode returns the session that holds a lock, or owns an ephemeral znode. given is the path as the user has spelled it.
func ownerOfZnode(cmd *cobra.Command, t *target.Target, given string) (wire.SessionID, error) {
	ctx, cancel := context.WithTimeout(cmd.Context(), target.AskTimeout)
	defer cancel()
	admin, err := t.Admin(ctx)
	if err != nil {
		return 0, err
	}
	defer admin.Close()
	path := t.Path(given)
	t.NotePath("the owner", path)
	var z adminapi.Znode
	if err := admin.Command(ctx, http.MethodGet, znodeCommand(path), &z); err != nil {
		return 0, err
	}
	if owner := cmp.Or(z.Stat.EphemeralOwner, z.Holder.Session); owner != 0 {
		return owner, nil
	}
	return 0, output.Errorf(output.PreconditionFailed, "%s is neither an ephemeral znode nor a lock that somebody holds", output.QuoteIfUnprintable(path))
}

func znodeCommand(path string) string { return "znode?limit=1&path=" + url.QueryEscape(path) }

// storedSession returns what the trees have about the selected session, or nil.
func storedSession(members []target.MemberAdmin, answers []adminapi.Sessions) (stored *adminapi.StoredSession) {
	for i, a := range answers {
		if a.Stored != nil && (stored == nil || members[i].IsTarget) { // the selected server has named the owner, so it is not behind
			stored = a.Stored
		}
	}
	return stored
}

// lastConnection returns the last connection of a session that has none now, and its server. It is nil if no server remembers it.
func lastConnection(ctx context.Context, members []target.MemberAdmin, session string) (last *expiries.Connection, server wire.ServerID) {
	answers, servers, _ := target.AskMembers[adminapi.ExpiredSessions](ctx, members, http.MethodGet, "expired_sessions") // a member that fails reports nothing
	for i, a := range answers {
		for _, r := range a.Reports {
			if c := r.Connection; r.Session.String() == session && c != nil && (last == nil || c.Generation > last.Generation) {
				last, server = c, servers[i].ID
			}
		}
	}
	return last, server
}

// unconnectedOwner describes a session that owns a znode, and that no server lists: its client is gone, or its server has not
// answered. The note is for people.
func unconnectedOwner(session string, stored *adminapi.StoredSession, last *expiries.Connection, lastServer wire.ServerID,
	servers []adminapi.MemberResult,
) (row sessionRow, note string) {
	row = sessionRow{Session: session, Remote: "disconnected", Client: "-", Users: []string{},
		Unknown: []string{"server", "client", "users", "requests_per_second", "watches"}}
	if stored != nil {
		row.Ephemerals = stored.Ephemerals
		row.TimeoutMillis = stored.TimeoutMillis
	} else {
		row.Unknown = append(row.Unknown, "ephemerals")
	}
	if last != nil { // a client may ask for another timeout when it resumes its session
		row.TimeoutMillis = last.TimeoutMillis
	}
	wait := "its timeout"
	if row.TimeoutMillis == 0 {
		row.Unknown = append(row.Unknown, "timeout_ms")
	} else {
		wait = fmt.Sprint(time.Duration(row.TimeoutMillis) * time.Millisecond)
	}
	if last == nil && slices.ContainsFunc(servers, func(s adminapi.MemberResult) bool { return s.Error != "" }) {
		return row, fmt.Sprintf("the session may be connected to a server that does not answer; otherwise it expires within %s", wait)
	}
	if last == nil {
		return row, fmt.Sprintf("the session has no connection: unless its client returns, it expires within %s", wait)
	}
	return row, fmt.Sprintf("server %d last heard the session's client, %s, at %s: unless the client returns, the session expires %s after that, "+
		"or after a later election", lastServer, output.QuoteIfUnprintable(last.Address), last.LastHeard.UTC().Format(time.RFC3339), wait)
}
