package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	// membersPath is the route below which every member's admin API is available, as in /members/2/commands/sessions.
	membersPath = "/members"
	// relayedCommandsPath stands for admin.commandURL below membersPath, because that key may differ between members.
	relayedCommandsPath = "/commands"
	// maxRelays limits the relayed requests in flight, separately for anonymous and for authenticated callers, so that
	// the former cannot lock out an operator.
	maxRelays = 32
)

// memberNetwork is the part of actors.Server that carries admin requests between members.
type memberNetwork interface {
	SetAdminHandler(peerrpc.AdminHandler)
	RelayAdmin(ctx context.Context, to wire.ServerID, request peermsg.AdminRequest) (peermsg.AdminResponse, error)
}

// relayService passes requests on to other members over the quorum port, and executes the requests that they pass on.
// The relaying member authenticates the caller, and the executing member authorizes it, so no password leaves the
// server to which it was sent.
type relayService struct {
	*backend
	origins *originPolicy
	auth    *authService
	route   http.HandlerFunc // serves a request of this server
	network memberNetwork    // nil without a running server

	anonymousSlots, authenticatedSlots chan struct{}
}

func newRelayService(b *backend, origins *originPolicy, auth *authService, route http.HandlerFunc) *relayService {
	s := &relayService{backend: b, origins: origins, auth: auth, route: route,
		anonymousSlots: make(chan struct{}, maxRelays), authenticatedSlots: make(chan struct{}, maxRelays)}
	s.network, _ = b.o.Info.ServerControl().(memberNetwork)
	return s
}

// relayedCallerKey is the context key of the access.Caller of a relayed request.
type relayedCallerKey struct{}

func relayedCaller(r *http.Request) (c access.Caller, isRelayed bool) {
	c, isRelayed = r.Context().Value(relayedCallerKey{}).(access.Caller)
	return c, isRelayed
}

// serveMember serves /members/ID/ROUTE.
func (s *relayService) serveMember(w http.ResponseWriter, r *http.Request) {
	idText, route, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, membersPath+"/"), "/")
	id, err := parseServerID(idText)
	switch {
	case err != nil || !isRelayable(r.Method, "/"+route):
		s.auditRefusal(r, s.auth.connectionIdentity(r))
		writeConsoleError(w, http.StatusNotFound, "request",
			"want /members/ID/ROUTE, where ROUTE is a probe, a debug route, or a command other than a bulk transfer")
		return
	case isCrossSite(r):
		s.auditRefusal(r, s.auth.connectionIdentity(r))
		writeConsoleError(w, http.StatusForbidden, "request", fromElsewhere)
		return
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxRequestBodyBytes))
	if err != nil {
		s.auditRefusal(r, s.auth.connectionIdentity(r))
		writeConsoleError(w, http.StatusBadRequest, "request", "the request is incomplete: "+err.Error())
		return
	}
	var response peermsg.AdminResponse
	s.httpServer.RunProtectedFromEviction(r, func() {
		q := &commandRequest{Request: r, out: w, requiredRight: access.RightReadMetrics} // a public right: this server only authenticates
		if status, why := s.auth.authenticateCaller(q); why != "" {
			s.auditRefusal(r, q.caller)
			response = errorResponse(status, why)
			return
		}
		if !q.caller.Authenticated && s.origins.maybeRebound(r) {
			s.auditRefusal(r, q.caller)
			response = errorResponse(http.StatusForbidden, unknownHostMessage)
			return
		}
		if status, why := s.exclusion(q, "/"+route); why != "" {
			s.auditRefusal(r, q.caller)
			response = errorResponse(status, why)
			return
		}
		request := relayedRequest(q, "/"+route+"?"+r.URL.RawQuery)
		request.Body = body
		var answered bool
		response, answered = s.deliver(r.Context(), id, request)
		if !answered { // otherwise the member has audited the request
			s.auditRefusal(r, q.caller)
		}
	})
	if response.RetryAfter != "" {
		w.Header().Set("Retry-After", response.RetryAfter)
	}
	if response.Status == http.StatusUnauthorized {
		s.auth.sendNegotiateChallenge(w)
	}
	w.Header().Set("Content-Type", response.ContentType)
	s.httpServer.RunEvictableWithBody(r, len(response.Body), func() { overload.WriteResponse(w, response.Status, response.Body) })
}

// exclusion returns why this server's configuration keeps a caller from a route on any member. The executing member
// may lack that configuration, because its own admin port is on loopback.
func (s *relayService) exclusion(q *commandRequest, route string) (status int, why string) {
	right := access.RightReadMetrics
	if c := findCommand(strings.TrimPrefix(route, relayedCommandsPath+"/")); c != nil {
		right = c.requiredRight
	} else if pathIsUnder(route, debugPath) {
		right = access.RightDiagnose
	}
	if right.IsPublic() || right == access.RightResetStats { // the executing member's whitelist may make a reset public
		return http.StatusOK, ""
	}
	why = s.accessRules(q.tree, "").Exclusion(q.caller, right)
	switch {
	case why == "":
		return http.StatusOK, ""
	case !q.caller.Authenticated && q.Header.Get("Authorization") == "":
		return http.StatusUnauthorized, why
	case q.lacksRootACL && right == access.RightDiagnose:
		return http.StatusServiceUnavailable, onlySuperUsersMeanwhile
	}
	return http.StatusForbidden, why
}

// relayedChannels has the names of the channels in a peermsg.AdminRequest.
var relayedChannels = map[access.Channel]string{
	access.ChannelOrdinary:         "ordinary",
	access.ChannelAdminCertificate: "admin_certificate",
	access.ChannelOwnerSocket:      "owner_socket",
}

