//go:build integration

package chaos

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
)

func TestCommand_RefusesAnInvalidLineBeforeItCreatesAnything(t *testing.T) {
	for _, args := range []string{
		"bogus", "--", "--servers -1", "--observers 10", "--rounds 0", "--for 0", "--grace -1s", "--target troupe,bogus", "--workload bogus",
		"--network bogus", "--faults bogus", "--faults=", "--faults expire-session", "--stuck bogus", "--service", "--strict -- true",
		"--network lan -- true", "--target apache --tls", "--servers 2 -- no-such-program",
	} {
		dir := t.TempDir()
		cmd := New(nil)
		cmd.SetArgs(append([]string{"--dir", dir}, strings.Fields(args)...))
		cmd.SetErr(io.Discard)
		var usage interface{ IsUsageError() bool }
		if err := cmd.Execute(); !errors.As(err, &usage) {
			t.Errorf("%s: got %v, want a usage error", args, err)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("%s: has left %v (%v), want nothing", args, left, err)
		}
	}
}

func TestCommand_NamesTheToolThatHasAFlagOrFault(t *testing.T) {
	for _, args := range []string{
		"--workload production", "--workload=recipes --holders 5", "--session-timeout 5s", "--stuck leader", "--stuck-actors link",
		"--max-pause 5s", "--manual-profile", "--previous old", "--faults kill-leader,hang-disk", "--faults kill-holder", "--faults scale",
	} {
		cmd := New(nil)
		cmd.SetArgs(strings.Fields(args))
		cmd.SetErr(io.Discard)
		if err := cmd.Execute(); err == nil || !strings.Contains(err.Error(), "go run ./bench/cmd/chaos") {
			t.Errorf("%s: got %v, want the tool's name", args, err)
		}
	}
}
