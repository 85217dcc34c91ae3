//go:build integration

package recipes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire/client"
)

func TestLock_ExitStatuses(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	_, err := observe(t, server.Addr()).Lock(t.Context(), "/held")
	require.NoError(t, err)
	notAProgram := filepath.Join(t.TempDir(), "data")
	require.NoError(t, os.WriteFile(notAProgram, []byte{1, 2, 3}, 0o755))
	for _, c := range []struct {
		args   []string
		status int
		output string
	}{
		{[]string{"/free", "--", "sh", "-c", `echo "$0"; exit 7`, "$(id) -x"}, 7, "$(id) -x\n"},
		{[]string{"/free", "--", "sh", "-c", "kill -9 $$"}, 137, ""},
		{[]string{"--no-wait", "/held", "--", "true"}, 124, "/held is held"},
		{[]string{"-n", "-E", "0", "/held", "--", "false"}, 0, ""},
		{[]string{"--acl", "auth::cdrwa", "/new", "--", "true"}, 125, "needs --auth"},
		{[]string{"--server", "127.0.0.1:1", "--connect-timeout", "0.1", "/free", "--", "true"}, 125, "cannot connect to 127.0.0.1:1"},
		{[]string{"/free", "--", notAProgram}, 126, "exec format error"},
		{[]string{"/free", "--", "no-such-program"}, 127, "not found"},
		{[]string{"/free", "true"}, 2, "two dashes"},
		{[]string{"free", "--", "true"}, 2, "not the path of a znode"},
	} {
		troupe(t, server.Addr(), append([]string{"lock"}, c.args...)...).expectExit(c.status, c.output)
	}
	wait.Until(t, "a limited wait has timed out after it had connected", func() bool {
		return troupe(t, server.Addr(), "lock", "--wait", "0.5", "/held", "--", "true").status() == 124
	})
}

func TestLock_QueueIsListedAndServedInOrder(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	o := observe(t, server.Addr())
	var queue []*process
	for i := range 3 {
		queue = append(queue, troupe(t, server.Addr(), lockArgs(holdUntilEOF, "--label", "a\x1b[2J\nb")...))
		o.awaitContenders(i + 1)
	}
	first := queue[0].number("token")
	host, err := os.Hostname()
	require.NoError(t, err)
	table := troupe(t, server.Addr(), "locks", "/")
	table.expectExit(0, `a\x1b[2J; b`)
	row := `(?m)^/locks/job +holding +` + regexp.QuoteMeta(host) + ` +` + strconv.Itoa(queue[0].cmd.Process.Pid) + ` +\w+s +` + strconv.Itoa(first)
	if !regexp.MustCompile(row).MatchString(table.output.String()) {
		t.Errorf("the table has no row %s", row)
	}
	listing := troupe(t, server.Addr(), "locks", "--json", lockPath)
	listing.expectExit(0, "")
	var parsed struct{ Contenders []struct{ PID, Token int } }
	require.NoError(t, json.Unmarshal([]byte(listing.output.String()), &parsed))
	for i, p := range queue {
		if got, want := p.number("token"), parsed.Contenders[i]; got != want.Token || p.cmd.Process.Pid != want.PID {
			t.Errorf("holder %d has token %d and pid %d, but was listed as %+v", i, got, p.cmd.Process.Pid, want)
		}
		if i < 2 && queue[i+1].printed("token") {
			t.Fatal("two holders")
		}
		p.closeInput()
		p.expectExit(0, "")
	}
	troupe(t, server.Addr(), "locks", lockPath).expectExit(0, "Nobody holds")
}

func TestLock_SignalsEndAWaitAndReachTheCommand(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	o := observe(t, server.Addr())
	script := `for s in HUP INT USR1; do trap "echo got $s" $s; done; trap "exit 9" TERM; echo ready; while :; do sleep 0.02; done 2>/dev/null`
	holder := troupe(t, server.Addr(), lockArgs([]string{"--", "sh", "-c", script})...)
	holder.line("ready")
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT} {
		waiter := troupe(t, server.Addr(), lockArgs(holdUntilEOF)...)
		o.awaitContenders(2)
		waiter.signal(sig)
		waiter.expectExit(128+int(sig), "")
		o.awaitContenders(1)
	}
	for name, sig := range map[string]syscall.Signal{"INT": syscall.SIGINT, "USR1": syscall.SIGUSR1} {
		holder.signal(sig)
		holder.line("got " + name)
	}
	holder.signal(syscall.SIGTERM)
	holder.expectExit(9, "")
}

// family is a command whose processes all ignore SIGTERM: itself, a grandchild, a job in a process group of its own, and
// a daemon in a session of its own.
var family = []string{"--", "sh", "-c", `trap "" TERM; echo "supervisor $PPID"; echo "child $$"
	sleep 300 & echo "grandchild $!"
	bash -c 'set -m; sleep 300 & echo "job $!"'
	(setsid sh -c 'echo "daemon $$"; exec sleep 300' &)
	cat`}

