//go:build integration

package daemon

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/sys/subprocess"
	"troupe/cluster/membership"
)

const timeout = 20 * time.Second

// TestMain lets the test binary act as a helper process. With the argument "hold", it locks a data directory until its
// standard input ends. With "server", it acts as the server that Launch starts.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "hold" {
		p, err := datadir.LockDataDir(os.Args[2])
		fmt.Println(err)
		_, readErr := io.ReadAll(os.Stdin)
		if err := errors.Join(readErr, p.Release()); err != nil {
			panic(err)
		}
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "server" {
		fakeServer(os.Args[len(os.Args)-1])
	}
	os.Exit(m.Run())
}

// startHolder starts a process that locks dir. It exits when end is called or the test ends.
func startHolder(t *testing.T, dir string) (child *subprocess.Child, end func()) {
	t.Helper()
	in, feed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	out, said, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "hold", dir)
	cmd.Stdin, cmd.Stdout = in, said
	child, err = subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	end = func() {
		if err := feed.Close(); err != nil {
			t.Error(err)
		}
		<-child.Exited()
	}
	t.Cleanup(func() {
		if err := child.Kill(); err != nil {
			t.Error(err)
		}
		runtime.KeepAlive(feed) // otherwise the garbage collector would close the child's stdin pipe, which ends the child
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "<nil>\n" {
		t.Fatalf("the helper process could not lock %s: %q, %v", dir, line, err)
	}
	return child, end
}

func wantHolder(t *testing.T, dir string, want int) {
	t.Helper()
	pid, running, err := datadir.LockHolder(dir)
	if err != nil || pid != want || running != (want != 0) {
		t.Fatalf("held by %d, %t, %v; want %d", pid, running, err, want)
	}
}

func TestLockDataDir_AdmitsOneProcessAtATime(t *testing.T) {
	dir := t.TempDir()
	wantHolder(t, dir, 0)
	other, end := startHolder(t, dir)
	wantHolder(t, dir, other.Pid())
	if _, err := datadir.LockDataDir(dir); !errors.Is(err, datadir.ErrAlreadyRunning) || !strings.Contains(err.Error(), fmt.Sprint(other.Pid())) {
		t.Fatalf("second LockDataDir = %v, want ErrAlreadyRunning with the holder's pid", err)
	}
	wantHolder(t, dir, other.Pid())
	end()
	wantHolder(t, dir, 0)
	if _, err := os.Stat(datadir.PidFilePath(dir)); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("the pid file is still there: %v", err)
	}
}

func TestLockDataDir_IgnoresStalePidFile(t *testing.T) {
	dir := t.TempDir()
	other, _ := startHolder(t, dir)
	if err := other.Kill(); err != nil {
		t.Fatal(err)
	}
	wantHolder(t, dir, 0)
	p, err := datadir.LockDataDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if pid, err := os.ReadFile(datadir.PidFilePath(dir)); err != nil || string(pid) != fmt.Sprint(os.Getpid()) {
		t.Fatalf("pid file = %q, %v, want this process's pid", pid, err)
	}
	if err := p.Release(); err != nil {
		t.Fatal(err)
	}
}

func TestTerminate_WaitsForExit(t *testing.T) {
	dir := t.TempDir()
	if pid, err := Terminate(t.Context(), dir); pid != 0 || err != nil {
		t.Fatalf("Terminate without a server = %d, %v; want 0, nil", pid, err)
	}
	other, _ := startHolder(t, dir)
	if pid, err := Terminate(t.Context(), dir); pid != other.Pid() || err != nil {
		t.Fatalf("%d, %v; want %d", pid, err, other.Pid())
	}
	wantHolder(t, dir, 0)
}

// fakePort listens on a client port, and replies to each connection's first bytes with the callback's result.
func fakePort(t *testing.T, answers func(request string) string) *config.Config {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			b := make([]byte, 512)
			n, _ := conn.Read(b)
			_, _ = io.WriteString(conn, answers(string(b[:n])))
			conn.Close()
		}
	}()
	return &config.Config{ClientAddress: "127.0.0.1", ClientPort: l.Addr().(*net.TCPAddr).Port}
}

