//go:build integration

package servers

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
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/proc"
	"troupe/bench/tests/servertest"
)

// waitTimeout is the timeout of every wait in these tests.
const waitTimeout = time.Minute

// TestMain also runs this test binary as a fake server, and as a parent that is killed.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case "server":
			fakeServer()
			return
		case "parent":
			startAndHang(os.Args[2])
			return
		}
	}
	servertest.SetParallelism(8) // most tests wait for processes
	os.Exit(servertest.Run(m))
}

// fakeServer answers every four-letter word with a mode. With FAKE=mute it never answers, with FAKE=exit it ends at once.
func fakeServer() {
	behaviour := os.Getenv("FAKE")
	if behaviour == "exit" {
		fmt.Println("cannot start")
		os.Exit(3)
	}
	config, err := os.ReadFile(os.Args[3])
	check(err)
	port, err := configuredPort(strings.Split(string(config), "\n"))
	check(err)
	l, err := net.Listen("tcp", address(port))
	check(err)
	mode := fakeMode(os.Args[3], string(config))
	fmt.Println("process", os.Getpid())
	for {
		conn, err := l.Accept()
		check(err)
		word := make([]byte, 4)
		if _, err := io.ReadFull(conn, word); err == nil && behaviour == "mute" {
			fmt.Println("asked")
		} else if err == nil {
			fmt.Fprintf(conn, "%s\nMode: %s\n", word, mode)
		}
		conn.Close()
	}
}

// fakeMode is the mode of a fake server. In an ensemble server.2 leads.
func fakeMode(path, config string) string {
	id, err := os.ReadFile(filepath.Join(filepath.Dir(path), "data", "myid"))
	switch {
	case err != nil:
		return "fake"
	case string(id) == "2\n":
		return "leader"
	case strings.Contains(config, "peerType=observer"):
		return "observer"
	}
	return "follower"
}

