package recipes

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"troupe/bench/servers/servertest"
)

var plantedBugs = flag.Bool("planted", false, "check that troupe chaos finds the bugs that can be planted in package recipe")

// chaos runs "troupe chaos --workload recipes" with a planted bug, or with none, and returns its output.
func chaos(t *testing.T, bug, flags string) (output string, err error) {
	t.Helper()
	// With this peerTimeout, a partitioned follower keeps answering reads for longer than a session lasts, as Apache ZooKeeper's does.
	args := strings.Fields("chaos --workload recipes --network proxies --config peerTimeout=10000 " + flags)
	cmd := exec.CommandContext(t.Context(), servertest.FaultInjectionBinary(t), append(args, "--dir", t.TempDir())...)
	cmd.Env = append(os.Environ(), "TROUPE_PLANTED_BUG="+bug)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestChaos_RecipesHoldUnderClientFaults(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	for _, fault := range []string{"isolate-holder", "lose-replies"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			if out, err := chaos(t, "", "--for 1ms --session-timeout 10s --faults "+fault); err != nil || !strings.Contains(out, ": 1 faults") {
				t.Errorf("%v, want one fault and no violation:\n%s", err, out)
			}
		})
	}
}

func TestChaos_FindsPlantedBugs(t *testing.T) {
	t.Parallel()
	if !*plantedBugs {
		t.Skip("takes two minutes; run it with -args -planted")
	}
	for _, c := range []struct{ bug, fault, check string }{
		{"no-lease", "isolate-holder", "one-holder"},
		{"renews-with-read", "isolate-holder-server", "one-holder"},
		{"token-from-sequence", "empty-lock", "tokens"},
		{"forgets-lost-create", "lose-replies", "granted"},
		{"ignores-reconnect", "lose-replies", "(granted|files)"},
	} {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			out, err := chaos(t, c.bug, "--for 2m --patience 40s --faults "+c.fault) // a run ends at its first violation
			beforeAnyFault := strings.Contains(out, ": 0 faults")                    // as on a machine that is too busy for the session timeout
			if err == nil || beforeAnyFault || !regexp.MustCompile(`(?m)^`+c.check+` +VIOLATED`).MatchString(out) {
				t.Errorf("%v, want the check %s violated:\n%s", err, c.check, out)
			}
			t.Log(out)
		})
	}
}
