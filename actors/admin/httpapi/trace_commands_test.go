package httpapi

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/telemetry/expiries"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

func addExpiry(f *fakeServer) {
	log := f.options.Info.Metrics.Expiries
	log.Disconnected(26, expiries.Connection{Generation: 5, Address: "192.0.2.7:4000", Users: []string{"sasl:bob"}, State: expiries.Closed})
	log.Decided(26, expiries.Decision{Generation: 5, Server: 1, TimeoutMillis: 4000})
	log.Ended(26, expiries.End{TimeoutMillis: 4000, Ephemerals: 2})
}

// hideZnodes adds znodes that not everybody may read, and makes every digest user a known one.
func hideZnodes(f *fakeServer, usersReadAll bool) {
	f.tree.HasPrivateZnodes = true
	f.options.IsKnownUser = func(string, []wire.ID, time.Duration) (bool, error) { return true, nil }
	f.options.CanReadAll = func([]wire.ID, time.Duration) (bool, error) { return usersReadAll, nil }
}

// Knowing a trace's id grants nothing, so a caller who loses the right stops seeing lines.
func TestTrace_NeedsTheRightsOfTheLogToStartAndToRead(t *testing.T) {
	callers := []string{"ip", "digest ann:x", asSuperUser}
	for name, c := range map[string]struct {
		protect      func(*fakeServer)
		firstAllowed int // in callers
		refusal      int
	}{
		"open":                  {protect: func(*fakeServer) {}},
		"ann may read all":      {func(f *fakeServer) { hideZnodes(f, true) }, 1, http.StatusForbidden},
		"hidden from ann":       {func(f *fakeServer) { hideZnodes(f, false) }, 2, http.StatusForbidden},
		"the root is read-only": {func(f *fakeServer) { f.tree.RootACL = wire.ReadACL }, 2, http.StatusForbidden},
		"without quorum":        {(*fakeServer).loseQuorum, 2, http.StatusServiceUnavailable},
	} {
		for i, caller := range callers {
			for _, route := range []string{"", "/members/1"} {
				f := fakeServerIn(t, "own log")
				hub := &f.options.Info.Metrics.Traces
				id, err := hub.Start(requesttrace.Filter{})
				require.NoError(t, err)
				hub.Running().Traces[0].Add(requesttrace.Line{Path: "/hidden"})
				c.protect(f)
				header, allowed := http.Header{"Authorization": {caller}}, i >= c.firstAllowed
				start, read := f.send("POST "+route+"/commands/trace", header), f.send("GET "+route+"/commands/trace_lines?id="+id, header)
				for what, got := range map[string]bool{
					"reads the log":  f.send("GET "+route+"/debug/log", header).Code == http.StatusOK,
					"starts a trace": len(hub.Running().Traces) == 2,
					"sees a line":    strings.Contains(read.Body.String(), "/hidden"),
					"is not refused": start.Code != c.refusal || read.Code != c.refusal,
				} {
					if got != allowed {
						t.Errorf("%s, route %q: %q %s: %v, want %v", name, route, caller, what, got, allowed)
					}
				}
			}
		}
	}
}

func TestExpiredSessions_NameUsersOnlyToThoseWhoMayEndSessions(t *testing.T) {
	f := fakeServerIn(t, "an expiry")
	f.options.Info.Metrics.Expiries.Ended(27, expiries.End{}) // its connection was to another server
	f.tree.RootACL = wire.ReadACL
	for _, caller := range []string{"ip", asSuperUser} {
		body := f.send("GET /commands/expired_sessions", http.Header{"Authorization": {caller}}).Body.String()
		if strings.Contains(body, "bob") != (caller == asSuperUser) || !strings.Contains(body, "192.0.2.7") {
			t.Errorf("%q gets %s, want the address, and the user only for a super user", caller, body)
		}
	}
}
