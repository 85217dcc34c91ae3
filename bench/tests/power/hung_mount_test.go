//go:build integration

package power

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/internal/disk"
	"troupe/bench/tests/servertest"
)

// TestHungMount_IdleFollowerIsUnhealthyAndStillMonitored: on a hung network mount, stat blocks before any write does.
func TestHungMount_IdleFollowerIsUnhealthyAndStillMonitored(t *testing.T) {
	servertest.SkipUnlessLong(t)
	const hung = 2
	s := newSite(t, 3)
	s.set(hung, "admin.enableServer=true", "admin.serverAddress=127.0.0.1", fmt.Sprint("admin.serverPort=", s.ports[hung][3]))
	var err error
	s.disk, err = disk.Mount(s.path(hung))
	servertest.RequireDependency(t, err)
	require.NoError(t, s.start(0, 1))
	require.NoError(t, s.start(hung))
	leader, err := s.leader()
	require.NoError(t, err)
	health := func(flags ...string) (string, error) {
		return s.troupe(append([]string{"ensemble", "health", "--server", s.addr(leader)}, flags...)...)
	}
	_, err = health("--wait", "50s")
	require.NoError(t, err)

	release := s.disk.Hang()
	t.Cleanup(release)
	require.NoError(t, wait.Retry(t, func(context.Context) error {
		if out, _ := health(); !strings.Contains(out, "degraded") { // a degraded ensemble is an error, too
			return fmt.Errorf("health = %s, want degraded", out)
		}
		return nil
	}))
	if out, err := health("--can-stop", fmt.Sprint(leader+1)); err == nil {
		t.Errorf("--can-stop allows stopping the leader while a follower's disk hangs:\n%s", out)
	}
	for path, want := range map[string]string{"/metrics": "data_dir_size", "/livez": "live", "/readyz": "disk_stalled", "/commands/mntr": "server_state"} {
		request, err := http.NewRequestWithContext(wait.Context(t), http.MethodGet, fmt.Sprint("http://127.0.0.1:", s.ports[hung][3], path), nil)
		require.NoError(t, err)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		if !strings.Contains(string(body), want) {
			t.Errorf("GET %s = %s, want it to contain %q", path, body, want)
		}
	}

	release()
	_, err = health("--wait", "50s")
	require.NoError(t, err)
}
