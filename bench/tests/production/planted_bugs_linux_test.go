//go:build integration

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
	"troupe/bench/tests/servertest"
)

var runPlanted = flag.Bool("planted", false, "check that bench/cmd/chaos finds the planted bugs")

// plantedBugs has a bug for each check. Its code is inserted before a text that occurs once in the file, and runs if the
// environment variable TROUPE_PLANTED_BUG names the check, so one binary serves for all bugs.
var plantedBugs = []struct{ check, faults, file, before, code string }{
	// A restore to a time stops early.
	{"backup", "restore-drill", "cmd/troupe/internal/commands/backupcmd/restore.go", "return restore(cfg, c.Path,",
		"if !at.Time.IsZero() { at.Time = at.Time.Add(-time.Second) }"},
	// Any server is safe to stop while there is a leader.
	{"can-stop", "safe-stop,kill-follower", "cluster/health/health.go", "m, found := r.Member(id)", "if r.LeaderID != wire.Nobody { return nil }"},
	// Only the first election is recorded.
	{"events", "transfer-leadership", "actors/admin/events/recorder.go", "if !isStandalone &&", "canTell = canTell && !r.hasServed"},
	// A command reports success without sending its request.
	{"effect", "transfer-leadership", "cmd/troupe/internal/commands/ensemblecmd/transfer_leadership.go", "if err := postWithRetry(", `return "done", answer, nil`},
	// A server takes its files for damaged after a checkpoint.
	{"no-alarm", "bulk-load", "actors/ensemble/logreplay/log_retention.go", "below = min(below,", "l.ReportDamage(persistence.ErrDamaged)"},
	// The suggested undo names a file that does not exist.
	{"advice", "undo-deletion", "cmd/troupe/internal/commands/znodecmd/log.go", `return fmt.Sprintf("troupe restore%s`, `server += ".old"`},
	// A server forgets the watches that a client restores.
	{"libraries", "kill-all", "actors/data/tree/responder/watch_events.go", "nt.restoreWatches(cn, q.Data,", "q.Data = nil"},
	// A periodic task leaks goroutines.
	{"levels-off", "transfer-leadership", "actors/admin/events/history.go", "r.Observe(time.Now(), observation)", "for range 10 { go func() { select {} }() }"},
}

// patch inserts code like a bug of plantedBugs.
type patch struct{ file, before, code string }

const resubmitFile = "actors/clientconn/session/connection/resubmit.go"

// plantedWriteBugs are the ways in which a write in flight can go wrong. The check "journal" must name each.
var plantedWriteBugs = []struct {
	name, faults, want string
	patches            []patch
}{
	{name: "doubled", faults: "isolate-follower,pause-leader", want: "was applied twice", patches: []patch{
		{file: resubmitFile, before: "return append(do, &sessions.Submit{Requests: slices.Clone(",
			code: "c.writes.retained = slices.Insert(c.writes.retained, 0, c.writes.retained[0]); c.writes.count++"},
	}},
	{name: "reordered", faults: "isolate-follower,pause-leader", want: "was applied out of order", patches: []patch{
		{file: resubmitFile, before: "return append(do, &sessions.Submit{Requests: slices.Clone(", code: "slices.Reverse(c.writes.retained)"},
	}},
	// Nothing fences the connection that the client has given up.
	{name: "late", faults: "pause-follower,isolate-follower", want: "was applied late", patches: []patch{
		{file: "actors/clientconn/session/connection/claim.go", before: "claim := schema.NewSessionClaim(", code: "return do"},
		{file: "actors/data/tree/responder/responder.go", before: `c.table.endConn(cn, EndSessionMoved, "session moved to another server")`, code: "return"},
		{file: "actors/data/tree/responder/apply.go", before: "switch {\n\tcase c.table.connBySession[r.Session] != cn:",
			code: "if r.Op != wire.OpCloseSession { return }"},
		{file: "cluster/sessions/table.go", before: "if d.SessionGeneration < t.generations[d.Session] {", code: "if d.Op != wire.OpCloseSession { return true }"},
	}},
}

// anotherDisk is no bug. It makes the rare choice of seed 995207090: a fault that repeats during a procedure hits another follower.
var anotherDisk = patch{file: "bench/chaos/disk_faults.go", before: "if err := s.WipeCorrupted(v); err != nil {",
	code: "for _, other := range followers(s) { if s.damaged[v] { v = other } }"}

