package httpapi

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/fourletter"
	"troupe/actors/admin/monitor"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/security/tlsserver"
	"troupe/actors/state"
)

// ClickHouse Keeper's HTTP routes, which its Kubernetes operators and existing probes use.
const keeperReady, keeperWords = "/ready", "/api/v1/commands"

// canonicalPath maps the custom readiness and metrics URLs of a ClickHouse Keeper configuration to /ready and /metrics.
// It returns other paths unchanged.
func (s *backend) canonicalPath(path string) string {
	switch k := &s.o.Info.Config.Keeper; path {
	case "":
	case k.ReadyPath:
		return keeperReady
	case k.MetricsPath:
		return metricsPath
	}
	return path
}

// ListenHTTPS opens Keeper's http_control.secure_port. Call it after Listen.
func (s *Server) ListenHTTPS() (net.Addr, error) {
	c := s.o.Info.Config
	operators, err := tlsserver.NewAdminTLS(c.Keeper.HTTPS, c.Secure.TLSSettings(), s.o.Events, s.o.Log)
	if err != nil {
		return nil, err
	}
	if s.auth.clientCertVerifier != nil {
		return nil, errors.New("cannot open a separate HTTPS port (http_control.secure_port): the admin server already serves HTTPS on its main port")
	}
	s.auth.clientCertVerifier = operators
	return s.httpServer.Listen(c.AdminHTTPSBinding(), &overload.TLS{Config: operators.TLS, RejectPlaintext: true}, operators.Guard(s.route))
}

// keeperReadiness is the JSON of Keeper's /ready. Probes match "status":"ok" in it.
type keeperReadiness struct {
	Details struct {
		Role      state.Role `json:"role"`
		HasLeader bool       `json:"hasLeader"`
		Reason    string     `json:"reason,omitempty"` // why the server is not ready; an extension of Keeper's format
	} `json:"details"`
	Status string `json:"status"`
}

// serveKeeperReady serves ClickHouse Keeper's /ready. It runs the same checks as /readyz, and answers in Keeper's JSON.
func (s *probeService) serveKeeperReady(w http.ResponseWriter, _ *http.Request) {
	status, a := http.StatusOK, keeperReadiness{Status: "ok"}
	a.Details.Role = s.o.Info.Mode()
	a.Details.HasLeader = s.o.Info.HasQuorum()
	for _, c := range s.readiness() {
		if c.err != nil {
			status, a.Status = http.StatusServiceUnavailable, "fail"
			a.Details.Reason = strings.TrimPrefix(a.Details.Reason+"; "+c.description+": "+c.err.Error(), "; ")
		}
	}
	replyCompact(w, status, a)
}

func replyCompact(w http.ResponseWriter, status int, answer any) {
	text, err := json.Marshal(answer)
	if err != nil {
		panic(err) // unreachable: the struct has only strings
	}
	w.Header().Set("Content-Type", "application/json")
	overload.WriteResponse(w, status, text)
}

// keeperWordOf returns the four-letter word of a request. Older Keeper versions take it from the path, newer ones from the
// parameter "command".
func keeperWordOf(r *http.Request) string {
	if name := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, keeperWords), "/"); name != "" {
		return name
	}
	return r.URL.Query().Get("command")
}

// serveKeeperWord serves a four-letter word over HTTP.
func (s *commandService) serveKeeperWord(w http.ResponseWriter, r *http.Request) {
	name := keeperWordOf(r)
	right := fourletter.RequiredRight(name)
	changes, key := right == access.RightControl || right == access.RightResetStats, ""
	if right == access.RightReadMetrics {
		key = keeperWords + "/" + name
	}
	if changes && (isCrossSite(r) || s.origins.maybeRebound(r)) {
		s.auditRefusal(r, s.auth.connectionIdentity(r))
		http.Error(w, "cross-origin requests may not change the server", http.StatusForbidden)
		return
	}
	pool := s.queryPool
	if _, lists := fourletter.TreeStatsNeeded(name); lists != 0 {
		pool = s.slowRequestPool
	}
	s.serveInPool(w, r, pool, key, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" { // ClickHouse Keeper serves these commands without credentials
			r = r.Clone(r.Context())
			r.Header.Set("Authorization", "ip")
		}
		if s.o.Info.IsWhitelisted(name) {
			r = withOtherWay(r)
		}
		q := &commandRequest{Request: r, out: w, requiredRight: right}
		status, answer := s.runFourLetterWord(q, name)
		if right.IsAudited() {
			s.auth.identifyForAudit(q)
			s.audit(q, name, status != http.StatusOK)
		}
		field := "result"
		if status != http.StatusOK {
			field = "message"
		}
		replyCompact(w, status, map[string]string{field: answer})
	})
}

// runFourLetterWord returns the response to a four-letter word, or an error message.
func (s *commandService) runFourLetterWord(q *commandRequest, name string) (status int, answer string) {
	right := q.requiredRight
	f := &fourletter.Handler{ServerInfo: s.o.Info}
	is, allowed := f.Lookup(name)
	switch {
	case !is:
		return http.StatusBadRequest, "Invalid four letter command."
	case !allowed && right == access.RightListPaths, // these four-letter words do not filter paths by ACL
		!allowed && right == access.RightReadMetrics && f.RedactsWords(),
		s.o.Info.DeniedByKeeperAllowList(name):
		return http.StatusForbidden, "Command is disabled. Check server settings."
	}
	if right == access.RightResetStats {
		q.resetWord = name
	}
	needsStats, lists := fourletter.TreeStatsNeeded(name)
	if needsStats || right.IsAudited() {
		var err error
		q.tree, err = s.tree.describe()
		if err != nil {
			return http.StatusServiceUnavailable, err.Error()
		}
	}
	if q.tree == nil && right.IsAudited() { // without the tree's statistics, the root ACL is unknown
		return http.StatusServiceUnavailable, monitor.NotServingMessage
	}
	d := q.tree // saved, because authorize may replace q.tree
	if status, why := s.authorizeWord(q); why != "" {
		return status, why
	}
	if right.IsAudited() {
		if s.o.Info.Mode() == state.RoleNone { // the word says so with status 200
			q.outcome = outcomeRefused
		}
		s.o.Log.Info().Str("code", "four_letter_word_executed").Str("word", name).Str("by", callerIP(q.Request)).Strs("users", callerNames(q.caller)).
			Msg("four-letter word executed over HTTP")
	}
	if lists != 0 {
		var err error
		if d, err = s.tree.list(lists); err != nil {
			return http.StatusServiceUnavailable, err.Error()
		}
	}
	return http.StatusOK, string(f.AnswerIgnoringWhitelist(name, nil, d))
}

// authorizeWord checks the right that a four-letter word requires. The words that list paths hide none, so they are only
// for callers who are admitted.
func (s *commandService) authorizeWord(q *commandRequest) (status int, why string) {
	if !q.requiredRight.IsPublic() {
		return s.auth.authorize(q)
	}
	if q.requiredRight != access.RightListPaths || s.o.Info.Config.KeyRequiringAuth() == "" {
		return http.StatusOK, ""
	}
	if status, why := s.auth.authenticateCaller(q); why != "" {
		return status, why
	}
	return http.StatusForbidden, s.accessRules(q.tree, "").AdmissionRefusal(q.caller)
}
