package main

import (
	"os"
	"os/exec"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
)

// runAsTroupe in the environment makes the test binary run main. A binary that the test built would be hidden from the go
// command, which would then repeat a cached pass after the server was broken.
const runAsTroupe = "SMOKE_TEST_RUN_MAIN"

func init() {
	if os.Getenv(runAsTroupe) != "" {
		main()
	}
}

func TestSmoke_WritesSurviveAFailoverAndARestart(t *testing.T) {
	binary, err := os.Executable()
	require.NoError(t, err)
	env := []string{runAsTroupe + "=1"}
	ensemble, err := servers.StartEnsemble(t.Context(), servers.EnsembleSpec{
		Kind:    servers.Troupe,
		Dir:     t.TempDir(),
		Servers: 3,
		Config:  []string{"peerTimeout=10000"},
		Binary:  binary,
		Env:     env,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, ensemble.Kill()) })
	cli := func(server int, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), binary, append([]string{"cli", "--server", ensemble.Addr(server)}, args...)...)
		cmd.Env = append(os.Environ(), env...)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("troupe cli %v: %v\n%s", args, err, out)
		}
		return string(out)
	}

	leader, err := ensemble.Leader(t.Context())
	require.NoError(t, err)
	cli(leader, "create", "/before", "first")
	require.NoError(t, ensemble.Servers[leader].Kill())
	leader, err = ensemble.Leader(t.Context())
	require.NoError(t, err)
	cli(leader, "create", "/after", "second")
	require.NoError(t, ensemble.Kill())
	require.NoError(t, ensemble.Restart(t.Context()))

	for server := range ensemble.Servers {
		if got := cli(server, "get", "/before") + cli(server, "get", "/after"); got != "first\nsecond\n" {
			t.Errorf("server %d has the values %q, want first and second", server+1, got)
		}
	}
	require.NoError(t, ensemble.CheckNoAlarm())
}
