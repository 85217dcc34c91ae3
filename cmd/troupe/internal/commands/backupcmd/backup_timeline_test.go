//go:build integration

package backupcmd

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// A drill that backs up to production's location gets a timeline of its own, and an unrelated server is refused.
func TestBackup_DrillAndProductionDoNotBlockEachOther(t *testing.T) {
	t.Parallel()
	start := func() *servers.Server {
		return cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t))
	}
	production, drill, empty := start(), start(), start()
	to, emptyBackup := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "backup")
	c := cmdtest.Dial(t, cmdtest.OptionsOf(production.Addr))
	cmdtest.Create(t, c, "/a", wire.ModePersistent)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(production), "--to", to)
	cmdtest.Expect(t, 1, "belongs to another ensemble", "backup", cmdtest.ConfigOf(empty), "--to", to)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(empty), "--to", emptyBackup)
	cmdtest.Expect(t, 1, "belongs to a different ensemble", "restore", cmdtest.ConfigOf(production), "--from", emptyBackup, "--dry-run")
	cmdtest.Expect(t, 1, "has the writes only until", "restore", "--from", to, "--dry-run", "--time", time.Now().Add(time.Hour).Format(time.RFC3339))

	if err := drill.Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(drill), "--from", to, "--replace")
	cmdtest.Restart(t, drill)
	cmdtest.Create(t, cmdtest.Dial(t, cmdtest.OptionsOf(drill.Addr)), "/drill", wire.ModePersistent)
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(drill), "--to", to)
	cmdtest.Create(t, c, "/b", wire.ModePersistent)
	cmdtest.Expect(t, 0, "transactions were added", "backup", cmdtest.ConfigOf(production), "--to", to)
	cmdtest.Expect(t, 0, "Timeline 2: ", "backup", "verify", to)
	cmdtest.Expect(t, 1, "Choose one with --timeline", "restore", "--from", to, "--dry-run")
	_, out, errs := cmdtest.Run(t, "restore", "--from", to, "--dry-run", "--json", "--timeline", "1")
	var point restorePointJSON
	if err := json.Unmarshal([]byte(out), &point); err != nil || point.Timeline != 1 || wire.Zxid(point.Zxid) < c.LastZxid() || !point.DigestVerified {
		t.Errorf("dry run = %s%s (%v), want the end of timeline 1", out, errs, err)
	}
}

// The servers share an admin port on loopback, so only the quorum port leads to the other members.
func TestBackup_FailsOverThroughQuorumPortAndFailsWithoutQuorum(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for name, setting := range map[string]string{"Secret": "quorumSecret=0123456789abcdefghij", "LocalSessions": "localSessionsEnabled=true"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			config := []string{"admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t), "readonlymode.enabled=true", setting}
			e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t), Config: config})
			to, cfg := filepath.Join(t.TempDir(), "backup"), cmdtest.ConfigOf(e.Servers[0])
			if err := e.Servers[0].Kill(); err != nil {
				t.Fatal(err)
			}
			cmdtest.Settled(t, e)
			cmdtest.ExpectBackup(t, "This comes from server 2", cfg, "--to", to)
			idle := time.Now()
			cmdtest.ExpectBackup(t, "transactions were added", cfg, "--to", to)
			cmdtest.Expect(t, 0, "can be restored", "restore", "--from", to, "--dry-run", "--time", idle.Format(output.TimeLayout))

			if err := e.Servers[1].Kill(); err != nil {
				t.Fatal(err)
			}
			wait.NoError(t, func() error { // until the last server has gone read-only
				status, out, errs := cmdtest.Run(t, "backup", cfg, "--to", to)
				if status == 0 {
					t.Fatalf("a backup without a quorum has succeeded: %s%s", out, errs)
				}
				if !strings.Contains(errs, "the backup is not current") {
					return errors.New(errs)
				}
				return nil
			})
		})
	}
}
