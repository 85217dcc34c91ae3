package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/events"
	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	// gatherTimeout is how long a member may take to contribute to an ensemble-wide response.
	gatherTimeout = 3 * time.Second
	// gatherTTL is how long the members' contributions are reused, so that callers cannot flood them through this server.
	gatherTTL = time.Second
)

// memberResponse is one member's part of an ensemble-wide response.
type memberResponse struct {
	adminapi.MemberResult
	body []byte
}

// gatherer requests a public route from all members.
type gatherer struct {
	*backend
	send func(context.Context, wire.ServerID, peermsg.AdminRequest) peermsg.AdminResponse
	url  string

	mu        sync.Mutex
	askedAt   time.Time
	fetchedAt time.Time
	cached    []memberResponse
}

// gather returns the members' responses. The caller must not modify them.
func (g *gatherer) gather() []memberResponse {
	all, _ := g.gatherWithTime()
	return all
}

// gatherWithTime also returns when the members were asked.
func (g *gatherer) gatherWithTime() ([]memberResponse, time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.fetchedAt) < gatherTTL {
		return g.cached, g.askedAt
	}
	g.askedAt = time.Now()
	g.cached = g.ask(g.memberIDs())
	g.fetchedAt = time.Now()
	return g.cached, g.askedAt
}

// memberIDs returns the sorted ids of all members, or of a standalone server.
func (s *backend) memberIDs() []wire.ServerID {
	ids := []wire.ServerID{s.ownID()}
	for _, other := range s.o.Info.ActiveConfig().OtherServers() {
		ids = append(ids, other.ID)
	}
	slices.Sort(ids)
	return ids
}

func (g *gatherer) ask(ids []wire.ServerID) []memberResponse {
	ctx, cancel := context.WithTimeoutCause(context.Background(), gatherTimeout, errors.New("no answer within "+gatherTimeout.String()))
	defer cancel()
	all := make([]memberResponse, len(ids))
	var asking sync.WaitGroup
	for i, id := range ids {
		asking.Go(func() {
			// This server asks on its own behalf, so members without an admin port contribute too.
			r := g.send(ctx, id, peermsg.AdminRequest{Method: http.MethodGet, URL: g.url, IDs: []wire.ID{{Scheme: "ip"}, ownerID}, Authenticated: true})
			all[i].ID = id
			if err := responseError(r); err != nil {
				all[i].Error = err.Error()
			} else {
				all[i].body = r.Body
			}
		})
	}
	asking.Wait()
	return all
}

func responseError(r peermsg.AdminResponse) error {
	var answer struct{ Error string }
	if err := json.Unmarshal(r.Body, &answer); err != nil || answer.Error != "" || r.Status != http.StatusOK {
		return errors.New(cmp.Or(answer.Error, http.StatusText(r.Status)))
	}
	return nil
}

// openEventHistory starts recording this server's events.
func (s *backend) openEventHistory() *events.History {
	f := s.o.Info
	o := events.Options{Self: s.ownID(), Log: s.o.Log, Events: s.o.Events, Observe: func() events.Observation {
		return events.Observation{MembershipVersion: f.ActiveConfig().Version, HasLeader: f.HasQuorum(), LeaderlessReason: publicStatus(f.State)}
	}}
	if s.o.LogControl != nil { // an embedded server records no start or stop, and its data directory may be simulated
		o.DataDir = f.Config.DataDir
	}
	h := events.Open(o)
	counts := h.Counts
	f.EventCounts.Store(&counts)
	return h
}

// publicStatus returns why a server is unavailable. It gives only the code of a reason that quotes an error of the
// server's data, which may name a znode.
func publicStatus(published *state.Server) health.Reason {
	status := published.Status()
	quotesError := status.Code == reason.Restarting.Code() || status.Code == reason.Unknown
	if quotesError || published.DiskFault() != peermsg.DiskOK {
		return health.Reason{Code: status.Code, Text: status.Code}
	}
	return status
}

// listEvents answers with the event history of the ensemble or, with scope=server, of this server.
func (s *commandService) listEvents(q *commandRequest) (*adminapi.Events, error) {
	params := q.URL.Query()
	limit, badLimit := strconv.Atoi(cmp.Or(params.Get("limit"), "100000"))
	since, badSince := time.ParseDuration(cmp.Or(params.Get("since"), "0"))
	kind, scope := event.Kind(params.Get("kind")), cmp.Or(params.Get("scope"), "ensemble")
	switch {
	case badLimit != nil || limit < 1:
		return nil, refusal(http.StatusBadRequest, "the URL parameter limit must be a positive number")
	case badSince != nil || since < 0:
		return nil, refusal(http.StatusBadRequest, "the URL parameter since must be a duration, such as 30m")
	case kind != "" && !slices.Contains(events.Kinds, kind):
		return nil, refusal(http.StatusBadRequest, "the URL parameter kind must be election, member, repair, upgrade, overload, expiry or operator")
	case scope != "ensemble" && scope != "server":
		return nil, refusal(http.StatusBadRequest, "the URL parameter scope must be ensemble or server")
	}
	servers, all := []adminapi.MemberResult{{ID: s.ownID()}}, s.history.Events()
	if scope == "ensemble" {
		servers, all = s.ensembleEvents()
	}
	all = slices.DeleteFunc(all, func(e events.Event) bool {
		return kind != "" && e.Kind != kind || since > 0 && time.Since(e.Time) > since
	})
	listed := append([]events.Event{}, all[max(0, len(all)-limit):]...)
	s.hideNames(q, listed)
	// A member that gathers the histories keeps names out of the texts, because it passes those on to anybody.
	if _, relayed := relayedCaller(q.Request); !relayed || scope != "server" {
		for i := range listed {
			listed[i].Text = listed[i].Attributed()
		}
	}
	return &adminapi.Events{Servers: servers, Total: len(all), Events: listed}, nil
}

// ensembleEvents merges the histories of all members that answer.
func (s *commandService) ensembleEvents() (servers []adminapi.MemberResult, all []events.Event) {
	var histories [][]events.Event
	for _, m := range s.memberEvents.gather() {
		servers = append(servers, m.MemberResult)
		var reply adminapi.Events
		if json.Unmarshal(m.body, &reply) == nil { // a member with an error has no body
			histories = append(histories, reply.Events)
		}
	}
	return servers, events.Merge(histories...)
}

// hideNames replaces the paths and the users that the caller may not see. A caller who may read the log sees both, as the
// log has them too. One who may end sessions sees the users.
func (s *commandService) hideNames(q *commandRequest, all []events.Event) {
	hasNames := func(e events.Event) bool { return e.Path != "" || e.OSUser != "" || len(e.Users) > 0 }
	if !slices.ContainsFunc(all, hasNames) || s.canReadLog(q) {
		return
	}
	seesUsers := q.caller.Authenticated && s.canSeeUserNames(q)
	for i := range all {
		e := &all[i]
		if e.Path != "" {
			e.Path = hiddenPaths
		}
		if !seesUsers && (e.OSUser != "" || len(e.Users) > 0) {
			e.OSUser = ""
			e.Users = []string{hiddenUsers}
		}
	}
}

func (s *commandService) canReadLog(q *commandRequest) bool {
	rules := s.accessRules(q.tree, "")
	if rules.DenialReason(q.caller, access.RightDiagnose) != "" || !s.canSeeUserNames(q) {
		return false
	}
	if !rules.RequiresReadAccessToAll(q.caller, access.RightDiagnose) {
		return true
	}
	readsAll, err := s.o.CanReadAll(q.caller.IDs, treeTimeout)
	return err == nil && readsAll // while the tree cannot tell, the names stay hidden
}
