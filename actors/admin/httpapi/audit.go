package httpapi

import (
	"net/http"
	"slices"

	"troupe/actors/admin/access"
	"troupe/actors/clientconn/audit"
	"troupe/actors/data/tree/responder"
	"troupe/actors/security/authn"
)

// callerNames returns a caller's user names for logs. A digest name whose password could not be verified gets
// responder.UnverifiedUserSuffix.
func callerNames(c access.Caller) (names []string) {
	for _, id := range c.IDs {
		name := authn.UserName(id)
		switch {
		case id.Scheme == "ip", id.Scheme == "super" && name == "": // skip identities without a user name
			continue
		case id.Scheme == "digest" && id.ID == c.UnverifiedDigest:
			name += responder.UnverifiedUserSuffix
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// audit records an admin operation, successful or not, in the audit log.
func (s *backend) audit(r *http.Request, c access.Caller, operation string, failed bool) {
	if s.o.Audit == nil {
		return
	}
	d := audit.AdminEvent{IP: caller(r), Users: callerNames(c), Operation: operation, Failed: failed}
	if id, ok := parseSession(r.URL.Query().Get("session")); ok && operation == endSessionOperation {
		d.Session = id
	}
	s.o.Audit(d)
}
