//go:build integration

package servercmd

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// Configuration management edits the file first, and restarts the server later.
func TestEditedConfig_CommandsJudgeTheServerByWhatItUses(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has abstract sockets")
	}
	t.Parallel()
	s := cmdtest.StartWithAdminPort(t)
	cfg, data, elsewhere := cmdtest.ConfigOf(s), filepath.Join(s.Dir, "data"), t.TempDir()
	original, err := os.ReadFile(cfg)
	require.NoError(t, err)
	edit := func(lines string) { cmdtest.WriteAtomically(t, cfg, string(original)+"\n"+lines+"\n") }
	cmdtest.Expect(t, 0, "Created /kept", "cli", "-server", s.Addr, "create", "/kept", "value")

	moveLog := fmt.Sprintf("move %s/troupe/log* into %s/troupe/", data, elsewhere)
	for lines, advice := range map[string]string{
		"dataLogDir=" + elsewhere:                            moveLog,
		"dataDir=" + elsewhere:                               fmt.Sprintf("move the content of %s to %s,", data, elsewhere),
		"dataDir=" + elsewhere + "/new\ndataLogDir=" + data:  fmt.Sprintf("move %s/new/troupe/log* into %s/troupe/", elsewhere, data),
		fmt.Sprint("clientPort=", cmdtest.FreeBase(t)):       "",
		"clientPortAddress=127.0.0.2":                        "",
		fmt.Sprint("secureClientPort=", cmdtest.FreeBase(t)): "",
		fmt.Sprint("admin.serverPort=", cmdtest.FreeBase(t)): "",
		"admin.commandURL=/other":                            "",
		"dynamicConfigFile=" + elsewhere + "/zoo.cfg.absent": "",
	} {
		t.Log(lines)
		edit(lines)
		status, out, errs := cmdtest.Run(t, "status", cfg)
		if status != 0 || !strings.Contains(out, "Mode: standalone") || strings.Contains(out, "Code:") || !strings.Contains(out, advice) {
			t.Errorf("troupe status: status %d, output %q, errors %q; want a serving server, and %q", status, out, errs, advice)
		}
		cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cfg)
		if advice != "" {
			cmdtest.Expect(t, 1, advice, "check", cfg)
			cmdtest.Expect(t, 1, advice, "restart", cfg)
			cmdtest.Expect(t, 0, "No damage was found", "repair", cfg)
			cmdtest.Expect(t, 0, "/kept", "log", "/kept", "--config", cfg)
			cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", filepath.Join(s.Dir, "backup"))
		}
	}
	if left, err := os.ReadDir(elsewhere); err != nil || len(left) > 0 {
		t.Fatalf("the new directory has %v, %v; want it untouched", left, err)
	}

	edit("dataLogDir=" + elsewhere)
	if status, out, errs := cmdtest.Run(t, "stop", cfg); status != 0 || out != "Stopping troupe ... STOPPED\n" {
		t.Fatalf("troupe stop: status %d, output %q, errors %q; want only a stop", status, out, errs)
	}
	cmdtest.Exited(t, s)
	require.NoError(t, os.Mkdir(filepath.Join(elsewhere, "troupe"), 0o755))
	require.NoError(t, os.Rename(filepath.Join(data, "troupe", "log"), filepath.Join(elsewhere, "troupe", "log")))
	cmdtest.Restart(t, s)
	cmdtest.Expect(t, 0, "value", "cli", "-server", s.Addr, "get", "/kept")

	edit("dataDir=" + t.TempDir())
	cmdtest.Expect(t, 0, "STOPPED", "stop", cfg)
	cmdtest.Exited(t, s)
}
