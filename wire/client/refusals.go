package client

import "time"

// refusals are a Session's failed authentications since its last connection.
type refusals struct {
	since   time.Time // zero if there are none
	servers map[string]bool
}

func (r *refusals) add(server string) {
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
