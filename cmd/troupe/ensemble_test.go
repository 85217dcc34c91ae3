package main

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
	"troupe/bench/servers/servertest"
	"troupe/wire/schema"
)

func TestEnsemble_SurvivesLeaderKillAndStopsCleanly(t *testing.T) {
	t.Parallel()
	e := startLocal(t)
	leader, err := strconv.Atoi(e.wait(`^server\.(\d)  127\.0\.0\.1:\d+  leader$`)[1])
	if err != nil {
		t.Fatal(err)
	}
	e.wait(fmt.Sprintf(`^All serve: troupe cli --server 127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d$`, e.base, e.base+1, e.base+2))
	expect(t, 0, "Mode: leader\n", "status", filepath.Join(e.dir, fmt.Sprintf("server.%d", leader), "zoo.cfg"))
	expect(t, 0, "Mode: follower\n", "status", filepath.Join(e.dir, fmt.Sprintf("server.%d", leader%3+1), "zoo.cfg"))
	if err := syscall.Kill(e.pids[leader-1], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	e.wait(fmt.Sprintf(`^server\.[^%d]  127\.0\.0\.1:\d+  leader$`, leader))
	survivor := filepath.Join(e.dir, fmt.Sprintf("server.%d", leader%3+1), "zoo.cfg")
	wait.Until(t, "the ensemble has kept the latest cluster version", func() bool {
		_, out, _ := command(t, "ensemble", "health", survivor)
		return strings.Contains(out, fmt.Sprintf("cluster version: %d\n", schema.MaxClusterVersion))
	})
	killed := filepath.Join(e.dir, fmt.Sprintf("server.%d", leader))
	killAtEnd(t, filepath.Join(killed, "data"))                          // the restarted server is not a child of 'troupe ensemble', so the test must kill it
	expect(t, 0, "STARTED\n", "start", filepath.Join(killed, "zoo.cfg")) // restart the killed server with the command that 'troupe ensemble' suggests
	e.wait(fmt.Sprintf(`^server\.%d  127\.0\.0\.1:\d+  follower$`, leader))
	e.pids[leader-1] = holder(t, filepath.Join(killed, "data"))
	if err := e.child.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	select {
	case <-e.child.Exited():
	case <-time.After(testTimeout):
		t.Fatal("timed out waiting for 'troupe ensemble' to exit")
	}
	if e.child.ExitCode() != 0 {
		t.Errorf("exit status = %d, want 0", e.child.ExitCode())
	}
	for _, pid := range e.pids {
		awaitExit(t, pid)
	}
}

func TestEnsemble_PrintedAddressesSurviveLossOfServer1(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	e := startLocal(t)
	consoles := strings.Split(e.wait(`^Web console: (.*)$`)[1], " or ")
	variable := e.wait(`^export (TROUPE_SERVER=\S+)$`)[1]
	e.wait(`^All serve: `)
	require.NoError(t, syscall.Kill(e.pids[0], syscall.SIGKILL))
	config := e.wait(`^server\.1 was killed by SIGKILL\. To start it again: troupe start (\S+)$`)[1]

	dir := t.TempDir()
	for _, c := range []struct{ command, want string }{
		{"ensemble health", "degraded: 2 of 3"},
		{"ensemble members", strconv.Itoa(e.base)},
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
			out, err := runWithEnvironment(t, dir, []string{variable}, strings.Fields(c.command)...)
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
	killAtEnd(t, data)
	expect(t, 0, "STARTED\n", "start", config)
	e.wait(`^server\.1  \S+  follower$`)
	require.NoError(t, syscall.Kill(holder(t, data), syscall.SIGKILL))
	e.wait(`^server\.1 was killed\. To start it again: `)
}

// Servers that were all stopped for a restore rejoin the local ensemble.
func TestEnsemble_RestoredServersRejoin(t *testing.T) {
	t.Parallel()
	e, saved := startLocal(t), filepath.Join(t.TempDir(), "saved")
	e.wait(`^All serve: `)
	configs := make([]string, len(e.pids))
	for i := range configs {
		configs[i] = filepath.Join(e.dir, fmt.Sprintf("server.%d", i+1), "zoo.cfg")
	}
	server := fmt.Sprintf("127.0.0.1:%d", e.base)
	expect(t, 0, "Created /kept", "cli", "--server", server, "create", "/kept")
	expect(t, 0, "", "backup", configs[0], "--to", saved)
	for _, cfg := range configs {
		expect(t, 0, "STOPPED\n", "stop", cfg)
	}
	e.wait(`^All servers are stopped\. `)
	for i, cfg := range configs {
		expect(t, 0, "troupe", "restore", cfg, "--from", saved, "--replace")
		killAtEnd(t, filepath.Join(filepath.Dir(cfg), "data"))
		expect(t, 0, "STARTED\n", "start", cfg)
		e.pids[i] = holder(t, filepath.Join(filepath.Dir(cfg), "data"))
	}
	e.wait(`^All serve: `)
	if err := e.child.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	for _, pid := range e.pids {
		awaitExit(t, pid)
	}
	select {
	case <-e.child.Exited():
	case <-time.After(testTimeout):
		t.Fatal("timed out waiting for 'troupe ensemble' to exit")
	}
	if e.child.ExitCode() != 0 {
		t.Errorf("exit status = %d, want 0", e.child.ExitCode())
	}
}

// TestEnsemble_ServersExitWhenCommandIsKilled: if "troupe ensemble" is killed, its servers end, too.
func TestEnsemble_ServersExitWhenCommandIsKilled(t *testing.T) {
	t.Parallel()
	e := startLocal(t)
	if err := syscall.Kill(e.child.Pid(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for _, pid := range e.pids {
		awaitExit(t, pid)
	}
}

func TestStart_MemberDoesNotWaitForQuorum(t *testing.T) {
	t.Parallel()
	base, dir := freeBase(t), t.TempDir()
	admin := adminPort(t)
	cfg := write(t, "dataDir="+dir, fmt.Sprintf("clientPort=%d", base), "clientPortAddress=127.0.0.1", "initLimit=10", "syncLimit=5",
		admin, "admin.serverAddress=127.0.0.1", fmt.Sprintf("server.1=127.0.0.1:%d:%d", base+100, base+102),
		fmt.Sprintf("server.2=127.0.0.1:%d:%d", base+101, base+2))
	if err := os.WriteFile(filepath.Join(dir, "myid"), []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	killAtEnd(t, dir)
	expect(t, 0, fmt.Sprintf("listens on 127.0.0.1:%d, ", base), "start", cfg)
	wait.NoError(t, func() error { // retry, because 'troupe status' may lag slightly behind /readyz
		_, _, errs := command(t, "status", cfg)
		_, why, _ := strings.Cut(strings.TrimSpace(errs), "runs, but does not serve clients: ")
		if !strings.HasPrefix(why, fmt.Sprintf("too few voters can be reached; server 2: connection refused at 127.0.0.1:%d; ", base+101)) ||
			!strings.Contains(why, "(unreachable: 2; ") {
			return fmt.Errorf("the status of a member that waits is %q", errs)
		}
		if ready := readiness(t, admin); !strings.Contains(ready, why) {
			return fmt.Errorf("status says %q, and /readyz %q", why, ready)
		}
		return nil
	})
	expect(t, 0, "STOPPED\n", "stop", cfg)
}
