package httpapi

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// useHiddenPath makes a path that only ann may see appear in all lists.
func useHiddenPath(f *fakeServer) {
	const path = "/private/secret-name"
	acls := [][]wire.ACL{onlyAnn}
	f.tree.RestrictiveACLs = map[string][][]wire.ACL{path: acls}
	f.tree.WatchesByKind = map[responder.WatchGroup][]string{{Session: 1, Kind: watch.DataWatch}: {path}}
	f.tree.WatchesByPath = map[string][]wire.SessionID{path: {1}}
	f.tree.WatchesBySession = map[wire.SessionID][]string{1: {path}}
	f.tree.SessionEphemerals = f.tree.WatchesBySession
	f.tree.LargeZnodes = []responder.LargeZnode{{Path: path, RestrictiveACLs: acls}}
	f.sample = responder.WatchSample{Watches: map[string]int{path: 1, path + "//invalid": 1}, RestrictiveACLs: f.tree.RestrictiveACLs}
	f.znodes[path] = responder.InspectResult{Watchers: responder.Watchers{Paths: f.tree.WatchesByKind, RestrictiveACLs: acls}}
	f.options.Events.Publish(event.Event{Type: event.SessionEnded, Path: path})
	f.options.TreeStats = func(lists responder.Lists, _ time.Duration) (*responder.TreeStats, error) {
		stats := *f.tree
		if lists == 0 { // as in the tree, the ACLs come with the lists
			stats.RestrictiveACLs = nil
		}
		return &stats, nil
	}
}

func TestAccess_NoRouteShowsWhatAnACLHides(t *testing.T) {
	f := newProtectedServer(t)
	useHiddenPath(f)
	callers := map[string]http.Header{"anonymous": authorization("ip"), "ann": f.loggedIn("ann"), "bob": f.loggedIn("bob"), "dan": f.loggedIn("dan")}
	for secret, requests := range map[string][]string{
		"secret-name": {
			"GET /commands/dump", "GET /commands/watches", "GET /commands/watches_by_path", "GET /commands/watch_list",
			"GET /commands/watch_list?path=/private/secret-name", "GET /members/1/commands/watch_list",
			"GET /commands/top", "GET /commands/events", "GET /console/subtrees",
			"GET /commands/znode?path=/private", "GET /console/znode?path=/private",
			"GET /commands/export_subtree?path=/private", "GET /console/export_subtree?path=/private",
			`POST /console/children {"parents":[{"path":"/private"}]}`,
			`POST /console/children {"parents":[{"path":"/private","stamp":"0x0/1","summarize":["secret-name"]}]}`,
		},
		"4711":  {"GET /commands/znode?path=/", `POST /console/children {"parents":[{"path":"/"}]}`},
		danHash: {"GET /commands/znode?path=/public", "GET /console/znode?path=/public", "GET /commands/export_subtree?path=/public"},
	} {
		for _, request := range requests {
			for name, header := range callers {
				if body := f.send(request, header).Body.String(); strings.Contains(body, secret) != (name == "ann") {
					t.Errorf("%s as %s: %s\nwant %q only for ann", request, name, body, secret)
				}
			}
		}
	}
	f.refuse()
	if body := f.send("GET /commands/events", callers["ann"]).Body.String(); strings.Contains(body, "secret-name") {
		t.Errorf("while the ACLs cannot be read, the events are %s, want no path", body)
	}
}

func TestAccess_UserNamesNeedTheRightToEndSessions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fakeServer)
		header http.Header
		seesIn []string
	}{
		"the root's owner":            {(*fakeServer).closeRoot, authorization("sasl ann:a"), []string{"sessions", "top", "events"}},
		"another user":                {(*fakeServer).closeRoot, authorization("sasl bob:b"), nil},
		"authentication is required":  {(*fakeServer).requireAuth, authorization(""), nil},
		"a rebound page":              {(*fakeServer).hideNothing, rebound(authorization("")), nil},
		"anonymous, the root is open": {func(*fakeServer) {}, authorization(""), []string{"sessions", "top"}},
	} {
		for _, by := range []event.Operator{{Users: []string{"alice"}}, {OSUser: "alice"}} {
			f := newProtectedServer(t)
			c.change(f)
			f.clients.OpenConn(netip.MustParseAddrPort("192.0.2.7:1"), []wire.ID{{Scheme: "sasl", ID: "alice"}}).SetSession(1, time.Minute, true)
			f.options.Events.Publish(event.Event{Type: event.SessionEnded, By: by})
			for _, command := range []string{"sessions", "top", "events"} {
				w := f.send("GET /commands/"+command, c.header)
				if want := slices.Contains(c.seesIn, command); w.Code != http.StatusOK || strings.Contains(w.Body.String(), "alice") != want {
					t.Errorf("%s, %s: %d %s\nwant 200, with the user: %v", name, command, w.Code, w.Body, want)
				}
			}
		}
	}
}

func TestAccess_PathsOfAUserNeedTheRightToSeeNames(t *testing.T) {
	f := newProtectedServer(t)
	f.closeRoot()
	for _, c := range []struct {
		query, auth string
		want        int
	}{
		{query: "scope=server&paths_of=sasl:alice", auth: "sasl ann:a", want: http.StatusOK},
		{query: "scope=server&paths_of=sasl:alice", auth: "sasl bob:b", want: http.StatusForbidden},
		{query: "scope=server&paths_of=192.0.2.7", auth: "sasl bob:b", want: http.StatusOK},
		{query: "paths_of=192.0.2.7", auth: "sasl ann:a", want: http.StatusBadRequest},
	} {
		if w := f.send("GET /commands/top?"+c.query, authorization(c.auth)); w.Code != c.want {
			t.Errorf("%+v: %d %s", c, w.Code, w.Body)
		}
	}
}

// An address that may read every znode is still no authenticated user.
func TestAccess_EventsNameNoUserToAnAddress(t *testing.T) {
	f := fakeServerIn(t, "an event")
	hideZnodes(f, true)
	if body := f.send("GET /commands/events", authorization("ip")).Body.String(); strings.Contains(body, "bob") || !strings.Contains(body, hiddenUsers) {
		t.Errorf("the events are %s, want their user hidden", body)
	}
}

func TestPublicStatus_QuotesNoErrorThatMayNameAZnode(t *testing.T) {
	published := fakeServerIn(t, "without quorum").state
	for code, disk := range map[string]peermsg.DiskFault{
		reason.Restarting.Code(): peermsg.DiskOK, reason.Unknown: peermsg.DiskOK, "disk_damaged": peermsg.DiskDamaged,
	} {
		published.SetUnavailableReason(health.Reason{Code: code, Text: "cannot read /private/secret-name"})
		published.SetDiskFault(disk)
		if got := publicStatus(published); got.Text != code || got.Messages()[0].Text != code {
			t.Errorf("the public status is %q, want only %q", got, code)
		}
	}
}
