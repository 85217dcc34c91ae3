//go:build integration

package recipes

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// chaos runs the workload "recipes" against a binary, and returns its output.
func chaos(t *testing.T, binary, flags string, env ...string) (output string, err error) {
	t.Helper()
	// With this peerTimeout, a partitioned follower believes in its leader for longer than a session lasts.
	args := strings.Fields("--workload recipes --network proxies --config peerTimeout=10000 " + flags)
	cmd := exec.CommandContext(t.Context(), servertest.ChaosTool(t), append(args, "--binary", binary, "--dir", t.TempDir())...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestChaos_RecipesHoldUnderClientFaults(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	for _, fault := range []string{"isolate-holder", "lose-replies"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			if out, err := chaos(t, servertest.TroupeBinary(t), "--for 1ms --session-timeout 10s --faults "+fault); err != nil || !strings.Contains(out, ": 1 fault,") {
				t.Errorf("%v, want one fault and no violation:\n%s", err, out)
			}
		})
	}
}
