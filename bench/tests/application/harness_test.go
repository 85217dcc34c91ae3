//go:build integration

package application

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // the runs mostly wait
	os.Exit(servertest.Run(m))
}

// lightLoad keeps a run cheap, and its leader in place on a busy machine.
const lightLoad = "--pace 200ms --config peerTimeout=10000 "

// chaosCommand returns "troupe chaos". The command under test finds troupe in $TROUPE.
func chaosCommand(t *testing.T, flags string, command ...string) *exec.Cmd {
	t.Helper()
	servertest.SkipUnlessLong(t)
	binary := servertest.TroupeBinary(t)
	args := slices.Concat([]string{"chaos", "--dir", "reports"}, strings.Fields(flags), []string{"--"}, command)
	cmd := exec.CommandContext(wait.WithTimeout(t, 15*time.Minute), binary, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "TROUPE="+binary)
	return cmd
}

// expectReport runs troupe chaos, and checks its exit status, that the verdict is its last line, and patterns in report.txt.
func expectReport(t *testing.T, cmd *exec.Cmd, verdict string, patterns ...string) {
	t.Helper()
	out, err := cmd.CombinedOutput()
	last := regexp.MustCompile(`\n` + verdict + `.*; see (.*)\n$`).FindSubmatch(out)
	if last == nil || (err == nil) != strings.HasPrefix(verdict, "PASSED") {
		t.Fatalf("%v, want the verdict %s:\n%s", err, verdict, out)
	}
	t.Logf("%s", bytes.TrimSpace(last[0]))
	report, err := os.ReadFile(filepath.Join(string(last[1]), "report.txt"))
	require.NoError(t, err)
	for _, pattern := range append(patterns, "^"+verdict) {
		if !regexp.MustCompile(pattern).Match(report) {
			t.Errorf("want %s in the report:\n%s", pattern, report)
		}
	}
}
