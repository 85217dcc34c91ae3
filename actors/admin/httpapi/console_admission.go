package httpapi

import (
	"cmp"
	"net/http"
	"slices"

	"troupe/actors/admin/access"
	"troupe/actors/admin/monitor"
	"troupe/wire"
)

// publicConsolePaths are the routes that do not depend on who asks, or that decide on admission themselves.
var publicConsolePaths = []string{loginPath, logoutPath, historyPath, overviewPath, ownOverviewPath, expiriesPath}

// admittedCaller returns the caller of a console route. A caller whom the server does not admit counts as unauthenticated,
// so that the page offers a login to a browser whose certificate is not enough. If ok is false, it has responded.
func (s *consoleService) admittedCaller(w http.ResponseWriter, r *http.Request) (c access.Caller, ok bool) {
	c = s.auth.connectionIdentity(r)
	if !c.Authenticated || slices.Contains(publicConsolePaths, r.URL.Path) {
		return c, true
	}
	why, err := s.admissionRefusal(c)
	if err != nil {
		writeConsoleError(w, http.StatusServiceUnavailable, "away", err.Error())
		return c, false
	}
	c.Authenticated = why == ""
	return c, true
}

// admitLogin reports whether the server admits the user of a correct password or ticket. If not, it has responded.
func (s *consoleService) admitLogin(w http.ResponseWriter, r *http.Request, ids []wire.ID) bool {
	withoutLogin := r.Clone(r.Context()) // the new login replaces the present one
	withoutLogin.Header.Del("Cookie")
	c := s.auth.connectionIdentity(withoutLogin)
	c.IDs = append(c.IDs, ids...)
	c.Authenticated = true
	why, err := s.admissionRefusal(c)
	switch {
	case err != nil:
		writeConsoleError(w, http.StatusServiceUnavailable, "away", err.Error())
	case why != "" && s.o.Info.Config.Grants != nil:
		writeConsoleError(w, http.StatusForbidden, "grants", why)
	case why != "":
		writeConsoleError(w, http.StatusForbidden, "admission", why)
	}
	return err == nil && why == ""
}

// admissionRefusal is access.Rules.AdmissionRefusal. It asks the tree for the root ACL only if that can matter.
func (s *consoleService) admissionRefusal(c access.Caller) (why string, err error) {
	if s.accessRules(unavailableTree(), "").AdmissionRefusal(c) == "" {
		return "", nil
	}
	d, err := s.tree.describe()
	if d == nil {
		return "", cmp.Or(err, refusal(http.StatusServiceUnavailable, monitor.NotServingMessage))
	}
	return s.accessRules(d, "").AdmissionRefusal(c), nil
}
