package httpapi

import (
	"encoding/json"
	"net/http"
	"net/netip"
	"strconv"
	"time"

	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/console"
	"troupe/actors/config"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/cluster/membership"
	"troupe/wire"
)

// editTimeout is the timeout of a znode change made in the web console. editSessionTimeout is the timeout of the short-lived
// ZooKeeper session that makes the change.
const editTimeout, editSessionTimeout = 10 * time.Second, 10 * time.Second

// Routes of the console's backend.
const (
	loginPath       = console.Path + "/login"
	logoutPath      = console.Path + "/logout"
	nodePath        = console.Path + "/znode"
	childrenPath    = console.Path + "/children"
	searchPath      = console.Path + "/search"
	aclPreviewPath  = console.Path + "/acl_preview"
	sizesPath       = console.Path + "/subtrees"
	historyPath     = console.Path + "/course"
	exportPath      = console.Path + "/export_subtree"
	overviewPath    = console.Path + "/overview"
	ownOverviewPath = console.Path + "/own_overview"
)

// consoleService is the console's backend: logins, browsing, searches, edits, subtree sizes and the data of the charts.
type consoleService struct {
	*backend
	origins  *originPolicy
	auth     *authService
	editPool *overload.WorkerPool
	sizes    *sizeScanner
	history  *metricsHistory
	traffic  trafficRecord
	outcomes editOutcomes

	slowRequestPool *overload.WorkerPool // see commandService.gathering
	overviews       map[string]*gatherer // by the keys of chartSpans
	recentCharts    *gatherer            // of the shortest span, without the rest of the overview

	anonymousSearches, authenticatedSearches chan struct{} // semaphores

	subtreeRuns *subtreeRuns
	relay       *relayService
}

func newConsoleService(b *backend, origins *originPolicy, auth *authService, relay *relayService, gathering *overload.WorkerPool) *consoleService {
	auth.logins.self = b.o.Info.Config.MyID
	s := &consoleService{backend: b, origins: origins, auth: auth, editPool: overload.NewWorkerPool(poolSize),
		sizes: newSizeScanner(b.o.MeasureSizes), history: newMetricsHistory(), slowRequestPool: gathering, overviews: make(map[string]*gatherer),
		anonymousSearches: make(chan struct{}, maxSearches), authenticatedSearches: make(chan struct{}, maxSearches),
		subtreeRuns: newSubtreeRuns(), relay: relay}
	s.recentCharts = &gatherer{backend: b, send: relay.send, url: ownOverviewPath + "?only=chart&minutes=" + recentMinutes}
	for minutes := range chartSpans {
		s.overviews[minutes] = &gatherer{backend: b, send: relay.send, url: ownOverviewPath + "?minutes=" + minutes}
	}
	return s
}

// routes returns the handlers for a caller, by method and path.
func (s *consoleService) routes(c access.Caller) map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{
		"GET " + loginPath: s.serveCurrentUser, "POST " + loginPath: s.logIn, "POST " + logoutPath: s.logOut,
		"GET " + nodePath:        func(w http.ResponseWriter, r *http.Request) { s.showNode(w, r, c) },
		"POST " + nodePath:       func(w http.ResponseWriter, r *http.Request) { s.handleEdit(w, r, c) },
		"POST " + childrenPath:   func(w http.ResponseWriter, r *http.Request) { s.serveChildren(w, r, c) },
		"POST " + searchPath:     func(w http.ResponseWriter, r *http.Request) { s.serveSearch(w, r, c) },
		"POST " + aclPreviewPath: func(w http.ResponseWriter, r *http.Request) { s.previewACL(w, r, c) },
		"GET " + sizesPath:       func(w http.ResponseWriter, r *http.Request) { s.showSubtrees(w, r, c) },
		"GET " + historyPath:     s.serveHistory,
		"GET " + exportPath:      func(w http.ResponseWriter, r *http.Request) { s.exportAsLoggedInUser(w, r, c) },
		"GET " + overviewPath:    s.serveOverview,
		"GET " + ownOverviewPath: s.serveOwnOverview,

		"POST " + subtreeEditPath: func(w http.ResponseWriter, r *http.Request) { s.serveSubtreeEdit(w, r, c) },
		"POST " + subtreeStopPath: s.stopSubtreeEdit,
		"GET " + expiriesPath:     s.relay.serveExpiries,
	}
}

