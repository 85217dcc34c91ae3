//go:build integration

package backupcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/client"
)

// After all servers are killed and restored, they have every write acknowledged before the backup, and no later one.
// Clients that have seen later zxids are served.
func TestBackup_RestoresEnsembleToBackupTime(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t), Config: []string{"admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t)}})
	kill := func() {
		for _, s := range e.Servers {
			if err := s.Kill(); err != nil {
				t.Error(err)
			}
		}
	}
	servers := strings.Split(e.Addrs(), ",")
	c := cmdtest.Dial(t, client.Options{Servers: servers})
	const acknowledged = 50
	for i := range acknowledged {
		cmdtest.Create(t, c, fmt.Sprintf("/n%d", i), wire.ModePersistent)
	}
	to := filepath.Join(t.TempDir(), "backup")
	for _, s := range e.Servers { // all servers have the same admin port, so two of these backups fail over
		cmdtest.ExpectBackup(t, "has all data at zxid", cmdtest.ConfigOf(s), "--to", to)
	}
	cmdtest.Create(t, c, "/later", wire.ModePersistent)
	seen := c.LastZxid()
	cmdtest.AwaitOnAllDisks(t, e, "/later")
	kill()
	for _, s := range e.Servers {
		if status, out, errs := cmdtest.Run(t, "restore", cmdtest.ConfigOf(s), "--from", to); status != 1 || !strings.Contains(errs, "the backup is older") {
			t.Errorf("restore without --replace: status %d, output %s%s; want status 1 and that the backup is older", status, out, errs)
		}
		if status, out, errs := cmdtest.Run(t, "restore", cmdtest.ConfigOf(s), "--from", to, "--replace"); status != 0 || errs != "" {
			t.Fatalf("restore = status %d, %s%s; want success without warnings", status, out, errs)
		}
	}
	cmdtest.RestartEnded(t, e)
	c = cmdtest.ReconnectWithZxid(t, servers, seen)
	for i := range acknowledged {
		path := fmt.Sprintf("/n%d", i)
		if data, _, err := c.Get(wait.WithTimeout(t, cmdtest.Timeout), path, false); err != nil || string(data) != "of "+path {
			t.Errorf("%s = %q, %v, want its data from before the backup", path, data, err)
		}
	}
	if _, _, err := c.Get(wait.WithTimeout(t, cmdtest.Timeout), "/later", false); !errors.Is(err, wire.NoNode) {
		t.Errorf("Get of a znode created after the backup = %v, want NoNode", err)
	}
	cmdtest.Create(t, c, "/next", wire.ModePersistent)
	if c.LastZxid().Epoch() <= seen.Epoch()+1 {
		t.Errorf("the zxid after the restore is %v, want it more than one epoch above %v", c.LastZxid(), seen)
	}
	// If only one server is restored from the backup, that server reports the conflict, and the others keep serving
	// their newer data.
	cmdtest.AwaitOnAllDisks(t, e, "/next")
	if err := e.Servers[0].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Settled(t, e)
	cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(e.Servers[0]), "--from", to, "--replace")
	if err := e.Servers[0].StartWithoutWaiting(); err != nil {
		t.Fatal(err)
	}
	wait.NoError(t, func() error {
		if _, out, errs := cmdtest.Run(t, "status", cmdtest.ConfigOf(e.Servers[0])); !strings.Contains(out+errs, "is serving with a quorum. No data has been overwritten") {
			return fmt.Errorf("status of the restored server: %s%s, want the restore conflict", out, errs)
		}
		return nil
	})
	for _, s := range e.Servers[1:] {
		if _, _, err := cmdtest.ReconnectWithZxid(t, []string{s.Addr}, c.LastZxid()).Get(wait.WithTimeout(t, cmdtest.Timeout), "/next", false); err != nil {
			t.Errorf("%s lacks an acknowledged znode: %v", s.Addr, err)
		}
	}
}

