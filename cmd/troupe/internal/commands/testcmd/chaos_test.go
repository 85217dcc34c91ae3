//go:build integration

package testcmd

import (
	"bufio"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func chaosCommand(t *testing.T, dir, duration string) *exec.Cmd {
	return exec.CommandContext(wait.WithTimeout(t, 3*cmdtest.Timeout), cmdtest.Binary(t),
		"chaos", "--faults", "kill-follower", "--config", cmdtest.LongPeerTimeout, "--for", duration, "--dir", dir)
}

// filesBelow returns the distinct names of the files below a directory, sorted.
func filesBelow(t *testing.T, dir string) (names []string) {
	require.NoError(t, filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, entry.Name())
		}
		return err
	}))
	slices.Sort(names)
	return slices.Compact(names)
}

func TestChaos_PassingRunEndsWithVerdictAndKeepsOnlyItsReport(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	dir := t.TempDir()
	out, err := chaosCommand(t, dir, "1ms").CombinedOutput()
	const want = `(?s)\na watch fires [a-z ]+ told  holds\n.*\nAll of it is in (\S+)\nPASSED: the ensemble kept all 22 checked guarantees under 1 fault; see (\S+)\n$`
	if m := regexp.MustCompile(want).FindSubmatch(out); err != nil || m == nil || string(m[1]) != string(m[2]) {
		t.Errorf("%v, want output that matches %s:\n%s", err, want, out)
	}
	if got := filesBelow(t, dir); !slices.Equal(got, []string{"report.html", "report.json", "report.txt"}) {
		t.Errorf("the run has left %q, want only its report", got)
	}
}

func TestChaos_SaysWhatIsLeftOutWithTheVerdict(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	out, err := exec.CommandContext(wait.WithTimeout(t, 3*cmdtest.Timeout), cmdtest.Binary(t), "chaos", "--network", "loopback",
		"--config", cmdtest.LongPeerTimeout, "--for", "1ms", "--dir", t.TempDir()).CombinedOutput()
	const want = `^troupe: starting 3 servers(?s:.*)\n(left out: .*\n)+\nAll of it is in .*\nPASSED: .*\n$`
	if err != nil || !regexp.MustCompile(want).Match(out) {
		t.Errorf("%v, want output that matches %s:\n%s", err, want, out)
	}
}

// The signal goes to the command's first process alone, not to its process group.
func TestChaos_InterruptEndsTheRun(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	dir := t.TempDir()
	cmd := chaosCommand(t, dir, "1h")
	pipe, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(t, cmd.Start())
	output := bufio.NewReader(pipe)
	for line := ""; !strings.Contains(line, "kill-follower"); {
		line, err = output.ReadString('\n')
		require.NoError(t, err)
	}
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	rest, err := io.ReadAll(output)
	require.NoError(t, err)
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(rest), "\nINTERRUPTED: ") {
		t.Errorf("%v, want status 1 and no verdict:\n%s", err, rest)
	}
	if got := filesBelow(t, dir); !slices.Equal(got, []string{"server.log"}) {
		t.Errorf("the run has left %q, want only the servers' logs", got)
	}
}