// serveConsoleAPI serves the console's backend routes. It returns false for any other request.
func (s *consoleService) serveConsoleAPI(w http.ResponseWriter, r *http.Request) bool {
	route := r.Method + " " + r.URL.Path
	if s.routes(access.Caller{})[route] == nil {
		return false
	}
	c, ok := s.admittedCaller(w, r)
	if !ok {
		return true
	}
	asked := s.routes(c)[route]
	if r.Method == http.MethodPost && r.Header.Get("Content-Type") != "application/json" {
		writeConsoleError(w, http.StatusUnsupportedMediaType, "request", "want application/json") // against CSRF: an HTML form cannot send this content type
		return true
	}
	needsLogin := r.URL.Path == nodePath || r.URL.Path == exportPath || r.URL.Path == aclPreviewPath ||
		r.URL.Path == subtreeEditPath || r.URL.Path == subtreeStopPath
	authorizesItself := r.URL.Path == sizesPath || r.URL.Path == childrenPath || r.URL.Path == searchPath
	if why := s.disabledBy(access.RightReadZnode); why != "" && (needsLogin || authorizesItself) {
		writeConsoleError(w, http.StatusServiceUnavailable, "off", why)
		return true
	}
	most := int64(maxRequestBodyBytes)
	if needsLogin {
		if !c.Authenticated {
			writeConsoleError(w, http.StatusUnauthorized, "login", "log in first")
			return true
		}
		most += 2 * int64(s.o.Info.Config.JuteMaxBuffer) // allow for znode data encoded in base64
		if r.ContentLength > most {
			s.refuseSize(w)
			return true
		}
	}
	if route == "GET "+loginPath {
		s.httpServer.RunEvictable(r, func() { asked(w, r) }) // it must not queue behind requests that wait for the tree
		return true
	}
	switch r.URL.Path {
	case searchPath, subtreeEditPath:
		asked(w, r) // it streams, and has its own limits
	case childrenPath:
		s.httpServer.ServeInPool(w, r, maxBrowseRequestBytes, s.editPool, "", asked)
	case overviewPath, exportPath, expiriesPath:
		s.httpServer.ServeInPool(w, r, most, s.slowRequestPool, "", asked)
	default:
		s.httpServer.ServeInPool(w, r, most, s.editPool, "", asked)
	}
	return true
}

// writeConsoleError responds with an error: a code that the console translates, and a message.
func writeConsoleError(w http.ResponseWriter, status int, reason, why string) {
	var o orderedObject
	o.put("error", why)
	o.put("reason", reason)
	replyJSON(w, status, o)
}

// refuseSize rejects a change that exceeds jute.maxbuffer.
func (s *consoleService) refuseSize(w http.ResponseWriter) {
	writeConsoleError(w, http.StatusRequestEntityTooLarge, "size",
		"the data is too large: jute.maxbuffer allows requests of "+strconv.Itoa(s.o.Info.Config.JuteMaxBuffer)+" bytes")
}

// firstUserCommand returns the shell command that makes a digest user known to a server, without a zoo.cfg or a restart.
// It returns "" if the configuration has users, or if clients need TLS.
func firstUserCommand(c *config.Config) string {
	hasUsers := c.SuperDigest != "" || len(c.Secure.Login.Users) > 0 || c.Secure.Login.Kerberos != nil
	if hasUsers || c.Secure.Only {
		return ""
	}
	host := c.ClientAddress
	if membership.IsWildcard(host) {
		host = "localhost"
	}
	return "troupe cli --server '" + hostPort(host, c.ClientPort) + "' --auth digest:admin create /console-admin '' world:anyone:r,auth::cdrwa"
}

