//go:build integration

package backupcmd

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// ownAdminPorts gives each server of an ensemble its own admin port.
func ownAdminPorts(t *testing.T, e *servers.Ensemble) {
	t.Helper()
	if err := e.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, s := range e.Servers {
		text, err := os.ReadFile(cmdtest.ConfigOf(s))
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, "\n"+cmdtest.AdminPort(t)+"\nadmin.serverAddress=127.0.0.1\n"...)
		if err := os.WriteFile(cmdtest.ConfigOf(s), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmdtest.RestartEnded(t, e)
}

// Backups are taken from each server in turn while clients write and servers and backups are killed. An ensemble
// restored to a zxid has every write acknowledged up to it, and no later one.
func TestBackup_KeepsAcknowledgedWritesDespiteKills(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const rounds = 3
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t)})
	ownAdminPorts(t, e)
	l := cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(e.Addrs(), ","), Writers: 3, MaxInFlight: 2})
	to := filepath.Join(t.TempDir(), "-백업 1*")
	backUp(t, e.Servers[0], to)
	for round := range rounds {
		from, victim := e.Servers[round%3], e.Servers[(round+1)%3]
		cut := exec.Command(cmdtest.Binary(t), "backup", cmdtest.ConfigOf(from), "--to", to)
		if err := cut.Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(rand.N(60 * time.Millisecond)) // so that the kill comes at any point of the backup
		if err := errors.Join(cut.Process.Kill(), victim.Kill()); err != nil {
			t.Fatal(err)
		}
		_ = cut.Wait() // the backup was killed, or had just finished
		backUp(t, from, to)
		cmdtest.RestartEnded(t, e)
	}
	if err := l.AwaitWritesPerWriter(wait.WithTimeout(t, cmdtest.Timeout), 1); err != nil {
		t.Fatal(err)
	}
	var some wire.Zxid // a zxid inside the backup, neither its first nor its last
	for _, a := range l.RequestLogs() {
		some = max(some, a.LastAckedZxid())
	}
	backUp(t, e.Servers[rounds%3], to)
	cmdtest.StopLoad(t, l)
	l.Abandon()
	t.Logf("%v; restoring to %v", l, some)
	if at := restoreAll(t, e, l, to, "--zxid", some.String()); at != some {
		t.Errorf("restored to %v, want %v", at, some)
	}
	if at := restoreAll(t, e, l, to); at < some {
		t.Errorf("the backup ends at %v, want at least %v, which was acknowledged before it began", at, some)
	}
}

// restoreAll restores a backup on all servers, and returns the restored zxid. It checks that the servers have all
// writes up to that zxid, and no later one.
func restoreAll(t *testing.T, e *servers.Ensemble, l *clients.Load, from string, more ...string) (at wire.Zxid) {
	t.Helper()
	if err := e.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, s := range e.Servers {
		status, out, errs := cmdtest.Run(t, append([]string{"restore", cmdtest.ConfigOf(s), "--from", from, "--replace"}, more...)...)
		_, zxid, _ := strings.Cut(out, "has the backup of zxid ")
		if _, err := fmt.Sscanf(zxid, "0x%x", &at); status != 0 || err != nil {
			t.Fatalf("restore = status %d, %v: %s%s; want success and a zxid", status, err, out, errs)
		}
	}
	cmdtest.RestartEnded(t, e)
	cmdtest.HasWrites(t, cmdtest.ReconnectWithZxid(t, strings.Split(e.Addrs(), ","), 0).Server(), l.LogsAfterRestore(at))
	return at
}

// backUp takes a backup, retrying while there is no leader. The test fails if the backup copies a new snapshot.
func backUp(t *testing.T, s *servers.Server, to string) {
	t.Helper()
	wait.NoError(t, func() error {
		status, out, errs := cmdtest.CaughtUp(t, cmdtest.ConfigOf(s), "--to", to)
		if strings.Contains(out, "copied again") {
			t.Errorf("got %q, want an incremental backup", out)
		}
		if status != 0 {
			return fmt.Errorf("the backup failed: %s%s", out, errs)
		}
		return nil
	})
}
