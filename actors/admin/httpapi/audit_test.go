package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/clientconn/audit"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// documentedOperations has the name of each audited command in the audit log.
var documentedOperations = map[string]string{
	"acknowledge": "acknowledge", "end_session": "endSession", "force_leave": "forceLeave", "handover": "handover",
	"hold": "hold", "leave": "leave", "reconfig": "reconfig", "reload": "reload", "restore": "restore", "resume": "resume",
	"set_log_level": "setLogLevel", "shed_connections": "shedConnections", "trace": "trace", "transfer_leadership": "transferLeadership",
}

func summarize(e audit.AdminEvent) string {
	return fmt.Sprint(e.Operation, " ", e.Result(), " ", e.Users)
}

// auditOf returns the audit events of some requests to a server.
func auditOf(f *fakeServer, header http.Header, requests ...string) string {
	var lines []string
	f.options.Audit = func(e audit.AdminEvent) { lines = append(lines, summarize(e)) }
	for _, request := range requests {
		f.send(request, header)
	}
	f.stop()
	return strings.Join(lines, ", ")
}

func TestAudit_CoversEveryCommandThatChangesTheServer(t *testing.T) {
	for _, c := range commands {
		if c.auditName != documentedOperations[c.name] || c.requiredRight.IsAudited() && c.auditName == notAudited {
			t.Errorf("%s is audited as %q, want %q, and a name if it changes the server", c.name, c.auditName, documentedOperations[c.name])
		}
	}
}

func TestAudit_RecordsADenialOnceOnEveryRoute(t *testing.T) {
	operations := map[string]string{"GET /api/v1/commands/ydld": "ydld", "GET /api/v1/commands?command=csnp": "csnp"}
	for name, operation := range documentedOperations {
		for _, route := range []string{"", "/members/1", "/members/9"} {
			operations["POST "+route+"/commands/"+name] = operation
		}
	}
	for request, operation := range operations {
		for _, header := range []http.Header{
			{},
			{"Authorization": {"ip"}},
			{"Authorization": {"sasl eve:wrong"}},
			{"Origin": {"http://elsewhere.example"}},
			{"Sec-Fetch-Site": {"cross-site"}, "Sec-Fetch-Mode": {"navigate"}},
		} {
			f := newFakeServer(t)
			f.tree.RootACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "admin"}}}
			if got, want := auditOf(f, header, request), operation+" failure []"; got != want {
				t.Errorf("%s with %v is audited as %q, want %q", request, header, got, want)
			}
		}
	}
}

func TestAudit_RecordsTheResultAndTheUser(t *testing.T) {
	for _, c := range []struct {
		situation, result string
		commands          []string
	}{
		{situation: "own log", result: "success", commands: []string{"acknowledge", "end_session?session=26", "force_leave?id=3", "handover",
			"hold", "leave", "reload", "resume", "set_log_level?level=info", `shed? {"percentage":1}`, "trace", "transfer_leadership?to=2"}},
		{situation: "healthy", result: "failure", commands: []string{"end_session", "end_session?session=1", "force_leave?id=x", "reconfig?version=x",
			"restore", "set_log_level?level=x", "shed", "trace?path=x", "transfer_leadership?to=x", "transfer_leadership?to=9"}},
		{situation: "refusing", result: "failure", commands: []string{"acknowledge", "force_leave?id=3", "hold", "leave", "reload", "resume"}},
		{situation: "new follower", result: "failure", commands: []string{"handover"}},
		{situation: "replacing a member", result: "failure", commands: []string{"transfer_leadership?to=3"}},
		{situation: "without quorum", result: "failure", commands: []string{"end_session?session=26", "force_leave?id=3", "hold",
			"reconfig", "resume", "transfer_leadership"}},
		{situation: "without quorum", result: "invoked", commands: []string{"leave"}},
		{situation: "pending", result: "invoked", commands: []string{"force_leave?id=3", "hold", "leave", "resume"}},
		{situation: "healthy", result: "", commands: []string{"transfer_leadership?to=1", "reconfig?leaving=3", "servers"}},
	} {
		for _, command := range c.commands {
			name, _, _ := strings.Cut(command, "?")
			want := ""
			if c.result != "" {
				want = documentedOperations[findCommand(name).name] + " " + c.result + " [super]"
			}
			for _, route := range []string{"/commands/", "/members/1/commands/"} {
				if name == "restore" && route != "/commands/" { // refused before the caller is known
					continue
				}
				if got := auditOf(fakeServerIn(t, c.situation), http.Header{"Authorization": {asSuperUser}}, "POST "+route+command); got != want {
					t.Errorf("%s: %s is audited as %q, want %q", c.situation, route+command, got, want)
				}
			}
		}
	}
}