// logIn logs a user in to the web console: a SASL user with a password, or a digest user who appears in the
// configuration or in an ACL.
func (s *consoleService) logIn(w http.ResponseWriter, r *http.Request) {
	var ask struct {
		User, Password, Path string
		Ticket               bool // use Kerberos; the browser adds the header after a challenge
	}
	if err := json.NewDecoder(r.Body).Decode(&ask); err != nil {
		writeConsoleError(w, http.StatusBadRequest, "request", err.Error())
		return
	}
	if ask.Ticket {
		s.logInByTicket(w, r)
		return
	}
	from := s.auth.logins.source(r, ask.User)
	if wait := s.auth.logins.attempt(from); wait > 0 {
		seconds := int(wait.Seconds()) + 1
		w.Header().Set("Retry-After", strconv.Itoa(seconds))
		writeConsoleError(w, http.StatusTooManyRequests, "wait", "too many failed authentications from this address: try again in "+strconv.Itoa(seconds)+" s")
		return
	}
	ids, known := s.auth.saslUser(ask.User, ask.Password)
	var err error
	if digest, ok := s.auth.authenticate("digest", ask.User+":"+ask.Password); ok && !known {
		ids = digest
		known, err = s.o.IsKnownUser(ask.Path, ids, treeTimeout)
	}
	switch {
	case err != nil:
		s.auth.logins.succeeded(from) // a server error does not count as a failed login
		writeConsoleError(w, http.StatusServiceUnavailable, "away", err.Error())
		return
	case !known:
		s.o.Info.Metrics.AuthFailed.Add(1)
		s.o.Log.Warn().Str("code", "console_login_failed").Str("client", remoteAddress(r).Addr().String()).Msg("web console login failed")
		writeConsoleError(w, http.StatusUnauthorized, "unknown", "the user or the password is wrong; a digest user must appear in an ACL")
		return
	}
	s.auth.logins.succeeded(from)
	if !s.admitLogin(w, r, ids) {
		return
	}
	s.startLogin(w, r, ask.User, ids)
	s.auth.logins.setTrustedCookie(w, r, ask.User)
	replyJSON(w, http.StatusOK, orderedObject{{"user", ask.User}})
}

// startLogin replaces the browser's login with a new one.
func (s *consoleService) startLogin(w http.ResponseWriter, r *http.Request, user string, ids []wire.ID) {
	s.auth.logins.logOut(r)
	http.SetCookie(w,
		&http.Cookie{Name: s.auth.logins.cookieName(r, loginCookie), Value: s.auth.logins.create(user, ids), Path: "/", HttpOnly: true,
			Secure: r.TLS != nil, SameSite: http.SameSiteStrictMode})
}

func (s *consoleService) logOut(w http.ResponseWriter, r *http.Request) {
	s.auth.logins.logOut(r)
	http.SetCookie(w, &http.Cookie{Name: s.auth.logins.cookieName(r, loginCookie), Path: "/", MaxAge: -1, HttpOnly: true,
		Secure: r.TLS != nil, SameSite: http.SameSiteStrictMode})
	replyJSON(w, http.StatusOK, orderedObject{{"user", nil}})
}

// showNode responds with a znode as the admin command "znode" does, and adds the user's permissions on that znode, and
// the ACL that a new child would get.
func (s *consoleService) showNode(w http.ResponseWriter, r *http.Request, c access.Caller) {
	reply, found, err := s.describeZnode(&commandRequest{Request: r, caller: c})
	if err != nil {
		replyJSON(w, errorStatus(err), orderedObject{{"error", err.Error()}})
		return
	}
	o := replyFields(reply)
	if found.Permissions != 0 && s.missingSchemes(c) == nil {
		o.put("may", permissionNames(found.Permissions))
	}
	if acl := inheritedACL(found, c.IDs); len(acl) > 0 && found.Permissions&wire.PermCreate != 0 {
		o.put("child_acl", showACL(acl, wire.PermAdmin))
	}
	replyJSON(w, http.StatusOK, o)
}

// exportAsLoggedInUser exports a subtree with the permissions of the user who has logged in.
func (s *consoleService) exportAsLoggedInUser(w http.ResponseWriter, r *http.Request, c access.Caller) {
	q, o := &commandRequest{Request: r, out: w, status: http.StatusOK, caller: c}, orderedObject{}
	s.export(q, &o)
	if !q.responseWritten {
		replyJSON(w, q.status, o)
	}
}

// permissionNames returns the names of the permissions in a mask, except read, for the web console.
func permissionNames(may wire.Perm) (names []string) {
	for _, one := range []struct {
		perm wire.Perm
		name string
	}{{wire.PermWrite, "write"}, {wire.PermCreate, "create"}, {wire.PermDelete, "delete"}, {wire.PermAdmin, "admin"}} {
		if may&one.perm != 0 {
			names = append(names, one.name)
		}
	}
	return names
}

// remoteAddress returns the remote address of a request.
func remoteAddress(r *http.Request) netip.AddrPort {
	a, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}
