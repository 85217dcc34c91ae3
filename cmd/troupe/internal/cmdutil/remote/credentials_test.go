package remote

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"troupe/actors/actortest/require"
)

func TestAdminClient_SendsACleartextPasswordOnlyAfterAWarning(t *testing.T) {
	const password = "digest super:secret"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("Received", q.Header.Get("Authorization"))
	}))
	defer server.Close()
	for name, c := range map[string]struct {
		header            string
		verified, canWarn bool
		want              string
		wantWarning       bool
	}{
		"a user's command":             {header: password, canWarn: true, want: password, wantWarning: true},
		"an unattended job":            {header: password},
		"an unattended job, with SASL": {header: "sasl bob:secret"},
		"a verified server":            {header: password, verified: true, canWarn: true, want: password},
		"no password":                  {header: "ip", want: "ip"},
	} {
		warned := false
		credentials := Credentials{Header: func() (string, error) { return c.header, nil }}
		if c.canWarn {
			credentials.WarnCleartext = func() { warned = true }
		}
		r, err := NewAdminClient(Endpoint{Root: server.URL, Verified: c.verified}, credentials).Send(t.Context(), http.MethodGet, "/")
		require.NoError(t, err)
		require.NoError(t, r.Body.Close())
		if got := r.Header.Get("Received"); got != c.want || warned != c.wantWarning {
			t.Errorf("%s: the server got %q, warned = %t; want %q and %t", name, got, warned, c.want, c.wantWarning)
		}
	}
}