// familyOf waits until the command "family" runs, and returns the ids of the named processes.
func familyOf(p *process, names ...string) (pids []int) {
	p.t.Helper()
	p.line("daemon")
	for _, name := range names {
		pids = append(pids, p.number(name))
	}
	return pids
}

func expectDead(t *testing.T, pids []int) {
	t.Helper()
	for _, pid := range pids {
		if state := stateOf(pid); state != "" {
			t.Errorf("process %d is still alive, in state %s", pid, state)
		}
	}
}

func TestLock_NoProcessSurvivesAKill(t *testing.T) {
	t.Parallel()
	kill := func(t *testing.T, pid int) { require.NoError(t, syscall.Kill(pid, syscall.SIGKILL)) }
	for name, end := range map[string]func(t *testing.T, wrapper, supervisor, daemon, job int){
		"the wrapper":         func(t *testing.T, wrapper, _, _, _ int) { kill(t, wrapper) },
		"the wrapper's group": func(t *testing.T, wrapper, _, _, _ int) { kill(t, -wrapper) },
		"the supervisor":      func(t *testing.T, _, supervisor, _, _ int) { kill(t, supervisor) },
		"both at once": func(t *testing.T, wrapper, supervisor, daemon, job int) {
			for _, pid := range []int{wrapper, supervisor} {
				require.NoError(t, syscall.Kill(pid, syscall.SIGSTOP))
				wait.Until(t, "the process is stopped", func() bool { return stateOf(pid) == "T" })
			}
			kill(t, daemon) // only the process group is covered in this case
			kill(t, job)
			kill(t, supervisor)
			kill(t, wrapper)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			holder := troupe(t, inmemory.Start(t).Addr(), lockArgs(family)...)
			pids := familyOf(holder, "child", "grandchild", "daemon", "job")
			end(t, holder.cmd.Process.Pid, holder.number("supervisor"), pids[2], pids[3])
			for _, pid := range pids {
				wait.Until(t, "the command's process is dead", func() bool { return stateOf(pid) == "" })
			}
		})
	}
}

func TestLock_StopsLeftoversBeforeTheRelease(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	holder := troupe(t, server.Addr(), lockArgs(family, "--grace", "0", "--kill-after", "0.2")...)
	pids := familyOf(holder, "grandchild", "daemon")
	holder.closeInput()
	_, err := observe(t, server.Addr()).Lock(wait.Context(t), lockPath)
	require.NoError(t, err)
	expectDead(t, pids)
	holder.expectExit(0, "")
}

func TestLock_SparesProcessesThatAreNotTheCommands(t *testing.T) {
	t.Parallel()
	script := `sleep 300 >/dev/null 2>&1 & echo "bystander $!"; exec "$0" lock -s "$1" /job -- sh -c 'echo "supervisor $PPID"; echo open >&3; cat' 3>&1`
	holder := start(t, exec.Command("sh", "-c", script, servertest.TroupeBinary(t), inmemory.Start(t).Addr()))
	bystander := holder.number("bystander")
	defer syscall.Kill(bystander, syscall.SIGKILL)
	holder.line("open") // the command has inherited descriptor 3
	require.NoError(t, syscall.Kill(holder.number("supervisor"), syscall.SIGKILL))
	holder.expectExit(125, "supervisor")
	if stateOf(bystander) == "" {
		t.Error("a process that the shell had started earlier was killed")
	}
}

func TestLock_LostLockStopsTheCommand(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	o := observe(t, server.Addr())
	holder := troupe(t, server.Addr(), lockArgs([]string{"--", "sh", "-c", `trap "echo cleaning up; exit 0" TERM; echo ready; sleep 300 & wait`})...)
	holder.line("ready")
	require.NoError(t, o.conn().Delete(t.Context(), o.awaitContenders(1)[0].Path, client.AnyVersion))
	holder.expectExit(123, "its znode was deleted")
	holder.line("cleaning up")
}

// A paused wrapper stands for every case in which the lease is not renewed; the chaos test has the partitions.
func TestLock_CommandOfAPausedWrapperDiesBeforeTheNextGrant(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	for name, sign := range map[string]int{"alone": 1, "with its group": -1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := inmemory.Start(t)
			holder := troupe(t, server.Addr(), lockArgs(family, "--session-timeout", "10s")...)
			pids := familyOf(holder, "child", "grandchild", "daemon", "job")
			require.NoError(t, syscall.Kill(sign*holder.cmd.Process.Pid, syscall.SIGSTOP))
			_, err := observe(t, server.Addr()).Lock(wait.Context(t), lockPath)
			require.NoError(t, err)
			expectDead(t, pids)
			require.NoError(t, syscall.Kill(sign*holder.cmd.Process.Pid, syscall.SIGCONT))
			holder.expectExit(123, "the lock is lost")
		})
	}
}
