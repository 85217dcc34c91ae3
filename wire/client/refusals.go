package client

import (
	"errors"
	"time"
)

// refusals are a Session's failed authentications since its last connection.
type refusals struct {
	inDoubt bool      // see LoginInDoubt
	since   time.Time // zero if no server has refused
	servers map[string]bool
}

// note takes the outcome of an attempt on a server.
func (r *refusals) note(server string, err error) {
	r.inDoubt = r.inDoubt || LoginInDoubt(err)
	if !errors.Is(err, ErrLogin) {
		return
	}
	if r.since.IsZero() {
		r.since = time.Now()
		r.servers = map[string]bool{}
	}
	r.servers[server] = true
}

// areFinal reports whether they have outlasted the session, and are not those of a minority with outdated credentials.
func (r *refusals) areFinal(sessionTimeout time.Duration, servers int) bool {
	return time.Since(r.since) >= sessionTimeout && 2*len(r.servers) > servers
}
