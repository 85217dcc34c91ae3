package cmdtest

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/datadir"
	"troupe/actors/sys/proc"
	"troupe/bench/servers"
)

// Foreground starts "troupe server" and waits until it is ready.
func Foreground(t *testing.T, lines ...string) *servers.Server {
	t.Helper()
	return StartServer(t, servers.ServerSpec{Binary: Binary(t), Config: lines})
}

func Exited(t *testing.T, s *servers.Server) {
	t.Helper()
	select {
	case <-s.Exited():
	case <-time.After(Timeout):
		t.Fatal("the server does not end")
	}
}

// Holder returns the id of the process that serves a data directory.
func Holder(t *testing.T, dataDir string) int {
	t.Helper()
	pid, running, err := datadir.LockHolder(dataDir)
	if err != nil || !running {
		t.Fatalf("no server holds the data directory: %v", err)
	}
	return pid
}

// KillAtEnd kills the server of a data directory, if there is one, when the test ends.
func KillAtEnd(t *testing.T, dataDir string) {
	t.Cleanup(func() {
		if pid, running, err := datadir.LockHolder(dataDir); err != nil {
			t.Error(err)
		} else if running {
			_ = syscall.Kill(pid, syscall.SIGKILL) // fails if the server has just exited
			AwaitExit(t, pid)                      // otherwise the server may still write to the directory that is being removed
		}
	})
}

func SignalTo(t *testing.T, pid int, sig syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, sig); err != nil {
		t.Fatal(err)
	}
}

// AwaitExit waits until a process has exited.
func AwaitExit(t *testing.T, pid int) {
	t.Helper()
	wait.Until(t, fmt.Sprintf("process %d has exited", pid), func() bool {
		stat, err := proc.Stat(pid)
		isZombie := err == nil && stat.State == "Z" // nothing may reap it in this environment
		return isZombie || syscall.Kill(pid, 0) != nil
	})
}

// LogsAfter calls change, and waits until the server logs the given text one more time.
func LogsAfter(t *testing.T, s *servers.Server, text string, change func()) {
	t.Helper()
	before := CountInLog(t, s, text)
	change()
	wait.NoError(t, func() error {
		if CountInLog(t, s, text) == before {
			return fmt.Errorf("the log lacks %q:\n%s", text, s.LogTail())
		}
		return nil
	})
}

func StartWithAdminPort(t *testing.T) *servers.Server {
	return Foreground(t, "admin.serverAddress=127.0.0.1", AdminPort(t))
}

func CountInLog(t *testing.T, s *servers.Server, text string) int {
	t.Helper()
	log, err := os.ReadFile(s.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Count(string(log), text)
}
