package httpapi

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/telemetry/expiries"
	"troupe/wire"
)

func TestConsole_RefusesAPageThatShowsAnotherLogin(t *testing.T) {
	f := newProtectedServer(t)
	ann, dan := f.loggedIn("ann"), f.loggedIn("dan")
	var anns consoleUser
	require.NoError(t, json.Unmarshal(f.send("GET /console/login", ann).Body.Bytes(), &anns))
	for _, request := range []string{showRequest, editRequest, "GET /commands/dump", "GET /members/1/commands/sessions"} {
		for _, c := range []struct {
			header    http.Header
			shown     string
			isRefused bool
		}{
			{header: ann, shown: anns.LoginID},
			{header: ann, shown: noLogin, isRefused: true},
			{header: dan, shown: anns.LoginID, isRefused: true},
			{header: authorization("ip"), shown: anns.LoginID, isRefused: true},
		} {
			header := c.header.Clone()
			header.Set(loginHeader, c.shown)
			if status := f.send(request, header).Code; (status == http.StatusPreconditionFailed) != c.isRefused {
				t.Errorf("%s with %v has status %d", request, header, status)
			}
		}
	}
}

func TestExpiries_NameOnlyPathsThatTheCallerMightHaveSeen(t *testing.T) {
	f := newProtectedServer(t)
	end := expiries.End{Ephemerals: 2}
	end.AddPath("/open/lock", nil)
	end.AddPath("/dans/lock", [][]wire.ACL{{{Perms: wire.PermAll, ID: danID}}})
	f.options.Info.Metrics.Expiries.Ended(7, end)
	for _, request := range []string{"GET /console/expiries", "GET /commands/expired_sessions"} {
		for user, header := range map[string]http.Header{"nobody": authorization(""), "ann": f.loggedIn("ann"), "dan": f.loggedIn("dan")} {
			if body := f.send(request, header).Body.String(); !strings.Contains(body, "/open/lock") || strings.Contains(body, "/dans/lock") != (user == "dan") {
				t.Errorf("%s gives %s %s", request, user, body)
			}
		}
	}
}
