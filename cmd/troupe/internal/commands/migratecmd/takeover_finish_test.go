//go:build integration

package migratecmd

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// migrated is a stopped standalone server that has imported files in ZooKeeper's format.
type migrated struct {
	cfg, dataDir, address string
}

func newMigrated(t *testing.T) migrated {
	cfg, dataDir := cmdtest.BackgroundConfig(t)
	c, err := config.LoadPartial(cfg)
	require.NoError(t, err)
	m := migrated{cfg: cfg, dataDir: dataDir, address: fmt.Sprint("127.0.0.1:", c.ClientPort)}
	cmdtest.Expect(t, 0, "", "start", cfg)
	cmdtest.Expect(t, 0, "", "cli", "--server", m.address, "create", "/old", "value")
	cmdtest.Expect(t, 1, "its data do not come from ZooKeeper", "takeover", cfg, "--finish")
	cmdtest.Expect(t, 0, "", "stop", cfg)
	cmdtest.Expect(t, 0, "", "export", cfg, "--to", dataDir)
	require.NoError(t, os.RemoveAll(c.StateDir()))
	require.NoError(t, os.RemoveAll(c.LogDir()))
	cmdtest.Expect(t, 1, "no server runs", "takeover", cfg, "--finish")
	cmdtest.Expect(t, 0, "", "start", cfg)
	cmdtest.Expect(t, 0, "", "stop", cfg)
	return m
}

func (m migrated) wantDisabled(t *testing.T, want bool) {
	t.Helper()
	if info, err := os.Stat(filepath.Join(m.dataDir, "version-2")); err != nil || info.Mode().IsRegular() != want {
		t.Fatalf("version-2 is %v (%v), want a plain file = %t", info, err, want)
	}
}

func TestFinish_LeavesAFileThatHarmsNoCommand(t *testing.T) {
	t.Parallel()
	m, backups := newMigrated(t), t.TempDir()
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "Nothing has changed", "takeover", m.cfg, "--finish", "--dry-run")
	m.wantDisabled(t, false)
	for range 2 {
		cmdtest.Expect(t, 0, "Finished", "takeover", m.cfg, "--finish")
		m.wantDisabled(t, true)
	}
	cmdtest.Expect(t, 1, "--unfinish", "takeover", m.cfg, "--undo")
	for _, command := range [][]string{
		{"restart"}, {"status"}, {"ensemble", "health"}, {"backup", "--to", backups}, {"stop"}, {"check"}, {"repair"},
		{"export", "--to", t.TempDir()}, {"compare", backups}, {"restore", "--from", backups, "--replace"},
	} {
		if status, out, errs := cmdtest.Run(t, append(command, m.cfg)...); status != 0 || strings.Contains(out+errs, "not a directory") {
			t.Errorf("%v: status %d, want 0: %s%s", command, status, out, errs)
		}
		m.wantDisabled(t, true)
	}
	cmdtest.Expect(t, 1, "retired ZooKeeper", "export", m.cfg, "--to", m.dataDir)

	require.NoError(t, os.RemoveAll(filepath.Join(m.dataDir, "troupe")))
	cmdtest.Expect(t, 0, "", "check", m.cfg)
	cmdtest.Expect(t, 0, "", "restore", m.cfg, "--from", backups)
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "value", "cli", "--server", m.address, "get", "/old")

	cmdtest.Expect(t, 0, "is restored", "takeover", m.cfg, "--unfinish")
	m.wantDisabled(t, false)
	cmdtest.Expect(t, 0, "Nothing to reverse", "takeover", m.cfg, "--unfinish")
}

func TestFinish_IsReportedOnceItIsUndone(t *testing.T) {
	t.Parallel()
	m := newMigrated(t)
	awaitWarning := func(want bool) {
		t.Helper()
		wait.NoError(t, func() error { // without the zoo.cfg, only the server can know
			status, out, errs := cmdtest.Run(t, "ensemble", "health", "--server", m.address)
			if status != 0 || strings.Contains(out+errs, "is not retired") != want {
				return fmt.Errorf("status %d, want 0 and a warning = %t: %s%s", status, want, out, errs)
			}
			return nil
		})
	}
	cmdtest.Expect(t, 1, "does not serve", "takeover", m.cfg, "--dry-run")
	cmdtest.Expect(t, 0, "", "start", m.cfg)
	cmdtest.Expect(t, 0, "--finish", "takeover", m.cfg, "--dry-run")
	cmdtest.Expect(t, 0, "Finished", "takeover", m.cfg, "--finish")
	cmdtest.Expect(t, 0, "This machine is finished", "takeover", m.cfg, "--dry-run")
	awaitWarning(false)
	old := filepath.Join(m.dataDir, "version-2")
	require.NoError(t, os.Remove(old))
	require.NoError(t, os.Mkdir(old, 0o755))
	awaitWarning(true)
}

// answerLikeZooKeeper answers every four-letter word with one text, until the listener is closed.
func answerLikeZooKeeper(t *testing.T, address, answer string) net.Listener {
	l, err := net.Listen("tcp", address)
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if _, err := io.ReadFull(conn, make([]byte, len("srvr"))); err == nil {
				fmt.Fprint(conn, answer)
			}
			conn.Close()
		}
	}()
	return l
}

func TestFinish_CommandsFailWhileZooKeeperHasThePortAndTheServerWaitsForIt(t *testing.T) {
	t.Parallel()
	m := newMigrated(t)
	old := answerLikeZooKeeper(t, m.address, "Zookeeper version: 3.9.6-abc\nZxid: 0x5\nMode: standalone\nNode count: 5\n")
	wantFailures := func() {
		for _, command := range [][]string{{"status"}, {"takeover", "--dry-run"}, {"takeover", "--finish"}, {"ensemble", "health"}} {
			if status, out, errs := cmdtest.Run(t, append(command, m.cfg)...); status == 0 || !strings.Contains(out+errs, "stop ZooKeeper") {
				t.Errorf("%v: status %d, want a failure that says to stop ZooKeeper: %s%s", command, status, out, errs)
			}
		}
	}
	wantFailures()
	cmdtest.Run(t, "start", m.cfg, "--wait", "3s") // longer than another server waits for its port
	wantFailures()
	m.wantDisabled(t, false)
	if _, runs, err := daemon.LockHolderIgnoringKilled(m.dataDir); !runs {
		t.Fatalf("the server has not waited for its port (%v): %s", err, daemon.ExitReason(m.dataDir))
	}
	require.NoError(t, old.Close())
	wait.Until(t, "the server serves", func() bool {
		status, _, _ := cmdtest.Run(t, "status", m.cfg)
		return status == 0
	})
}
