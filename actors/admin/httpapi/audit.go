package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/fourletter"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/clientconn/audit"
	"troupe/actors/data/tree/responder"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/event"
)

const (
	// notAudited is the auditName of a command that is not audited.
	notAudited = ""
	// endSessionOperation is the only operation whose line names a session.
	endSessionOperation = "endSession"
)

// outcome is what has become of a request, for the audit log.
type outcome int

const (
	outcomeAsReplied        outcome = iota // a failure if the reply is an error, and otherwise a success
	outcomeRefused                         // a failure, whatever the reply is
	outcomeNothingToDo                     // the ensemble is in the requested state already; clients poll for that, so it gets no line
	outcomeAuditedBySession                // the command has sent a client request, which has a line of its own
	outcomePending                         // the request may still take effect, and the client repeats it
	outcomeNoQuorum                        // the request has had no effect, and the client repeats it
	outcomeUnknown                         // the reply is an error, but the request may have taken effect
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

// operator returns who has sent the request, for an event.
func (q *commandRequest) operator() event.Operator {
	by := event.Operator{Address: callerIP(q.Request), Users: callerNames(q.caller)}
	if p, isLocal := q.Context().Value(http.LocalAddrContextKey).(*local.Peer); isLocal && slices.Contains(q.caller.IDs, ownerID) {
		by.OSUser = event.OSUserName(int(p.UID))
	}
	return by
}

// audit records a request in the audit log. failed says whether its reply is an error.
func (s *backend) audit(q *commandRequest, operation string, failed bool) {
	if s.o.Audit == nil || operation == notAudited {
		return
	}
	params := q.URL.Query()
	// Only an authorized caller gets status 409, so nobody can hide a failed authentication or a denial in another line.
	mayRepeat := params.Get(adminapi.RetryParameter) == "true" && q.status == http.StatusConflict
	params.Del(adminapi.RetryParameter)
	e := audit.AdminEvent{IP: callerIP(q.Request), Users: callerNames(q.caller), Operation: operation}
	switch q.outcome {
	case outcomeNothingToDo, outcomeAuditedBySession:
		return
	case outcomeAsReplied:
		e.Failed = failed
	case outcomeRefused:
		e.Failed = true
	case outcomePending:
		e.Pending = true
		mayRepeat = true
	case outcomeNoQuorum:
		e.Failed = true
		mayRepeat = true
	case outcomeUnknown:
		e.Pending = true
	}
	if id, ok := parseSession(params.Get("session")); ok && operation == endSessionOperation {
		e.Session = id
	}
	s.auditLines.add(fmt.Sprintf("%s %q %q %d %s", e.IP, e.Users, q.caller.UnverifiedDigest, q.status, params.Encode()), e, mayRepeat)
}

// auditRefusal records a request that is refused before it reaches the dispatcher, if it is for an audited operation.
func (s *backend) auditRefusal(r *http.Request, caller access.Caller) {
	s.audit(&commandRequest{Request: r, caller: caller}, s.auditNameOf(r), true)
}

// auditNameOf returns the audited operation that a request asks for, by any route, or notAudited.
func (s *backend) auditNameOf(r *http.Request) string {
	if word := keeperWordOf(r); pathIsUnder(r.URL.Path, keeperWords) && fourletter.RequiredRight(word).IsAudited() {
		return word
	}
	name := strings.TrimPrefix(r.URL.Path, s.o.Info.Config.Admin.CommandURL+"/")
	if pathIsUnder(r.URL.Path, membersPath) {
		_, name, _ = strings.Cut(r.URL.Path, relayedCommandsPath+"/")
	}
	if c := findCommand(name); c != nil && r.Method == http.MethodPost {
		return c.auditName
	}
	return notAudited
}

// identifyForAudit names the caller of a request that was refused before authentication, as by an unavailable
// server. It does not ask for the root ACL, since the tree may be stuck.
func (s *authService) identifyForAudit(q *commandRequest) {
	if s.o.Audit != nil && q.requiredRight.IsAudited() && q.caller.IDs == nil {
		q.tree = unavailableTree()
		s.identify(q) // a wrong credential adds no verified name, and the reply is an error anyway
	}
}
