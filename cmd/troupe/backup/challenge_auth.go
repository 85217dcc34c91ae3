package backup

import (
	"maps"
	"slices"
	"time"

	"troupe/actors/admin/httpapi/challenge"
	"troupe/actors/config"
)

// secret is something that the server's own user can read, and prove to know.
type secret struct {
	user string // the SASL user; "" for the quorum secret
	key  []byte
}

// secretsOf returns the secrets of a configuration, those with the most rights first.
func secretsOf(cfg *config.Config) (all []secret) {
	const maxUsers = 8 // each costs a request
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

// nextSecret turns to the next secret of the configuration. It returns false if there is none, or the server sends no challenge.
func (s *source) nextSecret() bool {
	if s.nonce == "" || s.secretsTried == len(secretsOf(s.cfg)) {
		return false
	}
	s.secretsTried++
	return true
}

// response returns the Authorization header that answers the server's latest challenge. If that may have expired, the header
// claims nothing, and the refusal brings a new challenge.
func (s *source) response() string {
	const maxAge = 10 * time.Second
	if time.Since(s.nonceTime) > maxAge {
		return s.auth
	}
	with := secretsOf(s.cfg)[s.secretsTried-1]
	return challenge.Respond(s.nonce, int64(s.cfg.ReportedID()), with.user, with.key).String()
}