// A refused restore leaves the server's data unchanged.
func TestRestore_RefusalLeavesDataUnchanged(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port)
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}), "/a", wire.ModePersistent)
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	cmdtest.Expect(t, 0, "nothing was written since", "backup", cmdtest.ConfigOf(s), "--to", to)
	cmdtest.Expect(t, 1, "refusing to write to", "backup", cmdtest.ConfigOf(s), "--to", filepath.Dir(to))
	cmdtest.Expect(t, 1, "a server runs on this data directory", "restore", cmdtest.ConfigOf(s), "--from", to, "--replace")
	c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/a", -1); err != nil {
		t.Fatal(err)
	}
	cmdtest.Create(t, c, "/a", wire.ModePersistent)
	other := cmdtest.Foreground(t, "admin.enableServer=false")
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: []string{other.Addr}}), "/a", wire.ModePersistent)
	for _, one := range []*servers.Server{s, other} {
		if err := one.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	cmdtest.Expect(t, 1, "the admin server does not answer", "backup", cmdtest.ConfigOf(s), "--to", to+"2")
	cmdtest.Expect(t, 1, "belongs to a different ensemble", "restore", cmdtest.ConfigOf(other), "--from", to, "--replace")
	cmdtest.Expect(t, 1, "is not a backup", "restore", cmdtest.ConfigOf(s), "--from", t.TempDir(), "--replace")
	cmdtest.Expect(t, 1, "the backup is older", "restore", cmdtest.ConfigOf(s), "--from", to) // recognized as the same ensemble, although backup and server share no znode
	found, err := filepath.Glob(filepath.Join(to, "version-2", "snapshot.*"))
	if err != nil || len(found) != 1 {
		t.Fatalf("got %v, %v, want exactly one file", found, err)
	}
	whole, err := os.ReadFile(found[0])
	if err != nil {
		t.Fatal(err)
	}
	for want, content := range map[string][]byte{
		"but the backup's manifest":   whole[:len(whole)-1],
		"does not match its checksum": append([]byte("x"), whole[1:]...),
	} {
		if err := os.WriteFile(found[0], content, 0o600); err != nil {
			t.Fatal(err)
		}
		cmdtest.Expect(t, 1, want, "restore", cmdtest.ConfigOf(s), "--from", to, "--replace")
	}
	if err := os.Remove(found[0]); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 1, "is missing", "restore", cmdtest.ConfigOf(s), "--from", to, "--replace")
	if names, err := filepath.Glob(filepath.Join(s.Dir, "data", "troupe.*")); err != nil || len(names) > 0 {
		t.Errorf("the data directory has %v (error %v), want nothing that a restore has staged or replaced", names, err)
	}
	left := filepath.Join(s.Dir, "data", "troupe.restoring") // the directory that a killed restore leaves behind
	if err := errors.Join(os.MkdirAll(filepath.Join(left, "troupe", "state"), 0o700)); err != nil {
		t.Fatal(err)
	}
	cmdtest.Restart(t, s)
	if _, _, err := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}).Get(wait.WithTimeout(t, cmdtest.Timeout), "/a", false); err != nil {
		t.Errorf("the server's data after the refused restores: %v", err)
	}
	if _, err := os.Stat(left); !os.IsNotExist(err) {
		t.Errorf("%s is still there: %v", left, err)
	}
}

// A new snapshot is copied if the server's WAL no longer reaches back to the last backup, or the server was restored to
// an earlier state. The gap is reported. Another ensemble's data are refused.
func TestBackup_CopiesSnapshotAfterLogGap(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port)
	add := func(s *servers.Server, path string) wire.Zxid {
		c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
		cmdtest.Create(t, c, path, wire.ModePersistent)
		z := c.LastZxid()
		if err := c.Close(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
			t.Fatal(err)
		}
		return z
	}
	to := filepath.Join(t.TempDir(), "backup")
	first := add(s, "/a")
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	missing := add(s, "/b")
	add(s, "/c")
	writeCheckpoint(t, s)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	data := filepath.Join(s.Dir, "data")
	state, log, _, err := persistence.Open(data, data, persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.Trim(missing+1), log.Close(), state.Close()); err != nil {
		t.Fatal(err)
	}
	cmdtest.Restart(t, s)
	cmdtest.Expect(t, 0, "log does not reach back to the last backup", "backup", cmdtest.ConfigOf(s), "--to", to)
	add(s, "/d")
	cmdtest.Expect(t, 0, "transactions were added", "backup", cmdtest.ConfigOf(s), "--to", to)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 1, "purged its transaction log", "restore", cmdtest.ConfigOf(s), "--from", to, "--zxid", missing.String(), "--replace")
	cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", to, "--zxid", fmt.Sprint(uint64(first)+1), "--replace")
	cmdtest.Restart(t, s)
	add(s, "/e")
	cmdtest.Expect(t, 0, "All data were copied again", "backup", cmdtest.ConfigOf(s), "--to", to)
	for ctx := wait.WithTimeout(t, cmdtest.Timeout); ; { // retry until a backup finds nothing new: closing a session is also a transaction
		_, out, errs := cmdtest.Run(t, "backup", cmdtest.ConfigOf(s), "--to", to)
		if strings.Contains(out, "nothing was written since") {
			break
		}
		if ctx.Err() != nil {
			t.Fatalf("timed out; last output %q, errors %q", out, errs)
		}
	}
	_, h := cmdtest.Changes(t, "/", "--below", "--data", to, "--timeline", "1")
	if len(h.Gaps) != 1 {
		t.Errorf("history = %+v, want one gap", h)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	other := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port)
	add(other, "/z")
	cmdtest.Expect(t, 1, "belongs to another ensemble", "backup", cmdtest.ConfigOf(other), "--to", to)
}

