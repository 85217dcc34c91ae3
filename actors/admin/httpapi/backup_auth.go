package httpapi

import (
	"net/http"
	"slices"

	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/challenge"
	"troupe/wire"
)

// memberName is the name of a caller who knows the quorum secret. Such a caller could also join as a learner and get all data.
const memberName = "member"

// byResponse authenticates a backup that runs on another machine. A response can be replayed for a moment, so it is accepted
// only by commands that read.
func (s *authService) byResponse(q *query, credential string) (status int, why string) {
	r, ok := challenge.Parse(credential)
	if !ok || q.right != access.RightReadAll {
		return s.unauthenticated()
	}
	c := s.o.Info.Config
	keys, ids := c.WithCurrentCredentials().QuorumSecrets(), []wire.ID{{Scheme: "super", ID: memberName}}
	if r.User != "" {
		keys, ids = nil, s.saslIDs(r.User)
		for _, password := range c.WithCurrentCredentials().Secure.Login.Passwords(r.User) {
			keys = append(keys, []byte(password))
		}
	}
	right := slices.ContainsFunc(keys, func(key []byte) bool { return r.Verify(int64(c.ReportedID()), key) })
	if status, why := s.throttle(q, r.User, credential, right); why != "" {
		return status, why
	}
	if !right {
		return s.unauthenticated()
	}
	q.caller.IDs, q.caller.Authenticated = append(q.caller.IDs, ids...), true
	return http.StatusOK, ""
}
