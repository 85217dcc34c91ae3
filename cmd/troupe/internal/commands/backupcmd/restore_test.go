//go:build integration

package backupcmd

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// The server's clock is a day ahead during one write. The times after it could mean two points, so a restore lists
// both, and the later one has exactly the writes up to that time.
func TestRestore_ToTimeAsksAfterClockJump(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	program := servertest.FaultInjectionBinary(t)
	if err := servers.CheckFaultInjectionBuild(program); err != nil {
		t.Fatal(err)
	}
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: program, Config: []string{"admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t)}})
	c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
	cmdtest.Create(t, c, "/a", wire.ModePersistent)
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	inject := func(command string) {
		if err := s.InjectFault(command); err != nil {
			t.Fatal(err)
		}
	}
	inject("clock +24h")
	cmdtest.Create(t, c, "/jumped", wire.ModePersistent)
	inject("clock ok")
	const writes = 20
	var between time.Time
	for i := range writes {
		if i == writes/2 {
			_, stat, err := c.Get(wait.WithTimeout(t, cmdtest.Timeout), fmt.Sprintf("/n%d", i-1), false)
			if err != nil {
				t.Fatal(err)
			}
			for between = time.UnixMilli(stat.Ctime); !time.Now().After(between.Add(time.Millisecond)); {
				continue // the next transaction has a later time
			}
		}
		cmdtest.Create(t, c, fmt.Sprintf("/n%d", i), wire.ModePersistent)
	}
	end := time.Now()
	cmdtest.Expect(t, 0, "transactions were added", "backup", cmdtest.ConfigOf(s), "--to", to)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "the leader's clock stepped back by", "backup", "verify", to)
	for when, want := range map[time.Time]int{end: writes, between: writes / 2} {
		status, out, errs := cmdtest.Run(t, "restore", cmdtest.ConfigOf(s), "--from", to, "--replace", "--time", when.Format("2006-01-02 15:04:05.000"))
		candidates := regexp.MustCompile(`--zxid (\S+) .*by its timestamp`).FindAllStringSubmatch(errs, -1)
		if status != 1 || len(candidates) != 2 {
			t.Fatalf("got status %d, %s%s; want 1 and two candidates", status, out, errs)
		}
		cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", to, "--replace", "--zxid", candidates[1][1])
		cmdtest.Restart(t, s)
		names, _, err := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}).Children(wait.WithTimeout(t, cmdtest.Timeout), "/", false)
		if err != nil || len(names) != want+3 { // plus the znodes "zookeeper", "a" and "jumped"
			t.Errorf("at %v there are %d of %d znodes, %v", when, len(names)-3, want, err)
		}
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// A server added by reconfig is in no other server's zoo.cfg. It stays a member after a restore, and after the restore
// is undone.
func TestRestore_KeepsReconfiguredMembership(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t), Config: []string{"reconfigEnabled=true", "skipACL=yes"}})
	ownAdminPorts(t, e)
	first, third := e.Servers[0], e.Servers[2]
	_, list, _ := cmdtest.Run(t, "cli", "--server", first.Addr, "config")
	_, port, _ := strings.Cut(third.Addr, ":")
	line := regexp.MustCompile(`server\.(3=[^;\n]*)`).FindStringSubmatch(list)[1] + ";" + port
	cmdtest.Expect(t, 0, "removed: 3", "ensemble", "remove", "3", "--server", first.Addr)
	cmdtest.Settled(t, e)
	cmdtest.Expect(t, 0, "zoo.cfg of every other server; a server needs the line if it ever starts with an empty disk:\nserver."+line[:2],
		"ensemble", "add", line, "--server", first.Addr)
	cmdtest.Settled(t, e)
	for _, s := range e.Servers[:2] {
		text, err := os.ReadFile(cmdtest.ConfigOf(s))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(cmdtest.ConfigOf(s), regexp.MustCompile(`(?m)^server\.3=.*\n`).ReplaceAll(text, nil), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: []string{first.Addr}}), "/a", wire.ModePersistent)
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.ExpectBackup(t, "has all data", cmdtest.ConfigOf(first), "--to", to)
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: []string{first.Addr}}), "/later", wire.ModePersistent)
	cmdtest.AwaitOnAllDisks(t, e, "/later")
	from := []string{to, to, to}
	for _, want := range []string{"[a, zookeeper]", "[a, later, zookeeper]"} {
		if err := e.Kill(); err != nil {
			t.Fatal(err)
		}
		for i, s := range e.Servers {
			status, out, errs := cmdtest.Run(t, "restore", cmdtest.ConfigOf(s), "--from", from[i], "--replace")
			back := regexp.MustCompile(` --from (\S+) --replace\n`).FindStringSubmatch(out)
			if status != 0 || back == nil || (i < 2) != strings.Contains(out, "Add to zoo.cfg:\nserver.3=") {
				t.Fatalf("got status %d, %s%s; want 0, an undo command, and server.3 listed where the zoo.cfg lacks it", status, out, errs)
			}
			from[i] = back[1]
		}
		cmdtest.RestartEnded(t, e)
		cmdtest.Expect(t, 0, want, "cli", "--server", first.Addr, "ls", "/")
		list, stat, err := cmdtest.Dial(t, client.Options{Servers: []string{third.Addr}}).Get(wait.WithTimeout(t, cmdtest.Timeout), "/zookeeper/config", false)
		if err != nil || strings.Count(string(list), "server.") != 3 || time.Since(time.UnixMilli(stat.Mtime)) > time.Hour {
			t.Errorf("/zookeeper/config after the restore has mtime %v and content\n%s\n(error %v), want a recent one with 3 servers",
				time.UnixMilli(stat.Mtime), list, err)
		}
		cmdtest.ExpectBackup(t, "has all data", cmdtest.ConfigOf(first), "--to", to)
	}
}

