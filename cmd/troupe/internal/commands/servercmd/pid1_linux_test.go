//go:build integration

package servercmd

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// As PID 1 of a namespace, the server must reap an orphan and exit on SIGTERM.
func TestServer_AsPID1ReapsOrphansAndHandlesSIGTERM(t *testing.T) {
	runtime.LockOSThread() // Pdeathsig kills the server when this thread ends
	defer runtime.UnlockOSThread()
	program, dir := cmdtest.Binary(t), t.TempDir()
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	cfg := cmdtest.WriteConfig(t, "dataDir="+dir, fmt.Sprintf("clientPort=%d", ports[0]), "clientPortAddress=127.0.0.1", "admin.enableServer=false")
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	// The shell starts a background process and then execs the server. That process is orphaned, and is reparented to
	// the server as PID 1.
	cmd := exec.Command("/bin/sh", "-c", `(sleep 0.1 &) && exec "$@"`, "sh", program, "server", cfg)
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); errors.Is(err, syscall.EPERM) {
		t.Skip("no namespaces for this user: ", err)
	} else if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	waitReaped(t, cmd.Process.Pid, log.Name())
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// waitReaped waits until a server serves clients and has no children, zombies included.
func waitReaped(t *testing.T, pid int, log string) {
	t.Helper()
	children := fmt.Sprintf("/proc/%d/task/%[1]d/children", pid)
	wait.NoError(t, func() error {
		said, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		left, err := os.ReadFile(children)
		if err != nil {
			t.Fatalf("%v; server log: %s", err, said)
		}
		if bytes.Contains(said, []byte("serving clients")) && strings.TrimSpace(string(left)) == "" {
			return nil
		}
		return fmt.Errorf("timed out with the children %q, want a serving server without children; log:\n%s", left, said)
	})
}