func TestMode_FallsBackToConnectRequestIfSrvrIsDisabled(t *testing.T) {
	const refused = "srvr is not executed because it is not in the whitelist.\n"
	const response = "\x00\x00\x00\x24\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x10\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	for name, c := range map[string]struct {
		srvr, connect string
		servers       []membership.Server
		mode          string
		err           string
	}{
		"srvr tells":      {srvr: "Zookeeper version: x\nMode: leader\nNode count: 1\n", mode: "leader"},
		"not whitelisted": {srvr: refused, connect: response, mode: "standalone"},
		"does not serve":  {srvr: "This ZooKeeper instance is not currently serving requests\n", err: "does not serve clients"},
		"begins to serve between the probes": {srvr: "This ZooKeeper instance is not currently serving requests\n", connect: response,
			err: "does not serve clients"},
		"closes the first connection":    {connect: response, err: "closes the connection without an answer"},
		"not whitelisted in an ensemble": {srvr: refused, connect: response, servers: []membership.Server{{ID: 1}, {ID: 2}, {ID: 3}}, mode: "unknown"},
		"neither":                        {srvr: refused, err: "does not serve clients"},
		"another program":                {srvr: "HTTP/1.1 400 Bad Request\r\n", connect: "HTTP/1.1 400 Bad Request\r\n", err: "does not serve clients"},
		"a frame, no connect":            {srvr: refused, connect: "\x00\x00\x00\x02ab", err: "does not speak"},
	} {
		cfg := fakePort(t, func(request string) string {
			if request == "srvr" {
				return c.srvr
			}
			return c.connect
		})
		cfg.Servers = c.servers
		mode, err := ServerMode(t.Context(), cfg)
		if string(mode) != c.mode || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got %q, %v, want %q, %q", name, mode, err, c.mode, c.err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := ServerMode(ctx, &config.Config{ClientAddress: "127.0.0.1", ClientPort: 1}); err == nil {
		t.Error("ServerMode succeeded on a port where no server listens, want an error")
	}
}

func TestAddress_MapsWildcardToLocalhost(t *testing.T) {
	for address, want := range map[string]string{"": "localhost", "0.0.0.0": "localhost", "::": "localhost",
		"127.0.0.1": "127.0.0.1", "::1": "::1", "zk.example": "zk.example"} {
		if host, port := ClientAddress(&config.Config{ClientAddress: address, ClientPort: 7}); host != want || port != 7 {
			t.Errorf("%q: got %s, %d, want %s, 7", address, host, port, want)
		}
	}
}

func TestDrainOutput_ReturnsCrashOutputAndTruncatesFile(t *testing.T) {
	log := filepath.Join(t.TempDir(), "a.log")
	for _, step := range []struct {
		printed string
		want    string
	}{{"", ""}, {"panic: x", "panic: x"}, {"", ""}, {"again", "again"}} {
		f, err := os.OpenFile(StdoutFilePath(log), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString(step.printed); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		if HasCrashOutput(log) != (step.want != "") {
			t.Errorf("after output %q: Crashed = %t, want the opposite", step.printed, HasCrashOutput(log))
		}
		if got, err := ReadAndTruncateStdout(log); got != step.want || err != nil {
			t.Errorf("after %q: %q, %v; want %q", step.printed, got, err, step.want)
		}
	}
	if got, err := ReadAndTruncateStdout(filepath.Join(t.TempDir(), "none.log")); got != "" || err != nil {
		t.Errorf("ReadAndTruncateStdout without a file = %q, %v; want nothing", got, err)
	}
}

// The test covers every sequence of notices that a server may send to Launch.
func TestLaunch_HandlesEveryStartupNotification(t *testing.T) {
	const short, long = time.Millisecond, timeout
	for name, c := range map[string]struct {
		told  string
		wait  time.Duration
		ready bool
		err   string // a substring of the expected error
	}{
		"ready":           {`{"holds":true}{"ready":true}`, long, true, ""},
		"goes on":         {`{"holds":true}...`, short, false, ""},
		"does not wait":   {`{"holds":true}...`, 0, false, ""},
		"refuses":         {`{"failed":"no room"}`, long, false, "no room"},
		"refuses later":   {`{"holds":true}{"failed":"no room"}`, long, false, "no room"},
		"another runs":    {`{"failed":"long story","running":{"DataDir":"/d","Pid":7}}`, long, false, "/d, process 7: "},
		"another, unseen": {`{"failed":"long story","running":{}}`, long, false, "another container"},
		"crashes":         {`{"holds":true}`, long, false, errExitedSilently.Error()},
		"crashes at once": {``, 0, false, errExitedSilently.Error()},
	} {
		r, w := io.Pipe()
		go func() {
			told, open := strings.CutSuffix(c.told, "...")
			_, _ = io.WriteString(w, told)
			if !open {
				w.Close()
			}
		}()
		holds, ready, err := awaitReady(readNotices(r), c.wait, new(LaunchResult))
		if holds != strings.Contains(c.told, "holds") || ready != c.ready || (err == nil) != (c.err == "") ||
			err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got %t, %v, want %t, %q", name, ready, err, c.ready, c.err)
		}
		r.Close()
	}
}

// An exit reason is recorded in the status file only if the server has failed.
func TestExitReason_SetOnlyByFailedServer(t *testing.T) {
	dir := t.TempDir()
	for _, step := range []struct {
		set  func(dir, why string) error
		why  string
		want string
	}{{SetUnavailableReason, "no leader", ""}, {SetExitReason, "no space", "no space"}, {SetUnavailableReason, "", ""}} {
		if err := step.set(dir, step.why); err != nil {
			t.Fatal(err)
		}
		if got := ExitReason(dir); got != step.want {
			t.Errorf("after %q: ExitReason = %q, want %q", step.why, got, step.want)
		}
		if ExitReasonWriteFailed(dir) {
			t.Errorf("after %q: ExitReasonWriteFailed = true, want false", step.why)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, statusFileName), nil, 0o600); err != nil || !ExitReasonWriteFailed(dir) { // as on a full disk
		t.Errorf("with an empty status file (write error %v): ExitReasonWriteFailed = false, want true", err)
	}
}

