//go:build integration

package recipes

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

var runPlanted = flag.Bool("planted", false, "check that the workload recipes finds the bugs that are planted in package recipe")

// patch inserts code before a text that occurs once in a file of package recipe. In the code, the condition PLANTED holds
// if the environment variable TROUPE_PLANTED_BUG names the patch's bug, so one binary serves for all bugs.
type patch struct{ file, before, code string }

// plantedBugs prove that the checks of the workload "recipes" work. They are planted with "go build -overlay",
// because applications import package recipe.
var plantedBugs = []struct {
	name, flags, check string // flags begins with the fault
	patches            []patch
}{
	// A holder stops only when a server says that its session has expired. The second patch disarms the watchdog of "troupe lock".
	{"no-lease", "isolate-holder", "one-holder", []patch{
		{"lock.go", "l.cancel(errLeaseEnding)", "if PLANTED { l.mu.Unlock(); return }"},
		{"lock.go", "return time.Now().Add(leaseUntil(l.lease.end()))", "if PLANTED { return time.Now().Add(time.Hour) }"},
	}},
	// A holder takes any reply as proof that its session is alive. Troupe's session leases make that true, but a
	// partitioned follower of ZooKeeper answers reads for syncLimit ticks.
	{"renews-with-read", "isolate-holder-server --target apache --heap 128m --network lan", "one-holder", []patch{
		{"renewal.go", "_, err := conn.Multi(", "if PLANTED { _, err := conn.Exists(ctx, checked.znode, false); return err }"},
	}},
	// Tokens start again when the empty lock directory has been deleted.
	{"token-from-sequence", "empty-lock", "tokens", []patch{
		{"acquire.go", "return newHeldLock(", "if PLANTED { token, _, _ = ParseLockName(a.name) }"},
	}},
	// A contender creates a second znode after a lost reply.
	{"forgets-lost-create", "lose-replies", "granted", []patch{
		{"acquire.go", `for a.name == "" {`, "if PLANTED { a.createSent = false }"},
	}},
	// Waiters and watchers keep waiting for the watches of a lost connection.
	{"ignores-reconnect", "lose-replies", "(granted|files)", []patch{
		{"events.go", "select {\n\tcase <-ctx.Done():", "if PLANTED { conn = &connection{Conn: new(client.Conn)} }"},
	}},
}

// plantBugs writes patched copies of the files of package recipe, and returns the flag with which the go command uses them.
func plantBugs(t *testing.T) string {
	t.Helper()
	original, err := filepath.Abs("../../../wire/recipe")
	require.NoError(t, err)
	sources := map[string]string{"planted.go": `package recipe; import "os"; var plantedBug = os.Getenv("TROUPE_PLANTED_BUG")`}
	for _, bug := range plantedBugs {
		for _, p := range bug.patches {
			if sources[p.file] == "" {
				text, err := os.ReadFile(filepath.Join(original, p.file))
				require.NoError(t, err)
				sources[p.file] = string(text)
			}
			if n := strings.Count(sources[p.file], p.before); n != 1 {
				t.Fatalf("%s has %q %d times, want once: update the patch of the bug %s", p.file, p.before, n, bug.name)
			}
			code := strings.ReplaceAll(p.code, "PLANTED", `plantedBug == "`+bug.name+`"`)
			sources[p.file] = strings.Replace(sources[p.file], p.before, code+"\n"+p.before, 1)
		}
	}
	dir, replace := t.TempDir(), map[string]string{}
	for name, text := range sources {
		replace[filepath.Join(original, name)] = filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o644))
	return "-overlay=" + filepath.Join(dir, "overlay.json")
}

func goBuild(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "go", append([]string{"build"}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
}

func TestPlantedBugs_FitTheSource(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	goBuild(t, plantBugs(t), "troupe/wire/recipe")
}

func TestChaos_FindsPlantedBugs(t *testing.T) {
	t.Parallel()
	if !*runPlanted {
		t.Skip("takes two minutes; run it with -args -planted")
	}
	binary := filepath.Join(t.TempDir(), "troupe")
	goBuild(t, plantBugs(t), "-o", binary, "troupe/cmd/troupe")
	for _, bug := range plantedBugs {
		t.Run(bug.name, func(t *testing.T) {
			t.Parallel()
			// A run ends at its first violation.
			out, err := chaos(t, binary, "--for 2m --patience 40s --faults "+bug.flags, "TROUPE_PLANTED_BUG="+bug.name)
			beforeAnyFault := strings.Contains(out, ": 0 faults") // as on a machine that is too busy for the session timeout
			if err == nil || beforeAnyFault || !regexp.MustCompile(` `+bug.check+` +VIOLATED`).MatchString(out) {
				t.Errorf("%v, want the check %s violated:\n%s", err, bug.check, out)
			}
			t.Log(out)
		})
	}
}
