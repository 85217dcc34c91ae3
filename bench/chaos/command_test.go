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
		"--network lan -- true", "--target apache --tls", "--workload recipes --holders 1", "--workload production --servers -1",
		"--workload production --network loopback", "--servers 2 -- no-such-program",
	} {
		dir := t.TempDir()
		cmd := New(nil, nil)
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