// plantBugs returns the patched sources, by path.
func plantBugs(t *testing.T) map[string]string {
	t.Helper()
	sources := make(map[string]string)
	plant := func(name string, p patch) {
		path, err := filepath.Abs(filepath.Join("../../..", p.file))
		require.NoError(t, err)
		if sources[path] == "" {
			source, err := os.ReadFile(path)
			require.NoError(t, err)
			sources[path] = strings.Replace(string(source), "\nimport (", "\nimport (planted \"os\"", 1)
		}
		if n := strings.Count(sources[path], p.before); n != 1 {
			t.Fatalf("%s has %q %d times, want once: update the bug %s", p.file, p.before, n, name)
		}
		code := fmt.Sprintf("if planted.Getenv(%q) == %q { %s }\n", "TROUPE_PLANTED_BUG", name, p.code)
		sources[path] = strings.Replace(sources[path], p.before, code+p.before, 1)
	}
	for _, bug := range plantedBugs {
		plant(bug.check, patch{file: bug.file, before: bug.before, code: bug.code})
	}
	for _, bug := range plantedWriteBugs {
		for _, p := range bug.patches {
			plant(bug.name, p)
		}
	}
	plant("another-disk", anotherDisk)
	return sources
}

// overlayFlag writes the sources to temporary files, and returns the flag with which the go command uses them.
func overlayFlag(t *testing.T, sources map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	replace := make(map[string]string)
	for path, source := range sources {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		require.NoError(t, os.WriteFile(replace[path], []byte(source), 0o644))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o644))
	return "-overlay=" + filepath.Join(dir, "overlay.json")
}

// Each file is compiled without the others' patches, so that the packages that it imports come from the build cache.
func TestPlantedBugs_FitTheSource(t *testing.T) {
	sources := plantBugs(t) // the short form still checks that each patch finds its place
	servertest.SkipUnlessLong(t)
	require.NoError(t, testcache.Disable())
	for path, source := range sources {
		overlay := overlayFlag(t, map[string]string{path: source})
		if out, err := exec.CommandContext(t.Context(), "go", "build", overlay, filepath.Dir(path)).CombinedOutput(); err != nil {
			t.Errorf("a bug in %s does not compile: %v\n%s", path, err, out)
		}
	}
}

func TestChaos_FindsPlantedBugs(t *testing.T) {
	if !*runPlanted {
		t.Skip("takes minutes, and needs network namespaces; run it with -args -planted")
	}
	require.NoError(t, testcache.Disable())
	programs := t.TempDir()
	binary, tool := filepath.Join(programs, "troupe"), filepath.Join(programs, "chaos")
	if out, err := exec.CommandContext(t.Context(), "go", "build", overlayFlag(t, plantBugs(t)), "-o", programs, "troupe/cmd/troupe", "troupe/bench/cmd/chaos").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	t.Run("no violation after two damaged disks in a self-managed ensemble", func(t *testing.T) {
		t.Parallel()
		args := strings.Fields("--workload production --seed 995207090 --observers 0 --for 40s --faults fail-over,tear-follower")
		cmd := exec.CommandContext(t.Context(), tool, append(args, "--binary", binary, "--dir", t.TempDir())...)
		cmd.Env = append(os.Environ(), "TROUPE_PLANTED_BUG=another-disk")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v:\n%s", err, out)
		}
	})
	for _, bug := range plantedWriteBugs {
		t.Run(bug.name, func(t *testing.T) {
			t.Parallel()
			var out []byte
			for seed := 1; seed <= 3; seed++ { // a fault must hit a session's server, and outlast its patience
				args := fmt.Sprintf("--for 75s --sessions 3 --pace 20ms --seed %d --faults %s", seed, bug.faults)
				cmd := exec.CommandContext(t.Context(), tool, append(strings.Fields(args), "--binary", binary, "--dir", t.TempDir())...)
				cmd.Env = append(os.Environ(), "TROUPE_PLANTED_BUG="+bug.name)
				var err error
				out, err = cmd.CombinedOutput()
				if violation := regexp.MustCompile(`(?m)^journal: .*` + bug.want + `.*`).Find(out); err != nil && violation != nil {
					t.Logf("%s", violation)
					return
				}
			}
			t.Errorf("no run has found a request that %s; the last one:\n%s", bug.want, out)
		})
	}
	for _, bug := range plantedBugs {
		t.Run(bug.check, func(t *testing.T) {
			t.Parallel()
			// A run ends at its first violation.
			args := strings.Fields("--workload production --seed 6 --servers 3 --observers 0 --for 5m --patience 30s --faults " + bug.faults)
			dir := t.TempDir()
			cmd := exec.CommandContext(t.Context(), tool, append(args, "--binary", binary, "--dir", dir)...)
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
