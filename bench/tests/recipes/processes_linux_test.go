//go:build integration

package recipes

import (
	"errors"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// leavesReader is a command that exits at once, and leaves behind a background job that runs until the input is closed.
var leavesReader = []string{"--", "sh", "-c", `exec 3<&0; cat <&3 & echo "job $!"; echo "main $$"`}

func expectHeld(t *testing.T, o observer) {
	t.Helper()
	if _, err := o.TryLock(wait.Context(t), lockPath); !errors.Is(err, recipe.ErrLocked) {
		t.Fatalf("TryLock: %v, want the lock still held", err)
	}
}

func TestWrappers_ReportABackgroundJobThatTheyStop(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	for _, wrapper := range []string{"lock", "register"} {
		for grace, status := range map[string]int{"0.1": 125, "0": 0} {
			p := troupe(t, server.Addr(), append([]string{wrapper, "--grace", grace, "/job"}, leavesReader...)...)
			p.expectExit(status, "(pid "+strconv.Itoa(p.number("job"))+")")
		}
	}
	troupe(t, server.Addr(), "lock", "--grace", "0.1", "/job", "--", "sh", "-c", "sleep 300 & exit 7").expectExit(7, "left behind")
	service := troupe(t, server.Addr(), "lock", "--keep-daemons", "--grace", "1", "/job", "--", "sh", "-c", "nohup sleep 300 &")
	if service.expectExit(125, "setsid"); service.printed("--grace 0") {
		t.Error("the advice would stop the service too")
	}
	troupe(t, server.Addr(), "lock", "--grace", "soon", "/job", "--", "true").expectExit(2, "or unlimited")
}

func TestLock_KeepDaemonsSparesThemOnlyAfterTheCommandHasExited(t *testing.T) {
	t.Parallel()
	command := []string{"--", "sh", "-c", `sleep 300 & echo "job $!"; echo "supervisor $PPID"
		setsid sh -c 'echo "daemon $$"; exec sleep 300 >/dev/null 2>&1' &
		cat`}
	killSupervisor := func(p *process, _ observer) {
		require.NoError(p.t, syscall.Kill(p.number("supervisor"), syscall.SIGKILL))
	}
	for name, c := range map[string]struct {
		exits  bool
		end    func(*process, observer)
		status int
	}{
		"the job ends after the exit": {true, func(p *process, _ observer) {
			require.NoError(p.t, syscall.Kill(p.number("job"), syscall.SIGTERM))
		}, 0},
		"the supervisor is killed after the exit":  {true, killSupervisor, 125},
		"the supervisor is killed before the exit": {false, killSupervisor, 125},
		"the lock is lost before the exit": {false, func(p *process, o observer) {
			require.NoError(p.t, o.conn().Delete(p.t.Context(), o.awaitContenders(1)[0].Path, client.AnyVersion))
		}, 123},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := inmemory.Start(t)
			o := observe(t, server.Addr())
			holder := troupe(t, server.Addr(), lockArgs(command, "--keep-daemons", "--grace", "unlimited", "--verbose")...)
			daemon := holder.number("daemon")
			if c.exits {
				defer syscall.Kill(daemon, syscall.SIGKILL)
				holder.closeInput()
				holder.line("troupe lock: the command has exited; waiting for")
				expectHeld(t, o)
			}
			c.end(holder, o)
			holder.expectExit(c.status, "")
			expectDead(t, []int{holder.number("job")})
			if spared := stateOf(daemon) != ""; spared != c.exits {
				t.Errorf("the daemon was spared: %v, want %v", spared, c.exits)
			}
			o.awaitContenders(0)
		})
	}
}

// The wrapper lacks CAP_KILL and its command changes its user, which has the effect of sudo under an ordinary user.
func TestLock_ReportsProcessesThatItCannotSignal(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can start a process of another user")
	}
	setpriv := requireProgram(t, "setpriv")
	for name, script := range map[string]string{
		"the main process": "exec setpriv --reuid 65534 cat",
		"a child":          "setpriv --reuid 65534 cat; true",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := inmemory.Start(t)
			o := observe(t, server.Addr())
			holder := start(t, exec.Command(setpriv, "--bounding-set", "-kill", "--inh-caps", "-kill",
				servertest.TroupeBinary(t), "lock", "-s", server.Addr(), lockPath, "--", "sh", "-c", script))
			holder.line("troupe lock: warning: cannot signal")
			require.NoError(t, o.conn().Delete(t.Context(), o.awaitContenders(1)[0].Path, client.AnyVersion))
			holder.line("troupe lock: cannot stop")
			holder.closeInput()
			holder.expectExit(123, "may have run without the lock")
			if holder.printed("stopped") {
				t.Error("the wrapper claims to have stopped the command")
			}
		})
	}
}

// The job signals its own process group, which includes the wrapper.
func TestLock_MinHoldMakesAShortJobRunOnce(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	cron := lockArgs([]string{"--", "sh", "-c", `trap 'trap "" TERM; kill 0' EXIT; echo "main $$"; exit 5`}, "-n", "-E", "0", "-v", "--min-hold", "1h")
	first := troupe(t, server.Addr(), cron...)
	first.line("troupe lock: the command has ended; holding")
	for range 2 {
		late := troupe(t, server.Addr(), cron...)
		late.expectExit(0, "")
		if late.printed("main") {
			t.Error("the job has run again")
		}
	}
	first.signal(syscall.SIGINT) // a SIGTERM within 100 ms of the job's own would count as the same one
	first.expectExit(5, "")
	troupe(t, server.Addr(), "lock", "-n", "--min-hold", "0.1", lockPath, "--", "echo", "next").expectExit(0, "next")
}

// A wrapper that waited for its session to expire would outlast the test's timeout.
func TestRegister_PassesOnSIGTERMDuringAnOutage(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t, zktest.Config("maxSessionTimeout=3600000"))
	instance := troupe(t, server.Addr(), "register", "--session-timeout", "1h", "/web", "--", "sh", "-c", "echo ready; exec sleep 300")
	instance.line("ready")
	server.Kill()
	instance.signal(syscall.SIGTERM)
	instance.expectExit(143, "no server has confirmed the removal")
}

func TestLock_KeepDaemonsSparesAServiceWhoseParentRemains(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	const service = `setsid sh -c 'echo "daemon $$"; exec sleep 300 >/dev/null 2>&1'`
	for _, c := range []struct{ script, grace string }{
		{"cd / && " + service + " & read -r", "0"},
		{"cd / && " + service + " & read -r", "unlimited"},
		{`sh -c '"$@"; true' launcher ` + service + " & read -r", "0"},
	} {
		holder := troupe(t, server.Addr(), "lock", "--keep-daemons", "--grace", c.grace, "/job", "--", "bash", "-c", c.script+"; true")
		daemon := holder.number("daemon")
		defer syscall.Kill(daemon, syscall.SIGKILL)
		holder.closeInput()
		holder.expectExit(0, "")
		if stateOf(daemon) == "" {
			t.Errorf("%s, with --grace %s: the service was stopped", c.script, c.grace)
		}
	}
}
