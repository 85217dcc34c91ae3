package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/console"
)

// admittedCallerKey is the context key of a caller whom admitOtherMachines has authenticated. A Kerberos ticket is accepted
// only once, so the route must not check it again.
type admittedCallerKey struct{}

// admitOtherMachines is the admin port's route under admin.probesOnly. Routes that need a right refuse all but super users by
// themselves, so it only has to close the public ones.
func (s *Server) admitOtherMachines(w http.ResponseWriter, r *http.Request) {
	if remoteAddress(r).Addr().IsLoopback() || s.isOpenToOtherMachines(r) {
		s.route(w, r)
		return
	}
	q := &commandRequest{Request: r, out: w, requiredRight: access.RightReadMetrics, tree: unavailableTree()}
	status, why := s.auth.identify(q)
	if why == "" {
		status, why = http.StatusForbidden, s.accessRules(q.tree, "").AdmissionRefusal(q.caller)
	}
	if why == "" {
		s.route(w, r.WithContext(context.WithValue(r.Context(), admittedCallerKey{}, q.caller)))
		return
	}
	if status == http.StatusForbidden && !hasCredential(r) {
		status = http.StatusUnauthorized
	}
	if status == http.StatusUnauthorized && !pathIsUnder(r.URL.Path, console.Path) {
		s.auth.sendNegotiateChallenge(w)
	}
	s.auditRefusal(r, q.caller)
	writeConsoleError(w, status, "login", why)
}

// isOpenToOtherMachines holds for the probes, for what a browser needs to log in, and for the routes that authorize their callers.
func (s *Server) isOpenToOtherMachines(r *http.Request) bool {
	path, commands := r.URL.Path, s.o.Info.Config.Admin.CommandURL
	if name, isBelow := strings.CutPrefix(path, commands+"/"); isBelow {
		if c := findCommand(name); c != nil {
			return !c.requiredRight.IsPublic() && c.requiredRight != access.RightResetStats
		}
		if commands != "" {
			return false
		}
	}
	if pathIsUnder(path, console.Path) {
		return path == loginPath || path == logoutPath || s.consoleAPI.routes(access.Caller{})[r.Method+" "+path] == nil
	}
	return slices.Contains([]string{"/livez", "/readyz", keeperReady}, s.canonicalPath(path)) || path == "/" && commands != ""
}