func TestAudit_RecordsARelayedCommandThatADisabledAdminServerRefuses(t *testing.T) {
	f := newFakeServer(t)
	f.cfg.Admin.Enabled = false
	var got []string
	f.options.Audit = func(e audit.AdminEvent) { got = append(got, e.IP+" "+summarize(e)) }
	s := New(f.options)
	defer s.Close()
	s.relay.ServeRelayed(t.Context(),
		peermsg.AdminRequest{Method: http.MethodPost, URL: "/commands/hold", RemoteAddr: "192.0.2.7:1", IDs: []wire.ID{{Scheme: "sasl", ID: "bob"}}})
	if want := []string{"192.0.2.7 hold failure [bob]"}; !slices.Equal(got, want) {
		t.Errorf("audit events = %q, want %q", got, want)
	}
}

func TestAudit_RepeatsShareALine(t *testing.T) {
	const transfer = "POST /commands/transfer_leadership?to="
	for _, c := range []struct {
		requests []string
		lines    int
	}{
		{requests: []string{transfer + "9", transfer + "9"}, lines: 2},
		{requests: []string{transfer + "9", transfer + "9&retry=true", transfer + "9&retry=true"}, lines: 1},
		{requests: []string{transfer + "8&retry=true", transfer + "9&retry=true"}, lines: 2},
		{requests: []string{transfer + "2&retry=true", transfer + "2&retry=true"}, lines: 2},
		{requests: []string{"POST /commands/hold", "POST /commands/hold"}, lines: 1},
		{requests: []string{"POST /commands/force_leave?id=2", "POST /commands/force_leave?id=3"}, lines: 2},
		{requests: []string{"GET /commands/hold"}, lines: 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := auditOf(fakeServerIn(t, "pending"), http.Header{"Authorization": {asSuperUser}}, c.requests...)
			if strings.Count(got, "[") != c.lines {
				t.Errorf("%q are audited as %q, want %d lines", c.requests, got, c.lines)
			}
		})
	}
}

func TestAudit_ARetryHidesNoRefusedCredential(t *testing.T) {
	for _, c := range []struct {
		header string // with the number of the attempt
		change func(*fakeServer)
	}{
		{header: "sasl ann:wrong%s", change: (*fakeServer).closeRoot},
		{header: "sasl ann:wrong%.0s", change: (*fakeServer).closeRoot},
		{header: "sasl bob:b%.0s", change: (*fakeServer).closeRoot},
		{header: "digest super:wrong%s", change: (*fakeServer).closeRoot},
		{header: "digest eve:wrong%s", change: (*fakeServer).hideNothing},
	} {
		for _, route := range []string{"/commands/", "/members/1/commands/"} {
			f, lines := newProtectedServer(t), 0
			c.change(f)
			f.options.Audit = func(audit.AdminEvent) { lines++ }
			for i := range 20 {
				f.send("POST "+route+"transfer_leadership?to=9&retry=true", authorization(fmt.Sprintf(c.header, strconv.Itoa(i))))
			}
			if f.stop(); lines != 20 {
				t.Errorf("20 requests to %s with %q have %d lines, want 20", route, c.header, lines)
			}
		}
	}
}

func TestRepeatFilter_WritesAPendingAttemptOnlyIfItLasts(t *testing.T) {
	for polls, want := range map[int][]string{3: {"success"}, 300: {"invoked", "success"}} {
		synctest.Test(t, func(t *testing.T) {
			var got []string
			f := repeatFilter{write: func(e audit.AdminEvent) { got = append(got, e.Result()) }, latest: map[string]*attempt{}}
			for range polls {
				f.add("bob", audit.AdminEvent{Operation: "leave", Pending: true}, true)
				time.Sleep(200 * time.Millisecond)
			}
			f.add("bob", audit.AdminEvent{Operation: "leave"}, false)
			time.Sleep(time.Minute)
			f.flush()
			if !slices.Equal(got, want) {
				t.Errorf("after %d polls, the results are %q, want %q", polls, got, want)
			}
		})
	}
}
