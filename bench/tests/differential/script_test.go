//go:build integration

package differential

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

var (
	record  = flag.Bool("record", false, "take the scripts' answers anew from Apache ZooKeeper")
	live    = flag.Bool("live", false, "check the scripts' answers against Apache ZooKeeper, and confirm those that it gives")
	subject = flag.String("subject", string(servers.Troupe), "the server that is compared with Apache: troupe, apache or apache-newest")
)

const (
	shownDifferences = 12 // maximum differences printed per script; later ones often follow from the first
	replays          = 2  // maximum replays of a script whose replies from an Apache ensemble differ from the recording
)

// TestScripts_RepliesMatchRecordedApache plays every script against Troupe, and compares the replies with those
// recorded from Apache ZooKeeper. Without TROUPE_LONG, a script runs on an ensemble only if its recorded ensemble
// replies differ from the standalone ones.
func TestScripts_RepliesMatchRecordedApache(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	met := make(map[string]int)
	all, done := scriptRuns(t), 0
	if !servertest.LongTestsEnabled() {
		all = slices.DeleteFunc(all, func(p scriptRun) bool {
			return p.deployment == ensemble && p.s.RunOnlyOn == "" && !p.s.differsInEnsemble()
		})
	}
	t.Run("play", func(t *testing.T) {
		for _, p := range all {
			t.Run(p.s.Name+"/"+string(p.deployment), func(t *testing.T) {
				t.Parallel()
				explained := report(t, p, play(t, p, servers.Kind(*subject)))
				mu.Lock()
				defer mu.Unlock()
				done++
				for name, n := range explained {
					met[name] += n
				}
			})
		}
	})
	if t.Failed() || done < len(all) || *subject != string(servers.Troupe) {
		return
	}
	for _, e := range IntendedDifferences {
		if met[e.Name] == 0 {
			t.Errorf("no script shows the intended difference %s", e.Name)
		}
	}
}

// TestRecorded_RepliesMatchLiveApache plays scripts against Apache ZooKeeper, and checks or replaces the recorded
// replies. Scripts with a valid checksum are skipped unless -live or -record is given.
func TestRecorded_RepliesMatchLiveApache(t *testing.T) {
	var open []scriptRun
	for _, p := range scriptRuns(t) {
		if (p.s.RecordOnlyOn == "" || p.s.RecordOnlyOn == string(p.deployment)) && (*record || *live || !p.s.HasValidChecksum()) {
			open = append(open, p)
		}
	}
	if len(open) > 0 {
		servertest.ClassPath(t)
	}
	recorded := make(map[string]*Script)
	for _, p := range open {
		t.Run(p.s.Name+"/"+string(p.deployment), func(t *testing.T) {
			if p.s.WaitsForTimers() && !*record { // recording is sequential, because the ensemble's replies are merged into the standalone ones
				t.Parallel()
			}
			played := play(t, p, servers.Apache)
			if !*record {
				report(t, p, replayUntilRecorded(t, p, played))
				return
			}
			if alone := recorded[p.s.Name]; alone != nil {
				played = MergeReplies(alone, played)
			}
			recorded[p.s.Name] = played
			confirm(t, played)
		})
	}
	if *live && !t.Failed() {
		for _, p := range open {
			confirm(t, p.s)
		}
	}
}

// differsInEnsemble reports whether an ensemble replies differently from a standalone server.
func (s *Script) differsInEnsemble() bool {
	return slices.ContainsFunc(s.Lines, func(l ScriptLine) bool { return l.WantEnsembleReplies != nil })
}

// confirm saves a script with the replies that Apache ZooKeeper has given, and updates its checksum.
func confirm(t *testing.T, s *Script) {
	t.Helper()
	s.UpdateChecksum()
	if err := os.WriteFile(scriptPath(s.Name), []byte(s.Text()), 0o644); err != nil {
		t.Fatal(err)
	}
}

// replayUntilRecorded runs a script again if an Apache ensemble's replies differ from the recorded ones. Those replies
// occasionally depend on thread scheduling, because Apache's leader checks hard quotas against the writes that it has
// applied so far.
func replayUntilRecorded(t *testing.T, p scriptRun, played *Script) *Script {
	t.Helper()
	for range replays {
		differences, _ := Compare(p.s, played, p.deployment == ensemble)
		if p.deployment != ensemble || len(differences) == 0 {
			break
		}
		t.Logf("played again for %d differences, the first:\n%s", len(differences), differences[0])
		played = play(t, p, servers.Apache)
	}
	return played
}

// scriptRun is a script and the kind of servers that it runs on.
type scriptRun struct {
	s          *Script
	deployment deployment
}

// scriptRuns returns all runs; a script's standalone run precedes its ensemble run.
func scriptRuns(t *testing.T) (list []scriptRun) {
	t.Helper()
	for _, s := range scripts(t) {
		for _, f := range []deployment{standalone, ensemble} {
			if s.RunOnlyOn == "" || s.RunOnlyOn == string(f) {
				list = append(list, scriptRun{s, f})
			}
		}
	}
	return list
}

func play(t *testing.T, p scriptRun, kind servers.Kind) *Script {
	t.Helper()
	group, alone := launch(t, p.deployment, kind, withTestdataPath(t, p.s.Config), withTestdataPath(t, p.s.JVMArgs))
	side := NewTarget(group)
	side.StopOtherServers = alone
	side.MayStallRequests = kind != servers.Troupe
	played, err := RunScript(p.s, side)
	if err != nil {
		t.Error(err)
	}
	return played
}

// TestIntendedDifferences_AreAllInTheManual checks that the manual's page of differences has a heading for every entry
// of IntendedDifferences.
func TestIntendedDifferences_AreAllInTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../cmd/troupe/manual/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range IntendedDifferences {
		if !strings.Contains(string(page), "\n### "+e.Name+"\n") {
			t.Errorf("compatibility.md has no heading %q", e.Name)
		}
	}
}

// withTestdataPath substitutes the absolute path of testdata into settings, since servers run in other directories.
func withTestdataPath(t *testing.T, settings []string) []string {
	t.Helper()
	dir, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	list := make([]string, len(settings))
	for i, line := range settings {
		list[i] = strings.ReplaceAll(line, "=testdata/", "="+dir+"/")
	}
	return list
}

func report(t *testing.T, p scriptRun, played *Script) map[string]int {
	t.Helper()
	differences, explained := Compare(p.s, played, p.deployment == ensemble)
	for i, d := range differences {
		if i == shownDifferences {
			t.Errorf("%d more differences are not shown", len(differences)-i)
			break
		}
		t.Errorf("%s", d)
	}
	return explained
}

func scriptPath(name string) string { return filepath.Join("testdata", name+".txt") }

func scripts(t *testing.T) []*Script {
	t.Helper()
	paths, err := filepath.Glob(scriptPath("*"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no scripts in testdata (error %v)", err)
	}
	list := make([]*Script, len(paths))
	for i, path := range paths {
		list[i], err = LoadScript(path)
		if err != nil {
			t.Fatal(err)
		}
	}
	return list
}