// If the zoo.cfg's server is down or lacks the log, the backup uses another server.
func TestBackup_FailsOverToOtherServers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t)})
	useSeparateAddresses(t, e)
	add := func(path string) wire.Zxid { // waits first, since the server that was just stopped may have been the leader
		cmdtest.Settled(t, e)
		c := cmdtest.Dial(t, cmdtest.OptionsOf(e.Servers[2].Addr))
		cmdtest.Create(t, c, path, wire.ModePersistent)
		return c.LastZxid()
	}
	add("/a")
	to := filepath.Join(t.TempDir(), "backup")
	if err := e.Servers[0].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Settled(t, e)
	cmdtest.ExpectBackup(t, "This comes from server 2, because the backup failed on the servers tried first: server 1: ", cmdtest.ConfigOf(e.Servers[0]), "--to", to)
	add("/b")
	if err := e.Servers[1].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.RestartEnded(t, e)
	last := add("/c")
	for _, s := range e.Servers[:2] {
		cmdtest.Settled(t, e)
		writeCheckpoint(t, s)
		trimTo(t, s, last)
	}
	add("/d")
	cmdtest.ExpectBackup(t, "transactions were added", cmdtest.ConfigOf(e.Servers[0]), "--to", to)
	if _, h := cmdtest.Changes(t, "/", "--below", "--data", to); len(h.Gaps) != 0 || len(h.Changes) < 3 {
		t.Errorf("history = %+v, want at least three changes and no gap", h)
	}
}

// Each server has its own admin port. Given all zoo.cfg files, the backup falls back to the next server.
func TestBackup_FailsOverBetweenServersOnOneMachine(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t)})
	ownAdminPorts(t, e)
	if err := e.Servers[0].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Settled(t, e)
	to := filepath.Join(t.TempDir(), "backup")
	first, second, third := cmdtest.ConfigOf(e.Servers[0]), cmdtest.ConfigOf(e.Servers[1]), cmdtest.ConfigOf(e.Servers[2])
	cmdtest.Expect(t, 1, "is a duplicate", "backup", first, first, "--to", to)
	cmdtest.Expect(t, 0, "This comes from server 2, because the backup failed on the servers tried first: server 1: ", "backup", first, second, third, "--to", to)
	cmdtest.Expect(t, 0, "has all data", "backup", "--config", third, second, "--to", to)
}

// trimTo restarts a server, and removes its WAL before zxid z.
func trimTo(t *testing.T, s *servers.Server, z wire.Zxid) {
	t.Helper()
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	data := filepath.Join(s.Dir, "data")
	state, log, _, err := persistence.Open(data, data, persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.Trim(z), log.Close(), state.Close()); err != nil {
		t.Fatal(err)
	}
	cmdtest.Restart(t, s)
}

// useSeparateAddresses gives each server its own loopback address, so that all can use the same admin port.
func useSeparateAddresses(t *testing.T, e *servers.Ensemble) {
	t.Helper()
	if err := e.Kill(); err != nil {
		t.Fatal(err)
	}
	port := cmdtest.AdminPort(t)
	for i, s := range e.Servers {
		text, err := os.ReadFile(cmdtest.ConfigOf(s))
		if err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(string(text), "\n")
		for j, line := range lines {
			for k, other := range e.Servers {
				if strings.HasPrefix(line, fmt.Sprintf("server.%d=", k+1)) {
					lines[j] = strings.Replace(line, "127.0.0.1", fmt.Sprintf("127.0.0.%d", k+1), 1) + ";" + other.Addr
				}
			}
		}
		lines = append(lines, port, fmt.Sprintf("admin.serverAddress=127.0.0.%d", i+1), "")
		if err := os.WriteFile(cmdtest.ConfigOf(s), []byte(strings.Join(lines, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmdtest.RestartEnded(t, e)
}
