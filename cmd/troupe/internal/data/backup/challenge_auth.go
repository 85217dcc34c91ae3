package backup

import (
	"maps"
	"slices"
	"time"

	"troupe/actors/admin/httpapi/challenge"
	"troupe/actors/config"
)

// secret is a quorum secret or SASL password from the server's configuration. A backup run by the server's OS user
// authenticates by proving knowledge of it in a challenge-response exchange.
type secret struct {
	user string // the SASL user; "" for the quorum secret
	key  []byte
}

// secretsOf returns the quorum secret and the SASL passwords of a configuration, the most privileged first.
func secretsOf(cfg *config.Config) (all []secret) {
	const maxUsers = 8 // limits the SASL users to try, since each attempt is an HTTP request
	if len(cfg.QuorumSecret) > 0 {
		all = append(all, secret{key: cfg.QuorumSecret})
	}
	l := &cfg.Secure.Login
	users := slices.Sorted(maps.Keys(l.Users))
	others := slices.DeleteFunc(slices.Clone(users), func(user string) bool { return slices.Contains(l.SuperUsers, user) })
	for _, user := range slices.Concat(l.SuperUsers, others[:min(len(others), maxUsers)]) {
		if slices.Contains(users, user) {
			all = append(all, secret{user, []byte(l.Users[user])})
		}
	}
	return all
}

// nextSecret selects the next untried secret for authentication. It returns false if none is left, or if the server has
// sent no challenge.
func (s *backupSource) nextSecret() bool {
	if s.nonce == "" || s.secretsTried == len(secretsOf(s.cfg)) {
		return false
	}
	s.secretsTried++
	return true
}

// challengeResponse returns the Authorization header that answers the server's latest challenge. If the challenge may have
// expired, it returns a header without a proof, so that the server refuses the request and sends a new challenge.
func (s *backupSource) challengeResponse() string {
	const maxAge = 10 * time.Second
	if time.Since(s.nonceTime) > maxAge {
		return s.auth
	}
	with := secretsOf(s.cfg)[s.secretsTried-1]
	return challenge.NewResponse(s.nonce, int64(s.cfg.ReportedID()), with.user, with.key).String()
}
