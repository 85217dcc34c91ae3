//go:build integration

package zktest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/bench/zktest"
	"troupe/wire/probe"
)

// inMemoryOnly is part of the paths that must never reach the operating system.
const inMemoryOnly = "in-memory-only"

func TestServers_CreateNoDataDirectory(t *testing.T) {
	t.Parallel()
	parent := t.TempDir() // writable without root, unlike the parent of the default dataDir
	dirs := zktest.Config("dataDir="+filepath.Join(parent, inMemoryOnly), "dataLogDir="+filepath.Join(parent, inMemoryOnly+"-log"))
	ensemble := zktest.Ensemble(t, 3, dirs)
	for _, server := range []*zktest.Server{zktest.Start(t, dirs), ensemble.Leader()} {
		ephemeral(t, "/a", server.Addr())
		server.Kill()
		server.Restore()
		for _, word := range []string{"mntr", "dirs", "conf", "envi"} {
			_, err := probe.FourLetterWord(t.Context(), server.Addr(), word)
			require.NoError(t, err)
		}
	}
	if created, err := os.ReadDir(parent); err != nil || len(created) > 0 {
		t.Errorf("the real disk has %v (error %v), want nothing", created, err)
	}
}

// Reads count too: a real directory of the same name may be unreadable, or have another server's data.
func TestServers_MakeNoSystemCallOnTheirDataDirectories(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, exec.Command("strace", "true").Run())
	trace, err := exec.Command("strace", "--follow-forks", "--seccomp-bpf", "--trace=%file",
		os.Args[0], "-test.v", "-test.run=^TestServers_CreateNoDataDirectory$").CombinedOutput()
	if err != nil || !strings.Contains(string(trace), "--- PASS") {
		t.Errorf("the traced test has not passed: %v\n%s", err, trace)
	}
	for call := range strings.Lines(string(trace)) {
		if strings.Contains(call, inMemoryOnly) {
			t.Errorf("a system call bypasses the in-memory disk: %s", call)
		}
	}
}
