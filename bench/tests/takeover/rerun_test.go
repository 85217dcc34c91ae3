//go:build integration

package takeover

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// A command talks to its server through files. The test leaves them as a crash of both would at each step, and runs the
// command again.
func TestTakeover_CanBeRunAgainAfterACrashAtEveryStep(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := newOldEnsemble(t, "3.9.6", 1)
	o.leader()
	h := startNewServers(o, 3)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	h.put(0, "/before")
	wantHealth := func(want string) {
		t.Helper()
		wait.NoError(t, func() error {
			out, _ := exec.CommandContext(t.Context(), servertest.TroupeBinary(t), "ensemble", "health", filepath.Join(h.sites[1].dir, "zoo.cfg")).CombinedOutput()
			if !strings.HasPrefix(string(out), want) {
				return fmt.Errorf("health is %q, want %s", out, want)
			}
			return nil
		})
	}
	wantHealth("healthy: following")
	h.kill(0)
	wantHealth("degraded: following")

	file := func(step string) string { return filepath.Join(h.sites[0].dir, "data", "troupe_takeover."+step) }
	deadline := time.Now().Add(time.Hour).Format(time.RFC3339)
	require.NoError(t, os.WriteFile(file("request"), fmt.Appendf(nil, `{"Number":1,"Reconfigure":true,"Until":%q}`, deadline), 0o600))
	wantPending := func(step string) {
		t.Helper()
		if out, err := h.takeOver(0, "--reconfigure"); err == nil || !strings.Contains(out, "still at work") || strings.Contains(out, "nothing has changed") {
			t.Fatalf("with the request %s: %v: %s; want a takeover in progress", step, err, out)
		}
	}
	wantPending("written")
	require.NoError(t, os.Rename(file("request"), file("working")))
	wantPending("accepted")

	h.startWithoutWaiting(servers.Troupe, 0)
	h.serve(0, 1, 2)
	for _, server := range []int{0, 0, 1} {
		wait.NoError(t, func() error { // a busy machine may need longer than the command waits
			if out, err := h.takeOver(server, "--reconfigure"); err != nil || !strings.Contains(out, "Taken over") {
				return fmt.Errorf("%v: %s", err, out)
			}
			return nil
		})
	}
	wantHealth("healthy: 3 of 3")
	h.has(2, "/before")
}