// An ensemble is restored a second time, but one server with later writes is left out. In any start order, the backup
// is served, and that server keeps its data and reports why it does not join.
func TestRestore_UnrestoredServerCannotJoin(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t)})
	ownAdminPorts(t, e)
	to := filepath.Join(t.TempDir(), "backup")
	cmdtest.ExpectBackup(t, "has all data", cmdtest.ConfigOf(e.Servers[0]), "--to", to)
	restore := func(servers []*servers.Server) {
		if err := e.Kill(); err != nil {
			t.Fatal(err)
		}
		for _, s := range servers {
			cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", to, "--replace")
		}
	}
	restore(e.Servers)
	cmdtest.RestartEnded(t, e)
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: strings.Split(e.Addrs(), ",")}), "/later", wire.ModePersistent)
	cmdtest.AwaitOnAllDisks(t, e, "/later")
	restore(e.Servers[:2])
	says := func(s *servers.Server, serving bool, want string) {
		wait.NoError(t, func() error {
			if status, out, errs := cmdtest.Run(t, "status", cmdtest.ConfigOf(s)); serving != (status == 0) || !strings.Contains(out+errs, want) {
				return fmt.Errorf("the status is %d, %q, %q", status, out, errs)
			}
			return nil
		})
	}
	order := rand.Perm(3)
	for i, one := range order {
		s := e.Servers[one]
		cmdtest.KillAtEnd(t, filepath.Join(s.Dir, "data"))
		cmdtest.Expect(t, 0, "STARTED", "start", cmdtest.ConfigOf(s))
		if i == 0 {
			says(s, false, "connection refused at")
		}
	}
	t.Logf("started in the order %v", order)
	for _, s := range e.Servers[:2] {
		says(s, true, "server 3 still has the data from before that")
		if _, err := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}).Exists(t.Context(), "/later", false); !errors.Is(err, wire.NoNode) {
			t.Errorf("Exists of a znode created after the backup = %v, want NoNode", err)
		}
	}
	says(e.Servers[2], false, "from a backup")
}
