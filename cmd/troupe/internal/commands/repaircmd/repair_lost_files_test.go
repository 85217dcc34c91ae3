//go:build integration

package repaircmd

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/events"
	"troupe/actors/telemetry/event"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func skipUnlessLostFilesAreFound(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has abstract sockets")
	}
	t.Parallel()
	// A recursive deletion takes time, so it can also hit the files that the automatic repair has begun to write.
	servertest.ExpectAlarms(t, "disk_lost", "disk_repair", "disk_repair_failed", "latent_damage")
}

func TestLostFiles_CommandsFindTheServerAndKeepItsData(t *testing.T) {
	ways := map[string]func(data string) error{
		"deleted": os.RemoveAll,
		"moved":   func(data string) error { return os.Rename(data, data+".old") },
		"emptied": func(data string) error { return os.RemoveAll(filepath.Join(data, "troupe")) },
	}
	for way, lose := range ways {
		for _, remedy := range []string{"repair", "stop", "SIGTERM"} {
			t.Run(way+"/"+remedy, func(t *testing.T) {
				skipUnlessLostFilesAreFound(t)
				s := cmdtest.StartWithAdminPort(t)
				cfg := filepath.Join(s.Dir, "zoo.cfg")
				cmdtest.Expect(t, 0, "Created /kept", "cli", "-server", s.Addr, "create", "/kept", "value")
				cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cfg)
				wait.NoError(t, func() error { return lose(filepath.Join(s.Dir, "data")) })
				cmdtest.Expect(t, 0, "Code: disk_lost", "status", cfg)
				cmdtest.Expect(t, 1, fmt.Sprintf("process %d runs", s.Pid()), "check", cfg)
				if remedy == "SIGTERM" {
					require.NoError(t, s.Signal(syscall.SIGTERM))
				} else {
					cmdtest.Expect(t, 0, "No write is lost", remedy, cfg)
				}
				if remedy == "repair" {
					cmdtest.Expect(t, 0, "No damage was found", "repair", cfg)
					cmdtest.Expect(t, 0, "Created /later", "cli", "-server", s.Addr, "create", "/later")
					cmdtest.AwaitEvent(t, cfg, "the operator's repair", func(e events.Event) bool { // through the local socket
						return e.Code == event.DiskRepairedByOperator.Code && strings.Contains(e.Text, "rewritten")
					})
					cmdtest.Expect(t, 0, "STOPPED", "stop", cfg)
				}
				cmdtest.Exited(t, s)
				if s.ExitCode() != 0 {
					t.Errorf("exit status = %d, want 0", s.ExitCode())
				}
				cmdtest.Restart(t, s)
				cmdtest.Expect(t, 0, "value", "cli", "-server", s.Addr, "get", "/kept")
			})
		}
	}
}

func TestLostFiles_MemberGetsItsIDBack(t *testing.T) {
	skipUnlessLostFilesAreFound(t)
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{"admin.enableServer=false"}})
	cmdtest.Expect(t, 0, "Created /kept", "cli", "-server", e.Servers[0].Addr, "create", "/kept", "value")
	for _, s := range e.Servers {
		wait.NoError(t, func() error { return os.RemoveAll(filepath.Join(s.Dir, "data")) }) // a new member still creates files
	}
	for _, s := range e.Servers {
		cmdtest.Expect(t, 1, fmt.Sprintf("process %d runs", s.Pid()), "check", filepath.Join(s.Dir, "zoo.cfg"))
		cmdtest.Expect(t, 0, "No write is lost", "repair", filepath.Join(s.Dir, "zoo.cfg"))
	}
	require.NoError(t, e.Kill())
	cmdtest.RestartEnded(t, e)
	cmdtest.Expect(t, 0, "value", "cli", "-server", e.Servers[1].Addr, "get", "/kept")
}

func TestLostFiles_ServerWithTheSamePortIsLeftAlone(t *testing.T) {
	skipUnlessLostFilesAreFound(t)
	s := cmdtest.StartWithAdminPort(t)
	wait.NoError(t, func() error { return os.RemoveAll(filepath.Join(s.Dir, "data")) })
	host, port, err := net.SplitHostPort(s.Addr)
	require.NoError(t, err)
	other := cmdtest.WriteConfig(t, "dataDir="+filepath.Join(s.Dir, "other"), "clientPort="+port, "clientPortAddress="+host)
	cmdtest.Expect(t, 1, "no server runs", "status", other)
	cmdtest.Expect(t, 0, "no server runs", "stop", other)
	cmdtest.Expect(t, 1, "is missing or empty", "repair", other)
	if _, err := os.Stat(filepath.Join(s.Dir, "data")); err == nil || !s.Running() {
		t.Errorf("the server's dataDir: %v, running = %v; want it untouched", err, s.Running())
	}
}

func TestRepair_FailsForMissingOrEmptyDirectory(t *testing.T) {
	withSubdirectory := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(withSubdirectory, "troupe"), 0o700))
	for _, dir := range []string{t.TempDir(), filepath.Join(t.TempDir(), "missing"), withSubdirectory} {
		if status, out, errs := cmdtest.Run(t, "repair", cmdtest.WriteConfig(t, "dataDir="+dir, "clientPort=0")); status != 1 || out != "" {
			t.Errorf("%s: status %d, output %q, errors %q; want status 1 and only an error", dir, status, out, errs)
		}
	}
}
