package httpapi

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/wire"
)

const (
	// A console login expires after loginIdleTimeout without use, and at the latest after maxLoginAge.
	loginIdleTimeout, maxLoginAge = 15 * time.Minute, 8 * time.Hour
	// maxLogins limits the number of console logins. Beyond it, the least recently used one is evicted.
	maxLogins = 1000
)

const (
	// loginHeader has the id of the login that a page shows, and idleHeader the time since its user's last input. A page's
	// polling thus does not keep a login alive.
	loginHeader, idleHeader = "Troupe-Login", "Troupe-Idle-Ms"
	// loginCookie begins the name of the cookie with the token of a login.
	loginCookie = "troupe-login"
	// trustedCookie begins the name of the cookie that marks a client that has logged in successfully before. Such a client is not
	// throttled when others at the same IP address fail to log in.
	trustedCookie = "troupe-trusted"
	// trustedFor is the lifetime of trustedCookie. A restart of the server invalidates the cookie earlier.
	trustedFor = 90 * 24 * time.Hour
)

// loginSessions holds the console's login sessions and the backoff after failed logins, in memory only.
type loginSessions struct {
	now  func() time.Time
	self wire.ServerID
	key  []byte // signs the cookies of trusted clients
	// credentials returns the current configuration. A login ends when a reload changes the credentials, since the
	// login's password may have been revoked.
	credentials func() *config.Config

	mu      sync.Mutex
	byToken map[string]*consoleLogin // console logins by cookie token
	backoff loginBackoff
}

type consoleLogin struct {
	id                    string // unlike the token, it grants nothing, so a script may know it
	user                  string
	ids                   []wire.ID
	createdAt, lastUsedAt time.Time
	credentials           *config.Config // the configuration against which the password was checked
}

func newLogins() *loginSessions {
	return &loginSessions{now: time.Now, credentials: func() *config.Config { return nil }, key: []byte(rand.Text()),
		byToken: make(map[string]*consoleLogin), backoff: loginBackoff{failuresBySource: make(map[loginSource]*loginFailures)}}
}

func (l *consoleLogin) expiresAt() time.Time {
	return earlierTime(l.lastUsedAt.Add(loginIdleTimeout), l.createdAt.Add(maxLoginAge))
}

func (l *consoleLogin) expired(now time.Time) bool { return now.After(l.expiresAt()) }

// cookieName returns a name that no other server uses. A browser shares cookies among all ports of a host, such as those of
// two SSH tunnels, and a proxy may serve several members at one port.
func (l *loginSessions) cookieName(r *http.Request, prefix string) string {
	hash := sha256.Sum256(fmt.Append(nil, l.self, " ", r.Host))
	return prefix + "-" + hex.EncodeToString(hash[:4])
}

// create stores a login, and returns its token.
func (l *loginSessions) create(user string, ids []wire.ID) (token string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	oldest := ""
	for t, one := range l.byToken {
		switch {
		case one.expired(now):
			delete(l.byToken, t)
		case oldest == "" || one.lastUsedAt.Before(l.byToken[oldest].lastUsedAt):
			oldest = t
		}
	}
	if len(l.byToken) >= maxLogins {
		delete(l.byToken, oldest)
	}
	token = rand.Text()
	l.byToken[token] = &consoleLogin{id: rand.Text(), user: user, ids: ids, createdAt: now, lastUsedAt: now, credentials: l.credentials()}
	return token
}

// lookup returns a copy of the login session that the request's cookie identifies, or nil if there is none or it has expired.
func (l *loginSessions) lookup(r *http.Request) *consoleLogin {
	c, err := r.Cookie(l.cookieName(r, loginCookie))
	if err != nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	one, now := l.byToken[c.Value], l.now()
	if one == nil || one.expired(now) || one.credentials != l.credentials() {
		delete(l.byToken, c.Value)
		return nil
	}
	idleMillis, _ := strconv.ParseUint(r.Header.Get(idleHeader), 10, 32) // 0 without the header, and the maximum if it is out of range
	one.lastUsedAt = laterTime(one.lastUsedAt, now.Add(-time.Duration(idleMillis)*time.Millisecond))
	return new(*one)
}

// logOut logs out the login session that the request's cookie identifies.
func (l *loginSessions) logOut(r *http.Request) {
	if c, err := r.Cookie(l.cookieName(r, loginCookie)); err == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.byToken, c.Value)
	}
}

// source returns the key under which failed logins of this request's client are counted: its network and, if it has a
// valid trustedCookie, its user name.
func (l *loginSessions) source(r *http.Request, user string) loginSource {
	from := loginSource{network: clientNetwork(remoteAddress(r).Addr())}
	if c, err := r.Cookie(l.cookieName(r, trustedCookie)); err == nil && hmac.Equal([]byte(c.Value), []byte(l.sign(user))) {
		from.knownUser = user
	}
	return from
}

// attempt registers a login attempt and returns 0 or, if the client is throttled, returns how long it must wait. The
// attempt counts as failed until the caller calls succeeded.
func (l *loginSessions) attempt(from loginSource) (wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backoff.attempt(from, l.now())
}

// succeeded records that an attempt had the correct password.
func (l *loginSessions) succeeded(from loginSource) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backoff.succeeded(from, l.now())
}

// recordFailure records a failed login with the credential that id identifies. It returns false if the client is throttled
// already or has sent the same credential before.
func (l *loginSessions) recordFailure(from loginSource, id string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backoff.recordFailure(from, id, l.now())
}

// remainingDelay returns how long a client is still throttled after failed logins.
func (l *loginSessions) remainingDelay(from loginSource) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.backoff.remainingDelay(from, l.now())
}

func (l *loginSessions) sign(user string) string {
	h := hmac.New(sha256.New, l.key)
	h.Write([]byte(user))
	return hex.EncodeToString(h.Sum(nil))
}

// setTrustedCookie sets trustedCookie for a client that has authenticated as a user.
func (l *loginSessions) setTrustedCookie(w http.ResponseWriter, r *http.Request, user string) {
	if l.source(r, user).knownUser == "" {
		http.SetCookie(w,
			&http.Cookie{Name: l.cookieName(r, trustedCookie), Value: l.sign(user), Path: "/", MaxAge: int(trustedFor.Seconds()), HttpOnly: true, Secure: r.TLS != nil,
				SameSite: http.SameSiteStrictMode})
	}
}
