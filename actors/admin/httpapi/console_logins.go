package httpapi

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/wire"
)

const (
	// A console login expires after idleLogin without use, and at the latest after maxLoginAge.
	idleLogin, maxLoginAge = 15 * time.Minute, 8 * time.Hour
	// maxLogins limits the number of console logins. Beyond it, the least recently used one is evicted.
	maxLogins = 1000
)

const (
	// loginCookie is the name of the cookie with the token of a login.
	loginCookie = "troupe-login"
	// trustedCookie names the cookie that marks a client that has logged in successfully before. Such a client is not
	// throttled when others at the same IP address fail to log in.
	trustedCookie = "troupe-trusted"
	// trustedFor is the lifetime of trustedCookie. A restart of the server invalidates the cookie earlier.
	trustedFor = 90 * 24 * time.Hour
)

// logins holds the console's login sessions and the backoff after failed logins, in memory only.
type logins struct {
	now func() time.Time
	key []byte // signs the cookies of trusted clients
	// credentials returns the current configuration. A login ends when a reload changes the credentials, since the
	// login's password may have been revoked.
	credentials func() *config.Config

	mu      sync.Mutex
	all     map[string]*consoleLogin // console logins by cookie token
	backoff backoff
}

type consoleLogin struct {
	user        string
	ids         []wire.ID
	began, used time.Time
	credentials *config.Config // the configuration against which the password was checked
}

func newLogins() *logins {
	return &logins{now: time.Now, credentials: func() *config.Config { return nil }, key: []byte(rand.Text()), all: make(map[string]*consoleLogin), backoff: backoff{failing: make(map[source]*failures)}}
}

func (l *consoleLogin) over(now time.Time) bool {
	return now.Sub(l.used) > idleLogin || now.Sub(l.began) > maxLoginAge
}

// begin stores a login, and returns its token.
func (l *logins) begin(user string, ids []wire.ID) (token string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	oldest := ""
	for t, one := range l.all {
		switch {
		case one.over(now):
			delete(l.all, t)
		case oldest == "" || one.used.Before(l.all[oldest].used):
			oldest = t
		}
	}
	if len(l.all) >= maxLogins {
		delete(l.all, oldest)
	}
	token = rand.Text()
	l.all[token] = &consoleLogin{user, ids, now, now, l.credentials()}
	return token
}

// lookup returns the login session that the request's cookie identifies, or nil if there is none or it has expired.
func (l *logins) lookup(r *http.Request) *consoleLogin {
	c, err := r.Cookie(loginCookie)
	if err != nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	one, now := l.all[c.Value], l.now()
	if one == nil || one.over(now) || one.credentials != l.credentials() {
		delete(l.all, c.Value)
		return nil
	}
	one.used = now
	return one
}

// end logs out the login session that the request's cookie identifies.
func (l *logins) end(r *http.Request) {
	if c, err := r.Cookie(loginCookie); err == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.all, c.Value)
	}
}

// source returns the key under which failed logins of this request's client are counted: its network and, if it has a
// valid trustedCookie, its user name.
func (l *logins) source(r *http.Request, user string) source {
	from := source{network: clientNetwork(origin(r).Addr())}
	if c, err := r.Cookie(trustedCookie); err == nil && hmac.Equal([]byte(c.Value), []byte(l.sign(user))) {
		from.trusted = user
	}
	return from
}

// attempt registers a login attempt and returns 0 or, if the client is throttled, returns how long it must wait. The
// attempt counts as failed until the caller calls succeeded.
func (l *logins) attempt(from source) (wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backoff.attempt(from, l.now())
}

// succeeded records that an attempt had the correct password.
func (l *logins) succeeded(from source) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backoff.succeeded(from, l.now())
}

// recordFailure records a failed login with the credential that id identifies. It returns false if the client is throttled
// already or has sent the same credential before.
func (l *logins) recordFailure(from source, id string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backoff.recordFailure(from, id, l.now())
}

// wait returns how long a client is still throttled after failed logins.
func (l *logins) wait(from source) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backoff.wait(from, l.now())
}

func (l *logins) sign(user string) string {
	h := hmac.New(sha256.New, l.key)
	h.Write([]byte(user))
	return hex.EncodeToString(h.Sum(nil))
}

// trust sets trustedCookie for a client that has authenticated as a user.
func (l *logins) trust(w http.ResponseWriter, r *http.Request, user string) {
	if l.source(r, user).trusted == "" {
		http.SetCookie(w, &http.Cookie{Name: trustedCookie, Value: l.sign(user), Path: "/", MaxAge: int(trustedFor.Seconds()), HttpOnly: true, Secure: r.TLS != nil,
			SameSite: http.SameSiteStrictMode})
	}
}
