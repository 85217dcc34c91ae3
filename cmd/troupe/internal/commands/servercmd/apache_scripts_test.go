//go:build integration

package servercmd

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

const cleanupRefusal = "^Usage:\nPurgeTxnLog dataLogDir \\[snapDir\\] -n count\n(.*\n){3}$"

// Standard output and exit status must match those of Apache ZooKeeper 3.9.6's scripts, except for the version.
func TestScripts_MatchApacheOutputAndExitStatus(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	home := cmdtest.Install(t)
	data := filepath.Join(home, "data")
	found := "^Client port found: \\d+. Client address: 127.0.0.1. Client SSL: false.\n"
	none := "no zookeeper to stop (could not find file " + filepath.Join(data, "zookeeper_server.pid") + ")\n$"
	none = "^Stopping zookeeper ... " + regexp.QuoteMeta(strings.TrimSuffix(none, "$")) + "$"
	for _, c := range []struct {
		line   string
		status int
		out    string
	}{
		{"zkServer.sh", 0, "^$"},
		{"zkServer.sh bogus", 0, "^$"},
		{"zkServer.sh version", 0, `ZooKeeper, version \d+\.\d+\.\d+.* 20\d\d-|unknown date\n$`},
		{"zkServer.sh status", 1, found + "Error contacting service. It is probably not running.\n$"},
		{"zkServer.sh stop", 0, none},
		{"zkServer.sh start", 0, "^Starting zookeeper ... STARTED\n$"},
		{"zkServer.sh start", 1, "^Starting zookeeper ... already running as process \\d+.\n$"},
		{"zkServer.sh status", 0, found + "Mode: standalone\n$"},
		{"zkServer.sh status zoo.cfg", 0, found + "Mode: standalone\n$"},
		{"zkServer.sh --config " + home + "/conf status", 0, found + "Mode: standalone\n$"},
		{"zkServer.sh status " + home + "/conf/zoo.cfg", 0, found + "Mode: standalone\n$"},
		{"zkServer.sh status none.cfg", 1, "Unable to find either secure or unsecure client port in any configs. Terminating.\n$"},
		{"zkServer.sh start none.cfg", 1, "^Starting zookeeper ... FAILED TO START\n$"},
		{"zkCli.sh -server SERVER ls /", 0,
			"^Connecting to SERVER\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null zxid: -1\n\\[zookeeper\\]\n$"},
		{"zkCli.sh -server SERVER get /none", 1, "^Connecting to SERVER\n"},
		{"zkServer.sh restart", 0, "^Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n$"},
		{"zkServer.sh stop", 0, "^Stopping zookeeper ... STOPPED\n$"},
		{"zkServer.sh stop", 0, none},
		{"zkServer-initialize.sh --myid=3", 1, "^ZooKeeper data directory already exists at " + data + " \\(or use --force"},
		{"zkServer-initialize.sh --force --myid 3", 0, "^Force enabled, .*\nUsing myid of 3\n$"},
		{"zkServer-initialize.sh --configfile=none", 1, "^Unable to find config file at none\n$"},
		{"zkServer-initialize.sh --bogus", 1, "^Unknown option: --bogus\nusage: "},
		{"zkServer.sh start", 0, "STARTED\n$"},
		{"zkServer-initialize.sh --force", 1, "^$"}, // refused, because the server is running
		{"zkServer.sh stop", 0, "STOPPED\n$"},
		{"zkCleanup.sh", 1, cleanupRefusal},
		{"zkCleanup.sh -n 3", 0, "^$"},
		{"zkCleanup.sh -n 2", 1, cleanupRefusal},
		{"zkCleanup.sh -n x", 1, cleanupRefusal},
		{"zkCleanup.sh -x 3", 1, cleanupRefusal},
		{"zkCleanup.sh " + data + " -n 3", 0, "^$"},
		{"zkCleanup.sh " + home + "/none -n 3", 1, cleanupRefusal},
		{"zkCleanup.sh " + data + " " + data + " -n 3", 1, cleanupRefusal},
	} {
		status, out := runScript(t, home, c.line)
		if status != c.status || !regexp.MustCompile(c.out).MatchString(out) {
			t.Errorf("%s: status %d, %q; want %d, %q", c.line, status, out, c.status, c.out)
		}
	}
}

