package remote

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"troupe/actors/actortest/require"
)

func TestAdminClient_DoesNotRepeatAChangeWithoutAnAnswer(t *testing.T) {
	var changes atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			changes.Add(1)
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()
	admin, err := new(Identity).AdminClientAt(server.URL)
	require.NoError(t, err)
	_, _, err = admin.GetUnauthenticated(t.Context(), "/health") // Go repeats some requests on a reused connection
	require.NoError(t, err)
	const doubt = "may or may not have been applied"
	err = admin.Command(t.Context(), http.MethodPost, "hold", nil)
	if !strings.Contains(fmt.Sprint(err), doubt) || changes.Load() != 1 {
		t.Errorf("got %d requests and the error %v, want one request with an unknown outcome", changes.Load(), err)
	}
	server.Close()
	if err := admin.Command(t.Context(), http.MethodPost, "hold", nil); !errors.Is(err, ErrNoAnswer) || strings.Contains(err.Error(), doubt) {
		t.Errorf("got %v without a connection, want an error without doubt", err)
	}
}
