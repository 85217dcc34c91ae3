//go:build integration

package znodecmd

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// Apache ZooKeeper's shell is the oracle for zkCli.sh. 'troupe cli' fails if any command has failed.
func TestZkCli_ExitStatusMatchesApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	apache := []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", servertest.ClassPathOf(t, servertest.NewestApacheVersion),
		"org.apache.zookeeper.ZooKeeperMain"}
	zkCli := filepath.Join(cmdtest.Install(t), "bin", "zkCli.sh")
	for _, c := range []struct{ script, args string }{
		{script: "deleteall /missing\ncreate -s /app\nquit\n"},
		{script: "ls /\ndelete /missing\nquit\nls /\n"},
		{script: "get /missing\n\n"},
		{script: "# a comment\nls relative\nls /\n"},
		{script: "ls /\nbogus\nexit\n"},
		{script: "set -v x / data\nls /\n"},
		{script: "listquota /missing\n"},
		{args: "bogus"},
	} {
		status := func(program ...string) int {
			cmd := exec.CommandContext(t.Context(), program[0], slices.Concat(program[1:], []string{"-server", s.Addr}, strings.Fields(c.args))...)
			cmd.Stdin = strings.NewReader(c.script)
			if err := cmd.Run(); cmd.ProcessState == nil {
				t.Fatal(err)
			}
			return cmd.ProcessState.ExitCode()
		}
		if got, want := status(zkCli), status(apache...); got != want {
			t.Errorf("%q: zkCli.sh exits with %d, want %d", c, got, want)
		}
		if got := status(cmdtest.Binary(t), "cli"); got != 1 {
			t.Errorf("%q: 'troupe cli' exits with %d, want 1", c, got)
		}
	}
}
