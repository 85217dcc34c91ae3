//go:build integration

package servercmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// logLine has the fields of a log line that tests look at.
type logLine struct{ Level, Message, Text, Error string }

// logLines parses a log file, in which every line must be JSON. It skips an incomplete last line.
func logLines(t *testing.T, path string) (lines []logLine) {
	t.Helper()
	log, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(log[:bytes.LastIndexByte(log, '\n')+1]) {
		var l logLine
		if err := json.Unmarshal(line, &l); err != nil {
			t.Fatalf("log line is not JSON: %v: %s", err, line)
		}
		lines = append(lines, l)
	}
	return lines
}

// waitLogged waits for a log line with the given message prefix, whose "text" field contains the given text.
func waitLogged(t *testing.T, path, message, text string) {
	t.Helper()
	wait.NoError(t, func() error {
		if _, err := os.Stat(path); err == nil {
			for _, l := range logLines(t, path) {
				if strings.HasPrefix(l.Message, message) && strings.Contains(l.Text, text) {
					return nil
				}
			}
		}
		return fmt.Errorf("%s has no message %q with the text %q", path, message, text)
	})
}

// 'troupe start' fails if another server already listens on the client port, although that server answers probes.
func TestStart_FailsIfAnotherServerHasThePort(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	other := cmdtest.Foreground(t)
	dir := t.TempDir()
	_, port, err := net.SplitHostPort(other.Addr)
	if err != nil {
		t.Fatal(err)
	}
	alone := []string{"dataDir=" + dir, "clientPort=" + port, "clientPortAddress=127.0.0.1"}
	base := cmdtest.FreeBase(t)
	member := append(alone[:3:3], "initLimit=10", "syncLimit=5",
		fmt.Sprintf("server.1=127.0.0.1:%d:%d", base+100, base+102), fmt.Sprintf("server.2=127.0.0.1:%d:%d", base+101, base+2))
	if err := os.WriteFile(filepath.Join(dir, "myid"), []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, lines := range [][]string{alone, member} {
		status, out, errs := cmdtest.Run(t, "start", cmdtest.WriteConfig(t, lines...))
		if status != 1 || out != "Starting troupe ... FAILED TO START\n" || !strings.Contains(errs, port+": bind: address already in use") ||
			!strings.Contains(errs, fmt.Sprintf("port %s is taken by process %d (troupe); use a free port, such as clientPort=", port, other.Pid())) ||
			strings.Count(errs, "troupe: ") != 1 {
			t.Errorf("got status %d, output %q, errors %q; want exactly one error message", status, out, errs)
		}
		log := logLines(t, daemon.LogFilePath(dir))
		if last := log[len(log)-1]; last.Level != "error" || !strings.Contains(last.Error, "address already in use") {
			t.Errorf("the log's last line is %+v, want an error that the address is already in use", last)
		}
	}
}

// TestStart_SucceedsRightAfterKill: the kernel may not have released the files and ports of the killed server yet.
func TestStart_SucceedsRightAfterKill(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	cfg, data := cmdtest.BackgroundConfig(t)
	cmdtest.Expect(t, 0, "STARTED\n", "start", cfg)
	for range 5 {
		cmdtest.SignalTo(t, cmdtest.Holder(t, data), syscall.SIGKILL)
		cmdtest.Expect(t, 0, "STARTED\n", "start", cfg)
	}
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
}

// TestStart_ServerCanBeStoppedImmediately: a server can be stopped as soon as 'troupe start' has returned.
func TestStart_ServerCanBeStoppedImmediately(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	cfg, _ := cmdtest.BackgroundConfig(t)
	for range 5 {
		cmdtest.Expect(t, 0, "is starting, its log is", "start", "--wait", "0", cfg)
		cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
	}
}

func TestSignals_SIGHUPReopensLogAndSIGQUITDumpsGoroutines(t *testing.T) {
	t.Parallel()
	cfg, data := cmdtest.BackgroundConfig(t)
	cmdtest.Expect(t, 0, "STARTED\n", "start", "--log-level", "error", cfg)
	pid, log := cmdtest.Holder(t, data), daemon.LogFilePath(data)
	if err := os.Rename(log, log+".1"); err != nil {
		t.Fatal(err)
	}
	cmdtest.SignalTo(t, pid, syscall.SIGHUP)
	wait.NoError(t, func() error {
		if _, err := os.Stat(log); err == nil {
			return nil
		}
		return errors.New("the server did not create a new log file")
	})
	cmdtest.SignalTo(t, pid, syscall.SIGQUIT)
	waitLogged(t, log, "SIGQUIT", "goroutine 1 [")
	cmdtest.Expect(t, 0, "Mode: standalone\n", "status", cfg)
	if now := cmdtest.Holder(t, data); now != pid {
		t.Errorf("the server's pid is %d, want %d as before", now, pid)
	}
}

// After SIGABRT, Go's runtime prints a crash report and ends the server. The next start moves the report into the log.
func TestCrash_ReportIsLoggedAtNextStart(t *testing.T) {
	t.Parallel()
	cfg, data := cmdtest.BackgroundConfig(t)
	cmdtest.Expect(t, 0, "STARTED\n", "start", cfg)
	pid := cmdtest.Holder(t, data)
	cmdtest.SignalTo(t, pid, syscall.SIGABRT)
	cmdtest.AwaitExit(t, pid) // the crash output is complete only after the process has exited
	cmdtest.Expect(t, 1, "the last server process crashed; see "+daemon.StdoutFilePath(daemon.LogFilePath(data)), "status", cfg)
	cmdtest.Expect(t, 0, "STARTED\n", "start", cfg)
	waitLogged(t, daemon.LogFilePath(data), "output of a server", "SIGABRT: abort")
	if info, err := os.Stat(daemon.StdoutFilePath(daemon.LogFilePath(data))); err != nil || info.Size() != 0 {
		t.Errorf("the output is still outside the log, too: %v, %v", info, err)
	}
}

// The test acts as systemd, and receives the server's state notifications and watchdog keep-alives.
func TestServer_NotifiesSystemdAndFeedsWatchdog(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	var said sync.Map
	go func() { // drain continuously: a server blocks while the socket is full
		for b := make([]byte, 500); ; {
			n, err := socket.Read(b)
			if err != nil {
				return
			}
			said.Store(string(b[:n]), true)
		}
	}()
	heard := func(want string) {
		t.Helper()
		wait.NoError(t, func() error {
			if _, is := said.Load(want); !is {
				return errors.New("the server has not said " + want)
			}
			return nil
		})
	}
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t), Env: []string{"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=600000"}})
	heard("READY=1")
	heard("WATCHDOG=1")
	heard("STATUS=serves clients as standalone")
	if err := s.Stop(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	heard("STOPPING=1")
}

// If another process has the admin port, the server still serves clients, and 'troupe start' prints a warning.
func TestStart_WarnsIfAdminPortIsInUse(t *testing.T) {
	t.Parallel()
	const warning = "warning: the admin server is not running"
	port := cmdtest.AdminPort(t)
	cfg, _ := cmdtest.BackgroundConfig(t, "admin.serverAddress=127.0.0.1", port)
	if status, out, errs := cmdtest.Run(t, "start", cfg); status != 0 || strings.Contains(errs, warning) {
		t.Fatalf("start with a free admin port: status %d, output %s%s; want status 0 and no warning", status, out, errs)
	}
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
	ln, err := net.Listen("tcp", "127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort="))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	cmdtest.Expect(t, 0, warning, "start", cfg)
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
}
