//go:build integration

package operator

import (
	"cmp"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

// securitySetup sends requests to the console's backend over plain HTTP, as its page does.
type securitySetup struct{ *server }

// fetch sends a request with the login in jar or, if jar is nil, with v's Authorization header.
func (p *securitySetup) fetch(t *testing.T, v principal, method, path, body string, jar http.CookieJar) (status int, answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, p.commands+path, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	if jar == nil {
		r.Header.Set("Authorization", strings.Replace(cmp.Or(v.auth, "ip"), ":", " ", 1))
	}
	response, err := (&http.Client{Jar: jar, Timeout: time.Minute}).Do(r)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(text)
}
