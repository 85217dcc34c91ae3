//go:build integration

package ensemblecmd

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestEnsemble_SurvivesLeaderKillAndStopsCleanly(t *testing.T) {
	t.Parallel()
	e := cmdtest.StartLocal(t)
	leader, err := strconv.Atoi(e.Wait(`^server\.(\d)  127\.0\.0\.1:\d+  leader$`)[1])
	if err != nil {
		t.Fatal(err)
	}
	e.Wait(fmt.Sprintf(`^All serve: troupe cli --server 127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d$`, e.Base, e.Base+1, e.Base+2))
	cmdtest.Expect(t, 0, "Mode: leader\n", "status", filepath.Join(e.Dir, fmt.Sprintf("server.%d", leader), "zoo.cfg"))
	cmdtest.Expect(t, 0, "Mode: follower\n", "status", filepath.Join(e.Dir, fmt.Sprintf("server.%d", leader%3+1), "zoo.cfg"))
	if err := syscall.Kill(e.Pids[leader-1], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	e.Wait(fmt.Sprintf(`^server\.[^%d]  127\.0\.0\.1:\d+  leader$`, leader))
	killed := filepath.Join(e.Dir, fmt.Sprintf("server.%d", leader))
	cmdtest.KillAtEnd(t, filepath.Join(killed, "data"))                          // the restarted server is not a child of 'troupe ensemble', so the test must kill it
	cmdtest.Expect(t, 0, "STARTED\n", "start", filepath.Join(killed, "zoo.cfg")) // restart the killed server with the command that 'troupe ensemble' suggests
	e.Wait(fmt.Sprintf(`^server\.%d  127\.0\.0\.1:\d+  follower$`, leader))
	e.Pids[leader-1] = cmdtest.Holder(t, filepath.Join(killed, "data"))
	if err := e.Child.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	select {
	case <-e.Child.Exited():
	case <-time.After(cmdtest.Timeout):
		t.Fatal("timed out waiting for 'troupe ensemble' to exit")
	}
	if e.Child.ExitCode() != 0 {
		t.Errorf("exit status = %d, want 0", e.Child.ExitCode())
	}
	for _, pid := range e.Pids {
		cmdtest.AwaitExit(t, pid)
	}
}

func TestEnsemble_PrintedAddressesSurviveLossOfServer1(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	e := cmdtest.StartLocal(t)
	consoles := strings.Split(e.Wait(`^Web console: (.*)$`)[1], " or ")
	variable := e.Wait(`^export (TROUPE_SERVER=\S+)$`)[1]
	e.Wait(`^All serve: `)
	require.NoError(t, syscall.Kill(e.Pids[0], syscall.SIGKILL))
	config := e.Wait(`^server\.1 was killed by SIGKILL\. To start it again: troupe start (\S+)$`)[1]

	dir := t.TempDir()
	for _, c := range []struct{ command, want string }{
		{"ensemble health", "degraded: 2 of 3"},
		{"ensemble members", strconv.Itoa(e.Base)},
		{"cli put /app marker", ""},
		{"cli cat /app", "marker"},
		{"lock /lock -- echo locked", "locked"},
		{"log /app", "create"},
		{"export --path /app", "marker"},
		{"events", "leader"},
		{"sessions", "SESSION"},
		{"backup --to backup", "has all data"},
		{"restore --path /app --from backup", "1 identical"},
	} {
		wait.NoError(t, func() error { // server 1 may have been the leader
			out, err := cmdtest.RunWithEnvironment(t, dir, []string{variable}, strings.Fields(c.command)...)
			isDegraded := c.command == "ensemble health"
			if !strings.Contains(out, c.want) || strings.Contains(out, "pass a zoo.cfg") || (err != nil) != isDegraded {
				return fmt.Errorf("troupe %s: %v, want %q in: %s", c.command, err, c.want, out)
			}
			return nil
		})
	}
	page, err := http.Get(consoles[1])
	require.NoError(t, err)
	require.NoError(t, page.Body.Close())
	if page.StatusCode != http.StatusOK {
		t.Errorf("the console at %s answers %s", consoles[1], page.Status)
	}

	data := filepath.Join(filepath.Dir(config), "data")
	cmdtest.KillAtEnd(t, data)
	cmdtest.Expect(t, 0, "STARTED\n", "start", config)
	e.Wait(`^server\.1  \S+  follower$`)
	require.NoError(t, syscall.Kill(cmdtest.Holder(t, data), syscall.SIGKILL))
	e.Wait(`^server\.1 was killed\. To start it again: `)
}

// Servers that were all stopped for a restore rejoin the local ensemble.
func TestEnsemble_RestoredServersRejoin(t *testing.T) {
	t.Parallel()
	e, saved := cmdtest.StartLocal(t), filepath.Join(t.TempDir(), "saved")
	e.Wait(`^All serve: `)
	configs := make([]string, len(e.Pids))
	for i := range configs {
		configs[i] = filepath.Join(e.Dir, fmt.Sprintf("server.%d", i+1), "zoo.cfg")
	}
	server := fmt.Sprintf("127.0.0.1:%d", e.Base)
	cmdtest.Expect(t, 0, "Created /kept", "cli", "--server", server, "create", "/kept")
	cmdtest.Expect(t, 0, "", "backup", configs[0], "--to", saved)
	for _, cfg := range configs {
		cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
	}
	e.Wait(`^All servers are stopped\. `)
	for i, cfg := range configs {
		cmdtest.Expect(t, 0, "troupe", "restore", cfg, "--from", saved, "--replace")
		cmdtest.KillAtEnd(t, filepath.Join(filepath.Dir(cfg), "data"))
		cmdtest.Expect(t, 0, "STARTED\n", "start", cfg)
		e.Pids[i] = cmdtest.Holder(t, filepath.Join(filepath.Dir(cfg), "data"))
	}
	e.Wait(`^All serve: `)
	if err := e.Child.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	for _, pid := range e.Pids {
		cmdtest.AwaitExit(t, pid)
	}
	select {
	case <-e.Child.Exited():
	case <-time.After(cmdtest.Timeout):
		t.Fatal("timed out waiting for 'troupe ensemble' to exit")
	}
	if e.Child.ExitCode() != 0 {
		t.Errorf("exit status = %d, want 0", e.Child.ExitCode())
	}
}

// TestEnsemble_ServersExitWhenCommandIsKilled: if "troupe ensemble" is killed, its servers end, too.
func TestEnsemble_ServersExitWhenCommandIsKilled(t *testing.T) {
	t.Parallel()
	e := cmdtest.StartLocal(t)
	if err := syscall.Kill(e.Child.Pid(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for _, pid := range e.Pids {
		cmdtest.AwaitExit(t, pid)
	}
}

func TestStart_MemberDoesNotWaitForQuorum(t *testing.T) {
	t.Parallel()
	base, dir := cmdtest.FreeBase(t), t.TempDir()
	admin := cmdtest.AdminPort(t)
	cfg := cmdtest.WriteConfig(t, "dataDir="+dir, fmt.Sprintf("clientPort=%d", base), "clientPortAddress=127.0.0.1", "initLimit=10", "syncLimit=5",
		admin, "admin.serverAddress=127.0.0.1", fmt.Sprintf("server.1=127.0.0.1:%d:%d", base+100, base+102),
		fmt.Sprintf("server.2=127.0.0.1:%d:%d", base+101, base+2))
	if err := os.WriteFile(filepath.Join(dir, "myid"), []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	cmdtest.KillAtEnd(t, dir)
	cmdtest.Expect(t, 0, fmt.Sprintf("listens on 127.0.0.1:%d, ", base), "start", cfg)
	wait.NoError(t, func() error { // retry, because 'troupe status' may lag slightly behind /readyz
		_, _, errs := cmdtest.Run(t, "status", cfg)
		_, why, _ := strings.Cut(strings.TrimSpace(errs), "runs, but does not serve clients: ")
		if !strings.HasPrefix(why, fmt.Sprintf("too few voters can be reached; server 2: connection refused at 127.0.0.1:%d; ", base+101)) ||
			!strings.Contains(why, "(unreachable: 2; ") {
			return fmt.Errorf("the status of a member that waits is %q", errs)
		}
		if ready := cmdtest.Readiness(t, admin); !strings.Contains(ready, why) {
			return fmt.Errorf("status says %q, and /readyz %q", why, ready)
		}
		return nil
	})
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
}