func TestWaitAndLock_WaitsForPreviousServerToExit(t *testing.T) {
	dir := t.TempDir()
	other, end := startHolder(t, dir)
	waited := 0
	p, err := WaitAndLock(t.Context(), dir, func(pid int) {
		waited = pid
		end()
	})
	if err != nil || waited != other.Pid() {
		t.Fatalf("waited for %d, %v; want %d", waited, err, other.Pid())
	}
	if err := p.Release(); err != nil {
		t.Fatal(err)
	}
}

func TestWaitAndLock_ErrorNamesRunningServer(t *testing.T) {
	dir := t.TempDir()
	other, _ := startHolder(t, dir)
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		_, err := WaitAndLock(t.Context(), dir, func(int) {})
		var running *datadir.AlreadyRunningError
		if !errors.As(err, &running) || running.Pid != other.Pid() || time.Since(begun) < stoppingTimeout {
			t.Errorf("got %v after %v, want an AlreadyRunningError after stoppingTimeout", err, time.Since(begun))
		}
	})
}

// A killed but unreaped process is exiting, and a running one is not.
func TestIsExiting_TrueOnlyForKilledProcess(t *testing.T) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("there is no /proc: ", err)
	}
	cmd := exec.Command("sleep", "60")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if isExiting(cmd.Process.Pid) {
		t.Error("isExiting = true for a running process, want false")
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if !isExiting(cmd.Process.Pid) {
		t.Error("isExiting = false for a killed process, want true")
	}
	_ = cmd.Wait() // returns an error, since the process was killed
	if isExiting(cmd.Process.Pid) {
		t.Error("isExiting = true for a reaped process, want false")
	}
}

// The test reads the sd_notify messages from a socket, as systemd does.
func TestNotifier_SendsStateToSystemd(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	if err := socket.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "30000")
	t.Setenv("WATCHDOG_PID", fmt.Sprint(os.Getpid()))
	n, err := NewNotifier(0)
	if err != nil {
		t.Fatal(err)
	}
	want := func(state string) {
		t.Helper()
		b := make([]byte, 500)
		if size, err := socket.Read(b); err != nil || string(b[:size]) != state {
			t.Errorf("%q, %v; want %q", b[:size], err, state)
		}
	}
	n.DataDirLocked()
	n.Ready()
	want("READY=1")
	n.Status("a\nb")
	want("STATUS=a; b")
	n.Stopping()
	want("STOPPING=1")
	n.Failed(errors.New("no room"))
	want("STATUS=no room")

	ctx, cancel := context.WithCancel(t.Context())
	asked := 0
	err = n.Watchdog(ctx, func(within time.Duration) bool {
		asked++
		if asked == 3 {
			cancel()
		}
		return asked == 2 && within == 10*time.Millisecond
	})
	if err != nil || asked < 3 { // one more check is possible if a tick is pending when the context ends
		t.Errorf("the watchdog checked %d times, error %v; want at least 3", asked, err)
	}
	want("WATCHDOG=1")
	n.Stopping()
	want("STOPPING=1")
}

func TestNotifier_RefusesDescriptorThatIsNoPipe(t *testing.T) {
	for _, descriptor := range []int{0, 1000} {
		if _, err := NewNotifier(descriptor); (err == nil) != (descriptor == 0) {
			t.Errorf("NewNotifier(%d) = %v, want success only for descriptor 0", descriptor, err)
		}
	}
}

// fakeServer is a server process that exits before it is ready, in one of several ways.
func fakeServer(how string) {
	n, err := NewNotifier(3)
	if err != nil {
		panic(err)
	}
	if how != "crash early" {
		n.DataDirLocked()
	}
	switch how {
	case "refuse":
		n.Failed(errors.New("no room"))
		os.Exit(1)
	case "stop":
		os.Exit(0)
	}
	panic("a bug")
}

func TestLaunch_ReportsWhyTheServerExited(t *testing.T) {
	for how, want := range map[string]string{
		"refuse":      "^no room$",
		"stop":        "^the server was stopped before it served clients$",
		"crash":       "^the server crashed \\(exit status 2\\), see .*/a.out:\n  old\n  panic: a bug\n  \n  goroutine 1 ",
		"crash early": "^the server crashed \\(exit status 2\\), see .*/a.out:\n  panic: a bug\n  \n  goroutine 1 ",
	} {
		log := filepath.Join(t.TempDir(), "a.log")
		if err := os.WriteFile(StdoutFilePath(log), []byte("old\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if s, err := Launch(log, timeout, how); err == nil || s.Ready || !regexp.MustCompile(want).MatchString(err.Error()) {
			t.Errorf("%s: got %+v, %v, want an error matching %q", how, s, err, want)
		}
	}
}
