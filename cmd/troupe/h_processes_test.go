package main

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

// foreground starts "troupe server" and waits until it is ready.
func foreground(t *testing.T, lines ...string) *servers.Server {
	t.Helper()
	return startServer(t, servers.ServerSpec{Binary: binary(t), Config: lines})
}

func exited(t *testing.T, s *servers.Server) {
	t.Helper()
	select {
	case <-s.Exited():
	case <-time.After(testTimeout):
		t.Fatal("the server does not end")
	}
}

// holder returns the id of the process that serves a data directory.
func holder(t *testing.T, dataDir string) int {
	t.Helper()
	pid, running, err := datadir.LockHolder(dataDir)
	if err != nil || !running {
		t.Fatalf("no server holds the data directory: %v", err)
	}
	return pid
}

// killAtEnd kills the server of a data directory, if there is one, when the test ends.
func killAtEnd(t *testing.T, dataDir string) {
	t.Cleanup(func() {
		if pid, running, err := datadir.LockHolder(dataDir); err != nil {
			t.Error(err)
		} else if running {
			_ = syscall.Kill(pid, syscall.SIGKILL) // fails if the server has just exited
			awaitExit(t, pid)                      // otherwise the server may still write to the directory that is being removed
		}
	})
}

func signalTo(t *testing.T, pid int, sig syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, sig); err != nil {
		t.Fatal(err)
	}
}

// awaitExit waits until a process has exited.
func awaitExit(t *testing.T, pid int) {
	t.Helper()
	wait.Until(t, fmt.Sprintf("process %d has exited", pid), func() bool {
		stat, err := proc.Stat(pid)
		isZombie := err == nil && stat.State == "Z" // nothing may reap it in this environment
		return isZombie || syscall.Kill(pid, 0) != nil
	})
}

// logsAfter calls change, and waits until the server logs the given text one more time.
func logsAfter(t *testing.T, s *servers.Server, text string, change func()) {
	t.Helper()
	before := countInLog(t, s, text)
	change()
	wait.NoError(t, func() error {
		if countInLog(t, s, text) == before {
			return fmt.Errorf("the log lacks %q:\n%s", text, s.LogTail())
		}
		return nil
	})
}

func startWithAdminPort(t *testing.T) *servers.Server {
	return foreground(t, "admin.serverAddress=127.0.0.1", adminPort(t))
}

func countInLog(t *testing.T, s *servers.Server, text string) int {
	t.Helper()
	log, err := os.ReadFile(s.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Count(string(log), text)
}
