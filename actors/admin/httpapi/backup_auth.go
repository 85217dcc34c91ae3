package httpapi

import (
	"net/http"
	"slices"

	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/challenge"
	"troupe/wire"
)

// memberName is the user name for a caller who proves knowledge of the quorum secret. Such a caller is a super user,
// since the secret would also let it join as a learner and get all data.
const memberName = "member"

// byResponse authenticates a remote "troupe backup" by challenge and response (package challenge). A response can be
// replayed for a short time, so only commands that export data accept it.
func (s *authService) byResponse(q *commandRequest, credential string) (status int, why string) {
	r, ok := challenge.Parse(credential)
	if !ok || q.requiredRight != access.RightReadAll {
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
	if status, why := s.throttleLogin(q, r.User, credential, right); why != "" {
		return status, why
	}
	if !right {
		return s.unauthenticated()
	}
	q.caller.IDs, q.caller.Authenticated = append(q.caller.IDs, ids...), true
	return http.StatusOK, ""
}