// runScript runs a command line with one of the installation's scripts. In the command line and in the output, SERVER
// stands for the server's address.
func runScript(t *testing.T, home, line string) (status int, out string) {
	t.Helper()
	cfg, err := os.ReadFile(filepath.Join(home, "conf", "zoo.cfg"))
	if err != nil {
		t.Fatal(err)
	}
	server := "127.0.0.1:" + regexp.MustCompile(`clientPort=(\d+)`).FindStringSubmatch(string(cfg))[1]
	words := strings.Fields(strings.ReplaceAll(line, "SERVER", server))
	cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), filepath.Join(home, "bin", words[0]), words[1:]...)
	var o, e bytes.Buffer
	cmd.Stdout, cmd.Stderr = &o, &e
	err = cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("%s: %v", line, err)
	}
	return cmd.ProcessState.ExitCode(), strings.ReplaceAll(o.String(), server, "SERVER")
}

// TestScripts_HonourPidFileAndLogDirVariables: the process id and the log are written to the paths in ZOOPIDFILE and ZOO_LOG_DIR.
func TestScripts_HonourPidFileAndLogDirVariables(t *testing.T) {
	home := cmdtest.Install(t)
	pidFile, logs := filepath.Join(home, "run", "zk.pid"), filepath.Join(home, "logs")
	t.Setenv("ZOOPIDFILE", pidFile)
	t.Setenv("USER", "zk")
	if err := os.WriteFile(filepath.Join(home, "conf", "zookeeper-env.sh"), []byte("ZOO_LOG_DIR="+logs+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if status, out := runScript(t, home, "zkServer.sh start"); status != 0 {
		t.Fatalf("start: status %d, want 0: %s", status, out)
	}
	pid := strconv.Itoa(cmdtest.Holder(t, filepath.Join(home, "data")))
	if got, err := os.ReadFile(pidFile); err != nil || string(got) != pid {
		t.Errorf("%q, %v; want %s", got, err, pid)
	}
	if found, err := filepath.Glob(filepath.Join(logs, "zookeeper-zk-server-*.log")); err != nil || len(found) != 1 {
		t.Errorf("got log files %q, error %v; want one", found, err)
	}
	if status, out := runScript(t, home, "zkServer.sh stop"); status != 0 {
		t.Errorf("stop: status %d, want 0: %s", status, out)
	}
	if _, err := os.Stat(pidFile); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the pid file is still there: %v", err)
	}
}

// TestScripts_RestartWithBadConfigKeepsServerRunning: if the zoo.cfg has errors, a restart fails before it stops the running server.
func TestScripts_RestartWithBadConfigKeepsServerRunning(t *testing.T) {
	t.Parallel()
	home := cmdtest.Install(t)
	if status, out := runScript(t, home, "zkServer.sh start"); status != 0 {
		t.Fatalf("start: status %d, want 0: %s", status, out)
	}
	pid := cmdtest.Holder(t, filepath.Join(home, "data"))
	path := filepath.Join(home, "conf", "zoo.cfg")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"tickTime=0\n", "clientPort=0\n"} {
		if err := os.WriteFile(path, append(text[:len(text):len(text)], line...), 0o644); err != nil {
			t.Fatal(err)
		}
		if status, out := runScript(t, home, "zkServer.sh restart"); status != 1 || out != "Starting zookeeper ... FAILED TO START\n" {
			t.Errorf("%srestart = status %d, %q; want 1 and FAILED TO START", line, status, out)
		}
		if now := cmdtest.Holder(t, filepath.Join(home, "data")); now != pid {
			t.Errorf("%sthe server's pid is %d, want %d as before", line, now, pid)
		}
	}
}

// After 'zkServer.sh start-foreground', the server has the script's pid, and its command line shows the zoo.cfg.
func TestScripts_StartForegroundKeepsPidAndShowsZooCfgInCommandLine(t *testing.T) {
	t.Parallel()
	home := cmdtest.Install(t)
	cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), filepath.Join(home, "bin", "zkServer.sh"), "--config",
		filepath.Join(home, "conf"), "start-foreground")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for status, deadline := 1, time.Now().Add(cmdtest.Timeout); status != 0; {
		status, _ = runScript(t, home, "zkServer.sh status")
		if time.Now().After(deadline) {
			t.Fatal("the server does not run")
		}
	}
	out, err := exec.Command("ps", "-o", "args=", "-p", strconv.Itoa(cmd.Process.Pid)).Output()
	if err != nil || !strings.Contains(string(out), filepath.Join(home, "conf", "zoo.cfg")) {
		t.Errorf("ps printed %s, error %v; want the path of the zoo.cfg", out, err)
	}
	if err := errors.Join(cmd.Process.Signal(os.Interrupt), cmd.Wait()); err != nil {
		t.Error(err)
	}
}
