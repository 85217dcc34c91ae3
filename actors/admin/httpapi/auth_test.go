package httpapi

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// After wrong passwords for a privileged user, only further attempts for that user from the same address are delayed.
func TestAuthorize_ThrottlesPasswordGuessingPerAddress(t *testing.T) {
	const super = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" // the super digest of super:test
	s := New(Options{Info: monitor.New(&config.Config{SuperDigest: super}, metrics.NewRegistry())})
	now := time.Now()
	s.auth.logins.now = func() time.Time { return now }
	admin := wire.ACL{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "admin:dyrfiKtEtZhPHBnJFVI8Pn8FyRA="}}
	for _, c := range []struct {
		after        time.Duration
		from, header string
		want         int
	}{
		{0, "10.0.0.1:1", "digest guest:pw", 403},
		{0, "10.0.0.1:1", "digest super:test", 200},
		{0, "10.0.0.1:1", "digest super:mistyped", 403},
		{0, "10.0.0.1:1", "digest super:test", 200},
		{0, "10.0.0.1:1", "digest super:mistyped2", 403},
		{0, "10.0.0.1:1", "digest super:mistyped3", 403},
		{0, "10.0.0.1:1", "digest super:test", 200},
		{0, "10.0.0.1:1", "digest super:guess", 403},
		{0, "10.0.0.1:2", "digest super:guess2", 429},
		{0, "10.0.0.1:2", "digest super:test", 429},
		{0, "10.0.0.1:2", "digest guest:pw", 403},
		{0, "10.0.0.2:1", "digest super:test", 200},
		{time.Second, "10.0.0.1:2", "digest super:guess3", 403},
		{0, "10.0.0.1:2", "digest admin:guess", 403},
		{time.Second, "10.0.0.1:2", "digest super:test", 429},
		{time.Second, "10.0.0.1:2", "digest super:test", 200},
	} {
		now = now.Add(c.after)
		r := httptest.NewRequest("GET", "/commands/snapshot", nil)
		r.RemoteAddr = c.from
		r.Header.Set("Authorization", c.header)
		w := httptest.NewRecorder()
		q := &commandRequest{Request: r, out: w, tree: &responder.TreeStats{RootACL: []wire.ACL{admin}}}
		if got, why := s.auth.authorize(q); got != c.want || got == 429 && w.Header().Get("Retry-After") == "" {
			t.Errorf("%s from %s: %d %s, want %d", c.header, c.from, got, why, c.want)
		}
	}
	q := &commandRequest{Request: httptest.NewRequest("GET", "/commands/znode", nil), out: httptest.NewRecorder(),
		tree: &responder.TreeStats{RootACL: wire.OpenACL}}
	// the fifth wrong password is throttled, even though the root ACL is open: a guess could unlock other znodes
	for i, want := range []int{200, 200, 200, 200, 429} {
		q.Header.Set("Authorization", fmt.Sprint("digest super:guess", i))
		if got, why := s.auth.authorize(q); got != want {
			t.Errorf("status = %d (%s), want %d", got, why, want)
		}
	}
}

// A client that has authenticated before is not delayed by guesses from its address. A repeated outdated password
// counts as one guess.
func TestAuthorize_TrustedClientIsExemptFromBackoff(t *testing.T) {
	const super = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" // the super digest of super:test
	s := New(Options{Info: monitor.New(&config.Config{SuperDigest: super}, metrics.NewRegistry())})
	now := time.Now()
	s.auth.logins.now = func() time.Time { return now }
	var jar []*http.Cookie
	ask := func(password string, cookies ...*http.Cookie) int {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/commands/snapshot", nil)
		r.Header.Set("Authorization", "digest super:"+password)
		for _, c := range cookies {
			r.AddCookie(c)
		}
		status, _ := s.auth.authorize(&commandRequest{Request: r, out: w, tree: &responder.TreeStats{RootACL: []wire.ACL{{}}}})
		jar = append(jar, w.Result().Cookies()...)
		return status
	}
	if got := ask("test"); got != 200 || len(jar) != 1 {
		t.Fatalf("status %d with cookies %v, want 200 and one cookie", got, jar)
	}
	guesses := 0
	guess := func(cookies ...*http.Cookie) {
		for range freeAttempts + 1 {
			guesses++
			ask(fmt.Sprint("guess", guesses), cookies...)
		}
	}
	for range 3 {
		guess()
		if ask("test") == 200 {
			t.Error("an untrusted client at the guessing address got status 200, want it to be throttled")
		}
		if got := ask("test", jar[0]); got != 200 {
			t.Errorf("trusted client: status = %d, want 200", got)
		}
		guess(jar[0])
		if got := ask("test", jar[0]); got != 429 {
			t.Errorf("trusted client after its own wrong guesses: status = %d, want 429", got)
		}
		now = now.Add(2 * backoffResetAfter)
	}
	ask("old")
	now = now.Add(firstDelay)
	for range 20 {
		if got := ask("old"); got != 403 {
			t.Errorf("outdated password: status = %d, want 403", got)
		}
		if got := ask("test"); got != 200 {
			t.Errorf("correct password after a repeated outdated one: status = %d, want 200", got)
		}
		now = now.Add(firstDelay)
	}
}

// TestAuthorize_LogsRepeatedWrongPasswordOnce: a script that repeats an old password does not fill the log.
func TestAuthorize_LogsRepeatedWrongPasswordOnce(t *testing.T) {
	const super = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" // the super digest of super:test
	var log bytes.Buffer
	s := New(Options{Info: monitor.New(&config.Config{SuperDigest: super}, metrics.NewRegistry()), Log: zerolog.New(&log)})
	now := time.Now()
	s.auth.logins.now = func() time.Time { return now }
	for range 100 {
		r := httptest.NewRequest("GET", "/commands/snapshot", nil)
		r.Header.Set("Authorization", "digest super:old")
		if status, _ := s.auth.authorize(&commandRequest{Request: r, out: httptest.NewRecorder(),
			tree: &responder.TreeStats{RootACL: []wire.ACL{{}}}}); status != 403 && status != 429 {
			t.Fatalf("status = %d, want 403", status)
		}
		now = now.Add(firstDelay)
	}
	if lines := strings.Count(log.String(), "wrong password"); lines != 1 {
		t.Errorf("the wrong password was logged %d times, want once", lines)
	}
	if strings.Contains(log.String(), "old") {
		t.Errorf("the log has the password: %s", log.String())
	}
}
