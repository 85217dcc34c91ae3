//go:build integration

package servercmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestAuth_PasswordWorksAndLeavesTheProcessList(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.JaasLines(t, "admin.enableServer=false", "sessionRequireClientSASLAuth=true")...)
	for i, flags := range [][]string{{"--auth", "sasl:bob:bobsecret"}, {"--auth=sasl:bob:bobsecret"}} {
		znode := fmt.Sprint("/n", i)
		shell := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Binary(t), append([]string{"cli", "--server", s.Addr}, flags...)...)
		input, err := shell.StdinPipe()
		require.NoError(t, err)
		require.NoError(t, shell.Start())
		fmt.Fprintln(input, "create", znode)
		wait.Until(t, "the shell has authenticated", func() bool {
			status, _, _ := cmdtest.Run(t, "cli", "--server", s.Addr, "--auth", "sasl:bob:bobsecret", "stat", znode)
			return status == 0
		})
		shown, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", shell.Process.Pid))
		if err != nil || strings.Contains(string(shown), "bobsecret") || !strings.Contains(string(shown), "sasl:bob:") {
			t.Errorf("the process list shows %q, %v", shown, err)
		}
		require.NoError(t, input.Close())
		require.NoError(t, shell.Wait())
	}

	file := filepath.Join(t.TempDir(), "auth")
	require.NoError(t, os.WriteFile(file, []byte("sasl:bob:other \n"), 0o600))
	cmdtest.Expect(t, 1, "ends in a space", "cli", "--server", s.Addr, "--auth-file", file, "ls", "/")
	cmdtest.Expect(t, 1, "ends in a space", "sessions", cmdtest.ConfigOf(s), "--auth-file", file)
}
