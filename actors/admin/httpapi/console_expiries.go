package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/httpapi/console"
	"troupe/actors/telemetry/expiries"
	"troupe/wire"
)

const expiriesPath = console.Path + "/expiries"

// serveExpiries responds with the ensemble's recent expiries, as 'troupe sessions --expired' explains them. It relays the
// admin command "expired_sessions" for the caller, so each member decides what the caller may see.
func (s *relayService) serveExpiries(w http.ResponseWriter, r *http.Request) {
	q := &commandRequest{Request: r, out: w, requiredRight: access.RightReadMetrics} // a public right: this server only authenticates
	if status, why := s.auth.authenticateCaller(q); why != "" {
		writeConsoleError(w, status, "", why)
		return
	}
	if !q.caller.Authenticated && s.origins.maybeRebound(r) {
		writeConsoleError(w, http.StatusForbidden, "name", unknownHostMessage)
		return
	}
	ids := s.memberIDs()
	ctx, cancel := context.WithTimeout(r.Context(), gatherTimeout)
	defer cancel()
	servers, replies := make([]adminapi.MemberResult, len(ids)), make([]adminapi.ExpiredSessions, len(ids))
	var asking sync.WaitGroup
	for i, id := range ids {
		asking.Go(func() {
			response := s.send(ctx, id, relayedRequest(q, relayedCommandsPath+"/expired_sessions"))
			err := responseError(response)
			if err == nil {
				err = json.Unmarshal(response.Body, &replies[i])
			}
			servers[i].ID = id
			if err != nil {
				servers[i].Error = err.Error()
			}
		})
	}
	asking.Wait()
	reports := make(map[wire.ServerID][]expiries.Report)
	for i, id := range ids {
		reports[id] = replies[i].Reports
	}
	replyJSON(w, http.StatusOK, orderedObject{{"servers", servers}, {"sessions", expiries.Merge(reports)}})
}
