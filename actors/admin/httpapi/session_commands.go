package httpapi

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/monitor"
	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cluster/fair"
	"troupe/wire"
)

// Placeholder rows for users and paths that the caller may not see.
const (
	hiddenUsers = "(hidden users)"
	hiddenPaths = "(hidden)"
)

// clientControl returns the interface for inspecting the server's clients, and the URL parameter "limit".
func (s *commandService) clientControl(q *commandRequest, defaultLimit int) (monitor.ClientControl, int, error) {
	limit, err := strconv.Atoi(cmp.Or(q.URL.Query().Get("limit"), strconv.Itoa(defaultLimit)))
	c := s.o.Info.ClientControl()
	switch {
	case err != nil || limit < 1:
		return nil, 0, refusal(http.StatusBadRequest, "the URL parameter limit must be a positive number")
	case c == nil:
		return nil, 0, refusal(http.StatusServiceUnavailable, monitor.NotServingMessage)
	}
	return c, limit, nil
}

// canSeeUserNames reports whether the caller may see clients' user names. That requires the right to end sessions.
func (s *commandService) canSeeUserNames(q *commandRequest) bool {
	return s.accessRules(q.tree, "").DenialReason(q.caller, access.RightEndSession) == "" && (q.caller.Authenticated || !s.origins.maybeRebound(q.Request))
}

func isAddress(client string) bool {
	_, err := netip.ParseAddr(client)
	return err == nil
}

// sessions lists the sessions that are connected to this server, the busiest first.
func (s *commandService) sessions(q *commandRequest) (*adminapi.Sessions, error) {
	c, limit, err := s.clientControl(q, 10_000)
	if err != nil {
		return nil, err
	}
	all, named := c.Admission().Sessions(), s.canSeeUserNames(q)
	if named {
		s.markOldPasswords(all)
	}
	for i := range all {
		if u := &all[i]; !named && len(u.Users) > 0 {
			u.Users = []string{hiddenUsers}
			if !isAddress(u.Client) {
				u.Client = hiddenUsers
			}
		}
	}
	if wanted := q.URL.Query().Get("client"); wanted != "" {
		key, ok := fair.ParseRuleKey(wanted)
		switch host, _, _ := strings.Cut(key, "/"); {
		case !ok:
			return nil, refusal(http.StatusBadRequest, "the client must be a user, an IP address without a port, or a CIDR range such as 10.0.0.0/8")
		case !named && !isAddress(host): // an empty list would suggest that the user has no sessions
			return nil, refusal(http.StatusForbidden, "Not authorized to select sessions by user")
		}
		all = slices.DeleteFunc(all, func(u admission.SessionUsage) bool { return !u.Matches(key) })
	}
	var stored *adminapi.StoredSession
	if wanted := q.URL.Query().Get("session"); wanted != "" {
		id, _ := parseSession(wanted) // an invalid id matches no session
		all = slices.DeleteFunc(all, func(u admission.SessionUsage) bool { return u.Session != id.String() })
		if stored, err = storedSession(c, id); err != nil {
			return nil, err
		}
		if stored != nil && len(all) > 0 { // a connection that has just resumed the session learns the number only with its first reply
			all[0].Ephemerals = stored.Ephemerals
		}
	}
	slices.SortStableFunc(all, func(a, b admission.SessionUsage) int { return cmp.Compare(b.Requests, a.Requests) })
	return &adminapi.Sessions{Total: len(all), Sessions: all[:min(limit, len(all))], Stored: stored}, nil
}

// oldPasswordFinder is the part of actors.Server that knows what connections have authenticated with.
type oldPasswordFinder interface {
	OldPasswordConnections() []adminapi.OldPasswordConnection
}

func (s *commandService) oldPasswordConnections() []adminapi.OldPasswordConnection {
	if server, ok := s.o.Info.ServerControl().(oldPasswordFinder); ok {
		return server.OldPasswordConnections()
	}
	return nil
}

func (s *commandService) markOldPasswords(all []admission.SessionUsage) {
	users := make(map[string]string)
	for _, c := range s.oldPasswordConnections() {
		users[c.Session] = c.User
	}
	for i := range all {
		all[i].OldPassword = users[all[i].Session]
	}
}

// sessionFinder is the part of actors.Server that looks a session up in the tree.
type sessionFinder interface {
	FindSession(wire.SessionID, time.Duration) (*responder.SessionFound, error)
}

// storedSession returns nil for a session that is local or has ended.
func storedSession(server monitor.ClientControl, id wire.SessionID) (*adminapi.StoredSession, error) {
	tree, ok := server.(sessionFinder)
	if !ok {
		return nil, nil
	}
	found, err := tree.FindSession(id, treeTimeout)
	if err != nil || found.TimeoutMillis == 0 {
		return nil, err
	}
	return &adminapi.StoredSession{TimeoutMillis: int64(found.TimeoutMillis), Ephemerals: int64(found.Ephemerals)}, nil
}

// parseSession parses a session id as a trace's filter does.
func parseSession(text string) (wire.SessionID, bool) { return requesttrace.ParseSession(text) }

// endSession expires a session of the ensemble.
func (s *commandService) endSession(q *commandRequest) (*adminapi.EndSession, error) {
	id, ok := parseSession(q.URL.Query().Get("session"))
	if !ok {
		return nil, refusal(http.StatusBadRequest, "the URL parameter session is missing or invalid: want a session id, as in session=0x100000a3c41f0007")
	}
	c, _, err := s.clientControl(q, 1)
	if err != nil {
		return nil, err
	}
	found, err := c.EndSession(id, treeTimeout)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return nil, refusal(http.StatusConflict, "there is no session "+id.String()+": it has ended, or is a local session of another server")
	default:
		event.Event{Type: event.SessionEnded, By: q.operator(), Detail: id.String()}.Emit(s.o.Events, s.o.Log).Stringer("session", id).
			Msg("session ended at an operator's request")
		return &adminapi.EndSession{Session: id.String()}, nil
	}
}

// expiredSessions returns what this server knows about recent expiries. It needs no leader, since a partitioned server knows
// best what has happened to its clients.
func (s *commandService) expiredSessions(q *commandRequest) (*adminapi.ExpiredSessions, error) {
	reply := &adminapi.ExpiredSessions{Reports: s.o.Info.Metrics.Expiries.Reports(), UsersHidden: !s.canSeeUserNames(q)}
	rules := s.accessRules(q.tree, "")
	for i, r := range reply.Reports {
		if r.End != nil {
			reply.Reports[i].End = r.End.WithVisiblePaths(func(acls [][]wire.ACL) bool { return rules.CanSeePath(q.caller, acls) })
		}
		if c := r.Connection; reply.UsersHidden && c != nil && len(c.Users) > 0 {
			c.Users = []string{hiddenUsers}
		}
	}
	return reply, nil
}
