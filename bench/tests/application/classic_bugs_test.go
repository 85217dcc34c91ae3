//go:build integration

package application

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/library"
	"troupe/bench/tests/servertest"
)

var seeds = flag.Int("seeds", 0, "run all programs at the default flags with this many seeds, instead of a few briefly")

const (
	python = "python3"
	// fullSeconds outlasts the default faults.
	fullSeconds = 150
)

// program returns the command line of a program's variant, "buggy" or "fixed".
type program func(t *testing.T, variant string, seconds int) []string

// manualExample takes a program and its correction from the manual. The correction replaces what matches a pattern.
func manualExample(index int, corrected string) program {
	return func(t *testing.T, variant string, seconds int) []string {
		servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
		page, err := os.ReadFile("../../../cmd/troupe/manual/chaos.md")
		require.NoError(t, err)
		blocks := regexp.MustCompile("(?s)```python\n(.*?)```").FindAllStringSubmatch(string(page), -1)
		if len(blocks) != 4 {
			t.Fatalf("the page has %d blocks of Python, want two programs and their corrections", len(blocks))
		}
		source := strings.Replace(blocks[2*index][1], fmt.Sprint(fullSeconds), fmt.Sprint(seconds), 1)
		if variant == "fixed" {
			source = regexp.MustCompile(corrected).ReplaceAllLiteralString(source, blocks[2*index+1][1])
		}
		file := filepath.Join(t.TempDir(), "example.py")
		require.NoError(t, os.WriteFile(file, []byte(source), 0o644))
		return []string{python, file}
	}
}

func kazoo(script string, args ...string) program {
	return func(t *testing.T, variant string, seconds int) []string {
		servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
		file, err := filepath.Abs(filepath.Join("testdata", script))
		require.NoError(t, err)
		return slices.Concat([]string{python, file}, args, []string{variant, fmt.Sprint(seconds)})
	}
}

func goZookeeper(name string) program {
	return func(t *testing.T, variant string, _ int) []string {
		binary, err := goPrograms()
		require.NoError(t, err)
		return []string{binary, name, variant}
	}
}

var goPrograms = sync.OnceValues(func() (string, error) {
	binary := filepath.Join(servertest.SharedDir(), "gozk")
	if out, err := exec.Command("go", "build", "-o", binary, "./testdata/gozk").CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return binary, nil
})

func curator(class string) program {
	return func(t *testing.T, variant string, seconds int) []string {
		servertest.RequireDependency(t, library.CheckInstalled(library.Curator))
		classes, err := compiledClasses()
		require.NoError(t, err)
		return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes + ":" + classPath, class, variant, fmt.Sprint(seconds)}
	}
}

const classPath = servers.ClassPath + ":/usr/share/java/curator-recipes.jar"

var compiledClasses = sync.OnceValues(func() (string, error) { return servertest.CompileJava("testdata", classPath) })

func TestClassicBugs_FailAndTheirCorrectionsPass(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	duplicate := []string{`jobs are queued, want`, `create sequential /jobs/.* repeats create sequential /jobs/`}
	unregistered := []string{`is not registered`, `loses 1 ephemeral znode: /services/worker`}
	const untilSIGTERM = "--grace 0"
	for name, c := range map[string]struct {
		program  program
		flags    string
		fault    string // the one that finds the bug
		isBrief  bool   // it also runs without -seeds, under that fault alone
		evidence []string
	}{
		"kazoo-jobs":       {manualExample(0, `def enqueue.*\n( .*\n)+`), "", "lose-replies", true, duplicate},
		"curator-jobs":     {curator("Jobs"), "", "lose-replies", false, duplicate},
		"kazoo-register":   {kazoo("register.py"), "", "expire-session", false, unregistered},
		"curator-register": {curator("Register"), "", "expire-session", false, unregistered},
		"kazoo-leaders":    {manualExample(1, `STOP_ON = .*\n`), "", "isolate-session", false, []string{"two leaders"}},
		"curator-leaders":  {curator("Leaders"), "", "isolate-session", false, []string{"two leaders"}},
		"kazoo-processes":  {kazoo("ledger.py", "partition"), untilSIGTERM, "isolate-session", true, []string{"has written after"}},
		"kazoo-fencing":    {kazoo("ledger.py", "pause"), untilSIGTERM + " --faults pause-client", "pause-client", false, []string{"has written after"}},
		"go-election":      {goZookeeper("election"), untilSIGTERM, "lose-replies", false, []string{"has stalled", "orphaned znode"}},
		"curator-owner":    {curator("Owner"), "", "long-outage", false, []string{"is not registered"}},
		"go-handoff":       {goZookeeper("handoff"), untilSIGTERM, "lagging-server", true, []string{"read version", "getData /config misses a write"}},
	} {
		if *seeds == 0 && !c.isBrief {
			continue
		}
		for seed := 1; seed <= max(1, *seeds); seed++ {
			buggyFlags := fmt.Sprint(c.flags, " --seed ", seed)
			fixedFlags := buggyFlags
			seconds := fullSeconds
			if *seeds == 0 {
				buggyFlags = lightLoad + c.flags + " --faults " + c.fault
				fixedFlags = buggyFlags + " --for 1ms"
				seconds = 8
			}
			t.Run(fmt.Sprintf("%s/buggy/%d", name, seed), func(t *testing.T) {
				t.Parallel()
				expectReport(t, chaosCommand(t, buggyFlags, c.program(t, "buggy", fullSeconds)...),
					"FAILED: the application failed: the command exited with status 1; the ensemble kept all", c.evidence...)
			})
			t.Run(fmt.Sprintf("%s/fixed/%d", name, seed), func(t *testing.T) {
				t.Parallel()
				expectReport(t, chaosCommand(t, fixedFlags, c.program(t, "fixed", seconds)...), "PASSED: the application succeeded", c.fault+" hits")
			})
		}
	}
}

func TestPauseClient_StopsOnlyTheProcessWithTheSession(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
	const watchesItsChild = `
import os, signal, time
from kazoo.client import KazooClient
child = os.fork()
if child == 0:
    KazooClient(os.environ["TROUPE_SERVER"], timeout=4).start(60)
    time.sleep(600)
signal.signal(signal.SIGCONT, lambda *_: os._exit(1))
assert os.WIFSTOPPED(os.waitpid(child, os.WUNTRACED)[1])
assert os.WIFCONTINUED(os.waitpid(child, os.WCONTINUED)[1])
`
	expectReport(t, chaosCommand(t, lightLoad+"--faults pause-client", python, "-c", watchesItsChild), "PASSED", `was paused with session .* it expired`)
}
