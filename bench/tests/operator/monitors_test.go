//go:build integration

package operator

import (
	"net/http"
	"testing"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cluster/membership"
)

func TestObservers_OnlyTheLeaderListsThoseThatAreSynchronized(t *testing.T) {
	t.Parallel()
	all := start(t, 3, func(c *config.Config) { c.Servers[2].Role = membership.Observer })
	leader, follower := awaitMode(t, all, state.RoleLeader), awaitMode(t, all, state.RoleFollower)
	const none = `"synced_observers" ?: 0,\s*"observers" ?: \[\s*\]`
	connect(t, leader) // a write
	awaitPage(t, leader.commands+"/commands/observers", http.StatusOK, `(?s)"synced_observers" ?: 1,.*"sid" ?: 3,.*"last_zxid" ?: [1-9]`)
	awaitPage(t, follower.commands+"/commands/observers", http.StatusOK, none)
	all[2].Stop()
	awaitPage(t, leader.commands+"/commands/observers", http.StatusOK, none)
}

func TestOptions_SucceedsWithoutRunningTheCommand(t *testing.T) {
	t.Parallel()
	s := start(t, 1, func(*config.Config) {})[0]
	for _, path := range []string{"/commands/ruok", "/commands/stats", "/commands/isro"} {
		status, body, header := fetch(t, http.MethodOptions, s.commands+path, "", "")
		if status != http.StatusOK || body != "" || header.Get("Allow") == "" {
			t.Errorf("OPTIONS %s: got %d %q with %v, want 200, no body and the header Allow", path, status, body, header)
		}
	}
}
