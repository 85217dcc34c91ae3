package main

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/servers/servertest"
	"troupe/cmd/troupe/output"
	"troupe/wire"
)

// A drill that backs up to production's location gets a timeline of its own, and an unrelated server is refused.
func TestBackup_DrillAndProductionDoNotBlockEachOther(t *testing.T) {
	t.Parallel()
	start := func() *servers.Server { return foreground(t, "admin.serverAddress=127.0.0.1", adminPort(t)) }
	production, drill, empty := start(), start(), start()
	to, emptyBackup := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "backup")
	c := dial(t, optionsOf(production.Addr))
	create(t, c, "/a", wire.ModePersistent)
	expect(t, 0, "has all data", "backup", configOf(production), "--to", to)
	expect(t, 1, "belongs to another ensemble", "backup", configOf(empty), "--to", to)
	expect(t, 0, "has all data", "backup", configOf(empty), "--to", emptyBackup)
	expect(t, 1, "belongs to a different ensemble", "restore", configOf(production), "--from", emptyBackup, "--dry-run")
	expect(t, 1, "has the writes only until", "restore", "--from", to, "--dry-run", "--time", time.Now().Add(time.Hour).Format(time.RFC3339))

	if err := drill.Kill(); err != nil {
		t.Fatal(err)
	}
	expect(t, 0, "has the backup", "restore", configOf(drill), "--from", to, "--replace")
	restart(t, drill)
	create(t, dial(t, optionsOf(drill.Addr)), "/drill", wire.ModePersistent)
	expect(t, 0, "begins timeline 2", "backup", configOf(drill), "--to", to)
	create(t, c, "/b", wire.ModePersistent)
	expect(t, 0, "transactions were added", "backup", configOf(production), "--to", to)
	expect(t, 0, "Timeline 2: ", "backup", "verify", to)
	expect(t, 1, "Choose one with --timeline", "restore", "--from", to, "--dry-run")
	_, out, errs := command(t, "restore", "--from", to, "--dry-run", "--json", "--timeline", "1")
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
			config := []string{"admin.serverAddress=127.0.0.1", adminPort(t), "readonlymode.enabled=true", setting}
			e := startEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: binary(t), Config: config})
			to, cfg := filepath.Join(t.TempDir(), "backup"), configOf(e.Servers[0])
			if err := e.Servers[0].Kill(); err != nil {
				t.Fatal(err)
			}
			settled(t, e)
			expectBackup(t, "This comes from server 2", cfg, "--to", to)
			idle := time.Now()
			expectBackup(t, "transactions were added", cfg, "--to", to)
			expect(t, 0, "can be restored", "restore", "--from", to, "--dry-run", "--time", idle.Format(output.TimeLayout))

			if err := e.Servers[1].Kill(); err != nil {
				t.Fatal(err)
			}
			wait.NoError(t, func() error { // until the last server has gone read-only
				status, out, errs := command(t, "backup", cfg, "--to", to)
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