// channelOf returns the channel of a relayed request's caller.
func (s *relayService) channelOf(request peermsg.AdminRequest) access.Channel {
	for channel, name := range relayedChannels {
		if name == request.Channel {
			return channel
		}
	}
	return access.ChannelOrdinary
}

// relayedRequest returns a request for url on behalf of a query's caller.
func relayedRequest(q *commandRequest, url string) peermsg.AdminRequest {
	return peermsg.AdminRequest{Method: q.Method, URL: url, RemoteAddr: q.RemoteAddr, IDs: q.caller.IDs, Authenticated: q.caller.Authenticated,
		UnverifiedDigest: q.caller.UnverifiedDigest, Channel: relayedChannels[q.caller.Channel], HasAuthorization: q.Header.Get("Authorization") != ""}
}

// isRelayable reports whether a route may be requested through another member. Bulk transfers are too large, and the
// console's logins and edits belong to the server that the browser talks to.
func isRelayable(method, path string) bool {
	if pathIsUnder(path, relayedCommandsPath) {
		name := strings.TrimPrefix(path, relayedCommandsPath+"/")
		c := findCommand(name)
		return !strings.Contains(name, "/") && (c == nil || !c.isBulkTransfer()) // with admin.commandURL=/, a slash would lead to any route
	}
	return method == http.MethodGet &&
		(pathIsUnder(path, debugPath) || slices.Contains([]string{"/livez", "/readyz", healthPath, metricsPath, ownOverviewPath}, path))
}

// send executes a request on a member, which may be this server.
func (s *relayService) send(ctx context.Context, to wire.ServerID, request peermsg.AdminRequest) peermsg.AdminResponse {
	response, _ := s.deliver(ctx, to, request)
	return response
}

// deliver is send, and also reports whether the response comes from the member's admin server.
func (s *relayService) deliver(ctx context.Context, to wire.ServerID, request peermsg.AdminRequest) (_ peermsg.AdminResponse, answered bool) {
	if to == s.ownID() {
		return s.execute(ctx, request, s.route), true
	}
	if !s.IsMember(to) || s.network == nil {
		return errorResponse(http.StatusNotFound, fmt.Sprintf("server %d is not a member of this ensemble", to)), false
	}
	slots := s.anonymousSlots
	if request.Authenticated {
		slots = s.authenticatedSlots
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	default:
		busy := errorResponse(http.StatusServiceUnavailable, "too many concurrent requests to other members; try again")
		busy.RetryAfter = "1"
		return busy, false
	}
	response, err := s.network.RelayAdmin(ctx, to, request)
	switch {
	case errors.Is(err, peerrpc.ErrRelayUnsupported):
		return errorResponse(http.StatusBadGateway, fmt.Sprintf("server %d does not accept relayed requests: %v", to, err)), false
	case err != nil:
		return errorResponse(http.StatusBadGateway, fmt.Sprintf("server %d is unreachable: %v", to, err)), false
	case response.Status == http.StatusBadGateway:
		return errorResponse(response.Status, string(response.Body)), false
	}
	return response, true
}

func errorResponse(status int, why string) peermsg.AdminResponse {
	return peermsg.AdminResponse{Status: status, ContentType: "application/json", Body: encode(orderedObject{{"error", why}})}
}

// ownID returns this server's id as the health report has it.
func (s *backend) ownID() wire.ServerID {
	if cfg := s.o.Info.Config; !cfg.Ensemble() {
		return max(cfg.MyID, 1)
	}
	return s.o.Info.Config.MyID
}

// IsMember implements peerrpc.AdminHandler.
func (s *relayService) IsMember(id wire.ServerID) bool {
	return s.o.Info.ActiveConfig().List().Lists(id)
}

// ServeRelayed implements peerrpc.AdminHandler.
func (s *relayService) ServeRelayed(ctx context.Context, request peermsg.AdminRequest) peermsg.AdminResponse {
	return s.execute(ctx, request, s.routeRelayed)
}

// routeRelayed serves a request from another member.
func (s *relayService) routeRelayed(w http.ResponseWriter, r *http.Request) {
	if caller, _ := relayedCaller(r); !s.o.Info.Config.Admin.Enabled && !slices.Contains(caller.IDs, ownerID) {
		s.auditRefusal(r, caller)
		why := fmt.Sprintf("server %d has admin.enableServer=false: only a member's own user and root may reach it", s.ownID())
		replyJSON(w, http.StatusForbidden, orderedObject{{"error", why}})
		return
	}
	s.route(w, r)
}

func (s *relayService) execute(ctx context.Context, request peermsg.AdminRequest, route http.HandlerFunc) peermsg.AdminResponse {
	caller := access.Caller{IDs: request.IDs, Authenticated: request.Authenticated, UnverifiedDigest: request.UnverifiedDigest, Channel: s.channelOf(request)}
	// A fresh context keeps the values of a local connection out: the caller's identities are those in the request.
	detached, cancel := context.WithCancel(context.WithValue(context.Background(), relayedCallerKey{}, caller))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	r, err := http.NewRequestWithContext(detached, request.Method, request.URL, bytes.NewReader(request.Body))
	if err != nil || !isRelayable(r.Method, r.URL.Path) {
		return errorResponse(http.StatusNotFound, "this route is not available through another member")
	}
	if name, isCommand := strings.CutPrefix(r.URL.Path, relayedCommandsPath); isCommand {
		r.URL.Path = s.o.Info.Config.Admin.CommandURL + name
	}
	r.RemoteAddr = request.RemoteAddr
	if request.HasAuthorization {
		r.Header.Set("Authorization", "ip")
	}
	status, header, body := s.httpServer.Record(r, route)
	return peermsg.AdminResponse{Status: status, ContentType: header.Get("Content-Type"), RetryAfter: header.Get("Retry-After"), Body: body}
}
