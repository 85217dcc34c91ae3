//go:build integration

package ensemblecmd

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// startNewMember starts an empty server whose zoo.cfg has the given server.N lines, with its own in addition to or in
// place of the line of that id. It returns its line, as 'troupe ensemble add' takes it.
func startNewMember(t *testing.T, id int, serverLines string) (line string) {
	t.Helper()
	line, _ = startNewMemberWithConfig(t, id, serverLines)
	return line
}

// startNewMemberWithConfig is like startNewMember, and also returns the path of the zoo.cfg.
func startNewMemberWithConfig(t *testing.T, id int, serverLines string) (line, config string) {
	t.Helper()
	ports, err := servers.ReserveFreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	line = fmt.Sprintf("%d=127.0.0.1:%d:%d;%d", id, ports[0], ports[1], ports[2])
	others := regexp.MustCompile(fmt.Sprintf(`(?m)^(server\.%d=|version=).*$`, id)).ReplaceAllString(serverLines, "")
	config = filepath.Join(dir, "zoo.cfg")
	for path, text := range map[string]string{
		filepath.Join(dir, "myid"): fmt.Sprint(id),
		config: strings.Join([]string{"dataDir=" + dir, "initLimit=10", "syncLimit=5", "admin.enableServer=false",
			cmdtest.LongPeerTimeout, cmdtest.SuperDigest, others, "server." + line}, "\n"),
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		if status, _, errs := cmdtest.Run(t, "stop", config); status != 0 { // in this process, because the test's context has ended
			t.Error(errs)
		}
	})
	cmdtest.Expect(t, 0, "STARTED", "start", config)
	return line, config
}

func TestMembers_OperatorChangesAStaticEnsembleWhileClientsCannot(t *testing.T) {
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{cmdtest.SuperDigest, "skipACL=yes", "admin.enableServer=false"}})
	first, addr := cmdtest.ConfigOf(e.Servers[0]), e.Servers[0].Addr
	membership := func() string {
		_, out, _ := cmdtest.Run(t, "cli", "--server", addr, "config")
		return out
	}
	for _, m := range cmdtest.CommandJSON[memberList](t, 0, "ensemble", "members", first).Members {
		if want := e.Servers[m.ID-1].Addr; !strings.HasSuffix(want, fmt.Sprint(":", m.ClientPort)) {
			t.Errorf("server %d has client port %d, want that of %s", m.ID, m.ClientPort, want)
		}
	}
	if err := e.Servers[1].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Settled(t, e)
	cmdtest.Expect(t, 1, "was killed", "status", cmdtest.ConfigOf(e.Servers[1]))

	replacement := startNewMember(t, 2, membership())
	cmdtest.Expect(t, 1, "only a super user", "ensemble", "replace", replacement, "--server", addr)
	cmdtest.Expect(t, 0, "the new server serves", "ensemble", "replace", replacement, first)
	wait.NoError(t, func() error {
		if status, out, _ := cmdtest.Run(t, "ensemble", "health", first); status != 0 {
			return fmt.Errorf("not healthy: %s", out)
		}
		return nil
	})
	cmdtest.Expect(t, 1, "disabled", "cli", "--server", addr, "--auth", "digest:super:test", "reconfig", "-remove", "3")

	if os.Getenv("TROUPE_LONG") == "" {
		return // the new voter first waits in vain to sync as a non-member
	}
	cmdtest.Expect(t, 0, "server 4 has been added", "ensemble", "add", startNewMember(t, 4, membership()), "--server", addr, "--auth", "digest:super:test")
	if list := membership(); strings.Count(list, "participant") != 4 {
		t.Errorf("want four voters:\n%s", list)
	}
	cmdtest.Expect(t, 0, "removed: 4", "ensemble", "remove", "4", first)
}

func TestMembers_ReplaceWorksWithLocalSessions(t *testing.T) {
	t.Parallel()
	const local = "localSessionsEnabled=true"
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{cmdtest.SuperDigest, local}})
	first := cmdtest.ConfigOf(e.Servers[0])
	_, membership, _ := cmdtest.Run(t, "cli", "--server", e.Servers[0].Addr, "config")
	cmdtest.Expect(t, 1, "is standalone or belongs to another ensemble", "ensemble", "add", "4=127.0.0.1:1:2;"+cmdtest.Foreground(t).Addr, first)
	if err := e.Servers[1].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Settled(t, e)
	cmdtest.Expect(t, 0, "the new server serves", "ensemble", "replace", startNewMember(t, 2, membership+"\n"+local), first)
}

func TestMembers_AddWorksWithLocalSessionsThatMustAuthenticate(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for name, test := range map[string]struct{ config, acl string }{
		"enforced authentication": {"enforce.auth.enabled=true\nenforce.auth.schemes=digest", "world:anyone:r"},
		"private membership":      {"", "auth::r"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const super = "--auth=digest:super:test"
			config := "localSessionsEnabled=true\n" + test.config
			start := func() *servers.Server {
				s := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{cmdtest.SuperDigest, config}}).Servers[0]
				cmdtest.Expect(t, 0, "", "cli", super, "--server", s.Addr, "setAcl", "/zookeeper/config", test.acl)
				return s
			}
			ours := start()
			foreign := start()
			_, membership, _ := cmdtest.Run(t, "cli", super, "--server", ours.Addr, "config")
			cmdtest.Expect(t, 1, "belongs to another ensemble", "ensemble", "add", "4=127.0.0.1:1:2;"+foreign.Addr, super, "--server", ours.Addr)
			cmdtest.Expect(t, 0, "server 4", "ensemble", "add", startNewMember(t, 4, membership+"\n"+config), super, "--server", ours.Addr)
			cmdtest.Expect(t, 1, "pass --auth", "ensemble", "remove", "4", cmdtest.ConfigOf(ours))
		})
	}
}
