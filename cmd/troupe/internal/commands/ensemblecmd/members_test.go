//go:build integration

package ensemblecmd

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// TestMembers_CanBeListedRemovedAddedAndReplaced lists, removes, adds and replaces servers. The server lines have no
// client ports: each zoo.cfg has a clientPort
// of its own.
func TestMembers_CanBeListedRemovedAddedAndReplaced(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t,
		servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{"reconfigEnabled=true", "skipACL=yes", "admin.enableServer=false"}})
	one := e.Servers[0].Addr
	var all []string
	for _, s := range e.Servers {
		all = append(all, s.Addr)
	}
	config := func() string {
		_, out, _ := cmdtest.Run(t, "cli", "--server", one, "config")
		return out
	}
	_, port, _ := strings.Cut(all[2], ":")
	third := regexp.MustCompile(`server\.(3=[^;\n]*)`).FindStringSubmatch(config())[1] + ";" + port

	cmdtest.Expect(t, 0, "leader", "ensemble", "members", "--server", one) // the leader knows the state of servers whose port is not known
	wait.NoError(t, func() error {                                         // the command does not wait long for a server's answer
		status, out, errs := cmdtest.Run(t, "ensemble", "members", "--server", strings.Join(all, ","))
		if status != 0 || strings.Count(out, "follower") != 2 || strings.Count(out, "leader") != 1 {
			return fmt.Errorf("status %d, %s%s", status, out, errs)
		}
		return nil
	})
	cmdtest.Expect(t, 0, "removed: 3", "ensemble", "remove", "3", "--server", one)
	// Restart servers 2 and 3. The zoo.cfg of server 2 still lists the removed server 3, which may follow the leader as
	// a non-member.
	for _, s := range e.Servers[1:] {
		cmdtest.Restart(t, s)
	}
	cmdtest.Settled(t, e)
	_, second, _ := strings.Cut(all[1], ":")
	cmdtest.Expect(t, 1, "belongs to server 2, not to server 3", "ensemble", "add", strings.ReplaceAll(third, ";"+port, ";"+second), "--server", one)
	cmdtest.Expect(t, 0, "server 3 has been added", "ensemble", "add", "server."+third, "--server", one)

	cmdtest.Settled(t, e)
	if err := e.Servers[1].Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Settled(t, e) // the leader may have been the one that was killed
	before := config()
	ports, err := servers.ReserveFreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	delay := time.Second
	wait.NoError(t, func() error { // retry with a longer --wait, which may expire before the command has probed the new server
		status, out, errs := cmdtest.Run(t, "ensemble", "replace", fmt.Sprintf("2=127.0.0.1:%d:%d;%d", ports[0], ports[1], ports[2]),
			"--server", one, "--wait", delay.String())
		delay += time.Second
		if status != 1 || !strings.Contains(errs, "server 2 cannot be reached") {
			return fmt.Errorf("status %d, %s%s", status, out, errs)
		}
		return nil
	})
	if after := config(); after != before {
		t.Errorf("the list names a server that does not run:\n%s", after)
	}
}
