//go:build integration

package znodecmd

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestCLI_CreateMakesParentsAndDuSumsSubtreeSizes(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	cli := func(status int, want string, args ...string) {
		t.Helper()
		cmdtest.Expect(t, status, want, append([]string{"cli", "--server", s.Addr}, args...)...)
	}
	cli(0, "Created /a/b/c", "create", "-p", "/a/b/c", "12345")
	cli(0, "Created /a/x/0000000000", "create", "-p", "-s", "/a/x/", "12")
	cli(0, "", "create", "-p", "/a/b")
	cli(1, `"code":"NodeExists"`, "--json", "create", "-p", "/a/b/c", "other")
	cli(0, "5\t2\t/a/b\n2\t2\t/a/x\n7\t5\t/a\n", "du", "/a")
	cli(0, remote.CleartextWarning, "--auth", "digest:ann:secret", "create", "/a/private", "123", "auth::cdrwa")
	cli(1, "Insufficient permission : /a/private", "du", "-s", "/a")
	cli(0, `"bytes":10`, "--auth", "digest:ann:secret", "--json", "du", "/a")
	cli(1, `"code":"NoNode"`, "--json", "get", "/missing")
	cmdtest.Expect(t, 1, `"code":"Unreachable"`, "cli", "--server", cmdtest.ClosingPort(t, ""), "--timeout", "200", "--json", "get", "/a")

	cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Binary(t), "cli", "--server", s.Addr, "get", "/a/private")
	cmd.Env = append(os.Environ(), remote.AuthEnvVar+"=digest:ann:secret")
	if out, err := cmd.Output(); err != nil || string(out) != "123\n" {
		t.Errorf("get with $%s = %q, %v; want the data", remote.AuthEnvVar, out, err)
	}
}

// streaming starts a troupe command, and returns a function that reads the command's stdout and stderr until a given
// text appears.
func streaming(t *testing.T, stdin io.Reader, args ...string) (cmd *exec.Cmd, await func(text string)) {
	t.Helper()
	cmd = exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Binary(t), args...)
	out, err := cmd.StdoutPipe()
	cmd.Stderr, cmd.Stdin = cmd.Stdout, stdin
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	in := bufio.NewReader(out)
	return cmd, func(text string) {
		t.Helper()
		for seen := ""; !strings.Contains(seen, text); {
			b, err := in.ReadByte()
			if err != nil {
				t.Fatalf("troupe %q printed %q, want %q", args, seen, text)
			}
			seen += string(b)
		}
	}
}

func wantExit(t *testing.T, cmd *exec.Cmd, want int) {
	t.Helper()
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != want {
		t.Errorf("%q ended with %v, want status %d", cmd.Args[1:], err, want)
	}
}

func TestCLI_WatchPrintsEventsUntilInterruptedOrSessionLost(t *testing.T) {
	t.Parallel()
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t), Config: []string{"admin.enableServer=false", "minSessionTimeout=1000"}})
	stopped, awaitStopped := streaming(t, nil, "cli", "--server", s.Addr, "watch", "-R", "/w")
	counted, awaitCounted := streaming(t, nil, "cli", "--server", s.Addr, "--json", "watch", "-n", "1", "/w")
	awaitStopped("Watching /w")
	awaitCounted("SyncConnected")
	cmdtest.Expect(t, 0, "Created", "cli", "--server", s.Addr, "create", "-p", "/w/a")
	awaitStopped("NodeCreated /w\nNodeCreated /w/a\n")
	awaitCounted(`"ok":true`)
	wantExit(t, counted, 0)
	cmdtest.SignalTo(t, stopped.Process.Pid, syscall.SIGTERM)
	wantExit(t, stopped, 0)

	lost, awaitLost := streaming(t, nil, "cli", "--server", s.Addr, "--timeout", "3000", "watch", "/w")
	awaitLost("Watching /w")
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	awaitLost("the watch is lost")
	wantExit(t, lost, 1)
}

func TestCredentials_InterruptAtThePromptRestoresEcho(t *testing.T) {
	t.Parallel()
	terminal := cmdtest.TerminalWithInput(t, "")
	echoes := func() bool {
		modes, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
		if err != nil {
			t.Fatal(err)
		}
		return modes.Lflag&unix.ECHO != 0
	}
	cmd, await := streaming(t, terminal, "digest")
	await("Password of super: ")
	wait.NoError(t, func() error {
		if echoes() {
			return os.ErrDeadlineExceeded
		}
		return nil
	})
	cmdtest.SignalTo(t, cmd.Process.Pid, syscall.SIGINT)
	wantExit(t, cmd, 130)
	if !echoes() {
		t.Error("echo is off after the interrupt, want it restored")
	}
}
