//go:build integration

package hostile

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
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/proc"
	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

// waitTimeout bounds every wait of these tests.
const waitTimeout = time.Minute

// These environment variables make the test binary run as a helper process.
const (
	discarderEnv = "TROUPE_HOSTILE_DISCARD"
	bystanderEnv = "TROUPE_HOSTILE_NEIGHBOUR" // runs the well-behaved client; the value is the server's address
)

// long reports whether attacks run at full size and latencies are measured.
var long = os.Getenv("TROUPE_HOSTILE") == "long"

// measureApache makes TestLatency_OfNormalClientUnderAttack measure Apache ZooKeeper instead, for
// comparison.
var measureApache = os.Getenv("TROUPE_TARGET") == "apache"

func TestMain(m *testing.M) {
	if os.Getenv(discarderEnv) != "" {
		discard()
		return
	}
	if addr := os.Getenv(bystanderEnv); addr != "" {
		runBystander(addr)
		return
	}
	os.Exit(servertest.Run(m))
}

// program returns the path of the troupe binary.
func program(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers")
	}
	if err := servers.CheckInstalled(servers.Troupe); err != nil {
		t.Skip(err)
	}
	return servertest.TroupeBinary(t)
}

// config holds the zoo.cfg lines of the attacked servers. It removes the limit on connections per address.
var config = []string{"maxClientCnxns=0", "tickTime=1000"}

// shortHandshakeTimeout makes a server quickly close connections that send no connect request. Do not use it for
// attackers whose connections must stay open: on a busy machine their connect request may be late.
const shortHandshakeTimeout = "nio.sessionlessCnxnTimeout=500"

func startServer(t *testing.T, lines ...string) *servers.Server {
	t.Helper()
	spec := servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), Config: slices.Concat(config, lines), JVMHeap: "2g"}
	if !measureApache {
		spec.Kind, spec.Binary = servers.Troupe, program(t)
	}
	s, err := servers.Start(wait.Context(t), spec)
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

// dial opens a session. It retries, because a server with a short handshake timeout may close the connection first.
func dial(ctx context.Context, addr string) (*client.Conn, error) {
	for {
		c, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: waitTimeout})
		if err == nil || servers.Sleep(ctx, 10*time.Millisecond) != nil {
			return c, err
		}
	}
}

// peak returns the peak resident memory of a process since forgetPeak, in MiB.
func peak(t *testing.T, pid int) int64 {
	t.Helper()
	status, err := proc.Status(pid)
	if err != nil || status.VmHWM == 0 {
		t.Fatalf("the process has no peak memory in /proc: %v", err)
	}
	return int64(status.VmHWM >> 20)
}

func forgetPeak(t *testing.T, pid int) {
	t.Helper()
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0); err != nil {
		t.Fatal(err)
	}
}

// sockets counts the open sockets of a process. Other descriptors are ignored, because WAL files open and close at any
// time.
func sockets(t *testing.T, pid int) (n int64) {
	t.Helper()
	open, err := proc.Read(pid, procfs.Proc.FileDescriptorTargets)
	if err != nil {
		t.Fatal(err)
	}
	for _, target := range open {
		if strings.HasPrefix(target, "socket:") {
			n++
		}
	}
	return n
}

// startDiscarder starts a server that discards all input, and returns its address.
func startDiscarder(t *testing.T) string {
	t.Helper()
	_, out := startHelperProcess(t, discarderEnv+"=1")
	addr, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(addr)
}

// startHelperProcess runs the test binary as a helper process until the test ends.
func startHelperProcess(t *testing.T, env string) (in io.Writer, out io.Reader) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(filepath.Clean(self))
	cmd.Env, cmd.Stderr = append(os.Environ(), env), os.Stderr
	itsIn, in := pipe(t)
	out, itsOut := pipe(t)
	cmd.Stdin, cmd.Stdout = itsIn, itsOut
	child, err := subprocess.Spawn(cmd)
	if err = errors.Join(err, itsIn.Close(), itsOut.Close()); err != nil { // the child process has its own copies of these descriptors
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := child.Kill(); err != nil {
			t.Error(err)
		}
	})
	return in, out
}

func pipe(t *testing.T) (r, w *os.File) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = r.Close(), w.Close() }) // one end of each pipe is already closed
	return r, w
}

// discard runs the discarding server until its process is killed.
func discard() {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(ln.Addr())
	for {
		c, err := ln.Accept()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		go func() {
			_, _ = io.Copy(io.Discard, c) // any error just ends the connection
			_ = c.Close()
		}()
	}
}
