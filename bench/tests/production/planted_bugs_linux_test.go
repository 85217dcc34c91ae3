package production

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/testcache"
)

var runPlanted = flag.Bool("planted", false, "check that troupe chaos finds the planted bugs")

// plantedBugs has a bug for each check. Its code is inserted before a text that occurs once in the file, and runs if the
// environment variable TROUPE_PLANTED_BUG names the check, so one binary serves for all bugs.
var plantedBugs = []struct{ check, faults, file, before, code string }{
	// A restore to a time stops early.
	{"backup", "restore-drill", "cmd/troupe/commands/backupcmd/restore.go", "return restore(cfg, c.Path,",
		"if !at.Time.IsZero() { at.Time = at.Time.Add(-time.Second) }"},
	// Any server is safe to stop while there is a leader.
	{"can-stop", "safe-stop,kill-follower", "cluster/health/health.go", "m, found := r.Member(id)", "if r.LeaderID != wire.Nobody { return nil }"},
	// Only the first election is recorded.
	{"events", "transfer-leadership", "actors/admin/events/recorder.go", "if !isStandalone &&", "canTell = canTell && !r.hasServed"},
	// A command reports success without sending its request.
	{"effect", "transfer-leadership", "cmd/troupe/commands/ensemblecmd/transfer_leadership.go", "if err := postWithRetry(", `return "done", answer, nil`},
	// A server takes its files for damaged after a checkpoint.
	{"no-alarm", "bulk-load", "actors/ensemble/logreplay/log_retention.go", "below = min(below,", "l.ReportDamage(persistence.ErrDamaged)"},
	// The suggested undo names a file that does not exist.
	{"advice", "undo-deletion", "cmd/troupe/commands/znodecmd/log.go", "h.UndoHint.Command = ", `server += ".old"`},
	// A server forgets the watches that a client restores.
	{"libraries", "kill-all", "actors/data/tree/responder/watch_events.go", "nt.restoreWatches(cn, q.Data,", "q.Data = nil"},
	// A periodic task leaks goroutines.
	{"levels-off", "transfer-leadership", "actors/admin/events/history.go", "r.Observe(time.Now(), observation)", "for range 10 { go func() { select {} }() }"},
}

// plantBugs writes patched copies of the files, and returns the flag with which the go command uses them.
func plantBugs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	replace := make(map[string]string)
	for _, bug := range plantedBugs {
		original, err := filepath.Abs(filepath.Join("../../..", bug.file))
		require.NoError(t, err)
		source, err := os.ReadFile(original)
		require.NoError(t, err)
		if n := strings.Count(string(source), bug.before); n != 1 {
			t.Fatalf("%s has %q %d times, want once: update the bug for the check %s", bug.file, bug.before, n, bug.check)
		}
		code := fmt.Sprintf("if planted.Getenv(%q) == %q { %s }\n", "TROUPE_PLANTED_BUG", bug.check, bug.code)
		patched := strings.NewReplacer(bug.before, code+bug.before, "\nimport (", "\nimport (planted \"os\"").Replace(string(source))
		replace[original] = filepath.Join(dir, bug.check+".go")
		require.NoError(t, os.WriteFile(replace[original], []byte(patched), 0o644))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o644))
	return "-overlay=" + filepath.Join(dir, "overlay.json")
}

func TestPlantedBugs_FitTheSource(t *testing.T) { plantBugs(t) }

func TestChaos_FindsPlantedBugs(t *testing.T) {
	if !*runPlanted {
		t.Skip("takes minutes, and needs network namespaces; run it with -args -planted")
	}
	require.NoError(t, testcache.Disable())
	binary := filepath.Join(t.TempDir(), "troupe")
	if out, err := exec.CommandContext(t.Context(), "go", "build", plantBugs(t), "-o", binary, "troupe/cmd/troupe").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	for _, bug := range plantedBugs {
		t.Run(bug.check, func(t *testing.T) {
			t.Parallel()
			// A run ends at its first violation.
			args := strings.Fields("chaos --workload production --seed 6 --servers 3 --observers 0 --for 5m --patience 30s --faults " + bug.faults)
			dir := t.TempDir()
			cmd := exec.CommandContext(t.Context(), binary, append(args, "--dir", dir)...)
			cmd.Env = append(os.Environ(), "TROUPE_PLANTED_BUG="+bug.check)
			out, err := cmd.CombinedOutput()
			violation := regexp.MustCompile(`(?m)^` + bug.check + `: .*`).Find(out)
			if err == nil || violation == nil {
				t.Errorf("%v, want the check %s violated:\n%s", err, bug.check, out)
			}
			t.Logf("%s", violation)
			if !hasGoroutineDump(t, dir) {
				t.Error("no server has logged its goroutines after the failed step")
			}
		})
	}
}

func hasGoroutineDump(t *testing.T, dir string) bool {
	t.Helper()
	logs, err := filepath.Glob(filepath.Join(dir, "*", "servers", "*", "server.log"))
	require.NoError(t, err)
	return slices.ContainsFunc(logs, func(path string) bool {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return strings.Contains(string(text), "goroutine 1 [")
	})
}
