//go:build integration

package servercmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestServer_SignalsStopItCleanly(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t)
	pidFile := datadir.PidFilePath(filepath.Join(s.Dir, "data"))
	for _, sig := range []os.Signal{syscall.SIGTERM, syscall.SIGINT} {
		if pid, err := os.ReadFile(pidFile); err != nil || string(pid) != fmt.Sprint(s.Pid()) {
			t.Fatalf("pid file %q, %v; want %d", pid, err, s.Pid())
		}
		if err := s.Signal(sig); err != nil {
			t.Fatal(err)
		}
		cmdtest.Exited(t, s)
		if s.ExitCode() != 0 {
			t.Fatalf("after %v: exit status = %d, want 0", sig, s.ExitCode())
		}
		if _, err := os.Stat(pidFile); !errors.Is(err, os.ErrNotExist) {
			t.Fatalf("the pid file still exists after %v: Stat error = %v", sig, err)
		}
		if err := s.Restart(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestServer_ListensOnPortFlag: a server without a zoo.cfg listens at the port of its command line, and says how to open a shell and the console.
func TestServer_ListensOnPortFlag(t *testing.T) {
	t.Parallel()
	program, port := cmdtest.Binary(t), cmdtest.FreeBase(t) // build the binary before the timeout starts, since the build may take longer
	cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), program, "server", "--port", strconv.Itoa(port))
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "JVMFLAGS=-Dzookeeper.admin.serverPort=0 -Dzookeeper.admin.serverAddress=127.0.0.1")
	log, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	said := map[string]map[string]any{}
	for lines := json.NewDecoder(log); said["serving clients"] == nil; {
		var line map[string]any
		if err := lines.Decode(&line); err != nil {
			t.Fatal(err)
		}
		said[fmt.Sprint(line["message"])] = line
	}
	shell, _ := said["serving clients"]["shell"].(string)
	console, _ := said["the admin server is listening"]["console"].(string)
	if out, err := exec.Command("sh", "-c", shell+" create /typed").CombinedOutput(); err != nil || string(out) != "Created /typed\n" {
		t.Errorf("%s: got %q, %v, want the znode created", shell, out, err)
	}
	if page, err := http.Get(console); err != nil || page.StatusCode != http.StatusOK {
		t.Errorf("%s: got %v, %v, want status 200", console, page, err)
	} else {
		page.Body.Close()
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	cmdtest.Expect(t, 2, "set clientPort in zoo.cfg", "server", "zoo.cfg", "--port", "2182")
	cmdtest.Expect(t, 2, "--port is 0; want a port from 1 to 65535", "server", "--port", "0")
}

func TestServer_StartsAgainAfterKill(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t)
	for range 3 {
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := s.Restart(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestServer_LogIsJSONWithoutTerminal(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "nosuchkey=1")
	if err := s.Stop(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	log, err := os.ReadFile(s.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	said := map[string]map[string]any{}
	for line := range bytes.Lines(log) {
		var fields map[string]any
		if err := json.Unmarshal(line, &fields); err != nil {
			t.Fatalf("log line is not JSON: %v: %s", err, line)
		}
		said[fmt.Sprint(fields["message"])] = fields
	}
	if f := said["troupe starts"]; f["mode"] != "standalone" || f["dataDir"] != filepath.Join(s.Dir, "data") {
		t.Errorf("the startup log line is %v, want the mode and the dataDir", f)
	}
	// The unknown key is on line 6 of the zoo.cfg, after five lines that the test harness writes.
	if f := said["configuration"]; f["key"] != "nosuchkey" || f["level"] != "warn" || f["line"] != 6.0 {
		t.Errorf("the configuration log line is %v, want a warning about nosuchkey in line 6", f)
	}
	if f := said["serving clients"]; f["address"] != s.Addr {
		t.Errorf("serving: %v, want address %s", f, s.Addr)
	}
}

func TestServer_RefusesToShareADataDirectory(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t)
	path := cmdtest.WriteConfig(t, "dataDir="+filepath.Join(s.Dir, "data"), "clientPort=0", "clientPortAddress=127.0.0.1")
	cmdtest.Expect(t, 1, fmt.Sprintf("process %d: stop that server", s.Pid()), "server", path)
	if err := s.WaitServing(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
}

func TestStatusAndStop_WorkForForegroundServer(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t)
	cfg := filepath.Join(s.Dir, "zoo.cfg")
	cmdtest.Expect(t, 0, "Mode: standalone\n", "status", cfg)
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
	cmdtest.Exited(t, s)
	if s.ExitCode() != 0 {
		t.Fatalf("exit status = %d, want 0", s.ExitCode())
	}
	cmdtest.Expect(t, 1, "no server runs on", "status", cfg)
}

func TestBackground_ServerCanBeStartedQueriedRestartedAndStopped(t *testing.T) {
	t.Parallel()
	cfg, data := cmdtest.BackgroundConfig(t)
	cmdtest.Expect(t, 1, "no server runs on "+data, "status", "--config", cfg)
	cmdtest.Expect(t, 0, "STARTED\n", "start", "--config", cfg)
	first := cmdtest.Holder(t, data)
	cmdtest.Expect(t, 0, "Mode: standalone\n", "status", "--config", cfg)
	cmdtest.Expect(t, 1, fmt.Sprintf("already running as process %d", first), "start", cfg)
	cmdtest.Expect(t, 0, "STOPPED\nStarting troupe ... STARTED\n", "restart", cfg)
	second := cmdtest.Holder(t, data)
	if second == first {
		t.Fatal("restart has not started a new process")
	}
	if err := syscall.Kill(second, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(datadir.PidFilePath(data)); err != nil {
		t.Fatalf("a killed server has left no pid file, which this test needs: %v", err)
	}
	cmdtest.Expect(t, 1, "no server runs on "+data, "status", cfg)
	cmdtest.Expect(t, 0, "no server runs on "+data, "stop", cfg)
	cmdtest.Expect(t, 0, "STARTED\n", "restart", cfg)
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
	cmdtest.Expect(t, 1, "no server runs on "+data, "status", cfg)
}

func TestStatus_WorksWithoutFourLetterWordWhitelist(t *testing.T) {
	t.Parallel()
	cfg, _ := cmdtest.BackgroundConfig(t)
	text, err := os.ReadFile(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(cfg, bytes.Replace(text, []byte("whitelist=*"), []byte("whitelist=ruok"), 1), 0o644); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "STARTED\n", "start", cfg)
	cmdtest.Expect(t, 0, "Mode: standalone\n", "status", cfg)
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
}

func TestStart_ReportsWhyTheServerFailed(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	port := busy.Addr().(*net.TCPAddr).Port
	cfg := cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), fmt.Sprintf("clientPort=%d", port), "clientPortAddress=127.0.0.1")
	cmdtest.Expect(t, 1, "address already in use", "start", cfg)
	cmdtest.Expect(t, 1, "no server runs on", "status", cfg)
	cmdtest.Expect(t, 1, "clientPort=0", "start", cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), "clientPort=0", "admin.enableServer=false"))
}