// startAndHang starts a server, prints its process id, and waits to be killed.
func startAndHang(dir string) {
	s, err := Start(context.Background(), ServerSpec{Kind: Troupe, Binary: os.Args[0], Dir: dir})
	check(err)
	fmt.Println(s.Pid())
	select {}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func fakeSpec(t *testing.T) ServerSpec {
	return ServerSpec{Kind: Troupe, Binary: os.Args[0], Dir: t.TempDir()}
}

func mustStart(t *testing.T, spec ServerSpec) *Server {
	t.Helper()
	s, err := Start(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Kill(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func TestServer_KeepsAddressAcrossKillAndRestart(t *testing.T) {
	t.Parallel()
	s := mustStart(t, fakeSpec(t))
	addr, first := s.Addr, s.Pid()
	if answer, err := s.FourLetterWord(t.Context(), "ruok"); err != nil || answer != "ruok\nMode: fake\n" {
		t.Fatalf("ruok answered %q, %v; want no error, answer = 'ruok\\nMode: fake\\n'", answer, err)
	}
	if rss, err := s.RSS(); err != nil || rss < 1<<20 {
		t.Fatalf("RSS = %d, %v; want at least 1 MiB", rss, err)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	if s.Running() || s.ExitCode() != -1 {
		t.Fatalf("after a kill: running = %t, exit code = %d; want false, -1", s.Running(), s.ExitCode())
	}
	if err := s.Kill(); err != nil {
		t.Fatalf("second Kill() = %v, want nil", err)
	}
	if err := s.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s.Addr != addr || s.Pid() == first || !s.Running() {
		t.Fatalf("restarted at %s with pid %d, was at %s with pid %d; want a new running process at the same address", s.Addr, s.Pid(), addr, first)
	}
	log, err := os.ReadFile(s.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintf("process %d\nprocess %d\n", first, s.Pid()); string(log) != want {
		t.Fatalf("log %q, want %q", log, want)
	}
}

func TestServer_StopSendsSIGTERM(t *testing.T) {
	t.Parallel()
	s := mustStart(t, fakeSpec(t))
	if err := s.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	status := s.currentProcess().State().Sys().(syscall.WaitStatus)
	if status.Signal() != syscall.SIGTERM {
		t.Fatalf("server ended by signal %v, want SIGTERM", status.Signal())
	}
}

func TestStart_ReportsExitStatusAndLog(t *testing.T) {
	t.Parallel()
	spec := fakeSpec(t)
	spec.Env = []string{"FAKE=exit"}
	_, err := Start(t.Context(), spec)
	if err == nil || !strings.Contains(err.Error(), "status 3") || !strings.Contains(err.Error(), "cannot start") {
		t.Fatalf("Start() = %v, want an error with the exit status and the log", err)
	}
}

func TestStart_KillsServerThatNeverServes(t *testing.T) {
	t.Parallel()
	spec := fakeSpec(t)
	spec.Env = []string{"FAKE=mute"}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	go func() { // cancel the start once the server listens and has ignored a few probes
		defer cancel()
		for asked := 0; asked < 3 && Sleep(ctx, pollInterval) == nil; {
			log, _ := os.ReadFile(filepath.Join(spec.Dir, logName)) // the log file may not exist yet
			asked = strings.Count(string(log), "asked\n")
		}
	}()
	if _, err := Start(ctx, spec); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "does not serve") {
		t.Fatalf("Start error = %v, want context.Canceled and \"does not serve\"", err)
	}
	log, err := os.ReadFile(filepath.Join(spec.Dir, logName))
	if err != nil {
		t.Fatal(err)
	}
	var pid int
	if _, err := fmt.Sscanf(string(log), "process %d", &pid); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, 0); err != syscall.ESRCH {
		t.Fatalf("signal to server %d: %v, want ESRCH for a killed process", pid, err)
	}

	spec.WaitOnlyForPort = true
	mustStart(t, spec)
}

func TestStart_ServerDiesWithParentProcess(t *testing.T) {
	t.Parallel()
	parent := exec.Command(os.Args[0], "parent", t.TempDir())
	out, err := parent.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatal(err)
	}
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = parent.Wait() // Wait only reports the kill
	wait.Until(t, "the server has ended with its parent", func() bool { return !alive(pid) })
}

// alive reports whether a process runs. A zombie does not.
func alive(pid int) bool {
	stat, err := proc.Stat(pid)
	return err == nil && stat.State != "Z"
}

func TestStart_RefusesInvalidSpecs(t *testing.T) {
	for name, spec := range map[string]ServerSpec{
		"relative directory": {Kind: Troupe, Binary: os.Args[0], Dir: "data"},
		"bad port":           {Kind: Troupe, Binary: os.Args[0], Dir: t.TempDir(), Config: []string{"clientPort=x"}},
		"no binary":          {Kind: Troupe, Dir: t.TempDir()},
		"unknown kind":       {Kind: "etcd", Dir: t.TempDir()},
		"missing binary":     {Kind: Troupe, Binary: "/nowhere/troupe", Dir: t.TempDir()},
	} {
		if _, err := Start(t.Context(), spec); err == nil {
			t.Errorf("%s: started; want an error", name)
		}
	}
}

// TestMergeConfig_KeepsValueEndingInEquals: a value that ends with an equals sign, as hashes do, is no empty value.
func TestMergeConfig_KeepsValueEndingInEquals(t *testing.T) {
	got := MergeConfig([]string{"a=1", "b=2", "c=3"}, []string{" b = 4", "c=", "d=aGFzaA=="})
	if want := []string{"a=1", " b = 4", "d=aGFzaA=="}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestZooCfg_CustomLinesOverrideGeneratedOnes(t *testing.T) {
	got := string(zooCfg(ServerSpec{Kind: Apache, Dir: "/d", Config: []string{"tickTime = 100", "snapCount=10"}}, 2345))
	want := "dataDir=/d/data\nclientPort=2345\nclientPortAddress=127.0.0.1\n4lw.commands.whitelist=*\n" +
		"admin.enableServer=false\ntickTime = 100\nsnapCount=10\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestServer_RunsApacheZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t) // a long test, because it starts two JVMs
	servertest.RequireDependency(t, CheckInstalled(Apache))
	t.Parallel()
	s := mustStart(t, ServerSpec{Kind: Apache, Dir: t.TempDir(), JVMHeap: "128m", Config: []string{"tickTime=500"}, Args: quickJVM})
	if answer, err := s.FourLetterWord(t.Context(), "conf"); err != nil || !strings.Contains(answer, "tickTime=500\n") {
		t.Fatalf("conf = %q, %v; want tickTime=500", answer, err)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := s.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := s.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// TestClaimPort_IsUsableDuringConcurrentForks: a server can listen on a port as soon as it is claimed, also if other processes are
// being started.
func TestClaimPort_IsUsableDuringConcurrentForks(t *testing.T) {
	t.Parallel()
	var starting sync.WaitGroup
	defer starting.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for range 4 {
		starting.Go(func() {
			for ctx.Err() == nil {
				_ = exec.CommandContext(ctx, "true").Run() // the end of the test may kill the process
			}
		})
	}
	for range 100 {
		port, err := freePort()
		if err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
		ReleasePorts(port)
	}
}

func TestClaimPort_RefusesSecondClaim(t *testing.T) {
	t.Parallel()
	ports, err := ReserveFreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	for _, port := range ports {
		if err := ReservePort(port); err == nil {
			t.Errorf("port %d was claimed twice", port)
		}
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			t.Fatalf("a server cannot listen on a claimed port: %v", err)
		}
		l.Close()
	}
}
