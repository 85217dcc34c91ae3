//go:build integration

package mesh

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// echo is a server that sends back what it gets.
func echo(t *testing.T) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				_, _ = io.Copy(c, c) // the copy ends when the connection closes
			}()
		}
	}()
	return l.Addr().String()
}

// TestLink_PartitionDelaysTrafficWithoutLoss: a partitioned proxy holds back data, new connections and closes, in
// either direction, and delivers all of them when it is healed.
func TestLink_PartitionDelaysTrafficWithoutLoss(t *testing.T) {
	t.Parallel()
	forward, back := newGate(), newGate()
	l, err := newLink(echo(t), "", forward, back, false)
	if err != nil {
		t.Fatal(err)
	}
	const soon, long = 100 * time.Millisecond, time.Minute
	dial := func() *net.TCPConn {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c.(*net.TCPConn)
	}
	c := dial()
	if err := servertest.Echo(c, "one", long); err != nil {
		t.Fatal(err)
	}
	for _, g := range []*partitionGate{forward, back} {
		g.set(false)
		if err := servertest.Echo(c, "two", soon); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("echo during a partition = %v, want a timeout", err)
		}
		late := dial()
		if err := servertest.Echo(late, "new", soon); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("echo on a new connection during a partition = %v, want a timeout", err)
		}
		g.set(true)
		if err := errors.Join(servertest.ExpectEcho(c, "two", long), servertest.ExpectEcho(late, "new", long)); err != nil {
			t.Fatal(err)
		}
	}
	forward.set(false)
	if err := c.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if err := servertest.ExpectEcho(c, "x", soon); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("read after a close during a partition = %v, want a timeout", err)
	}
	forward.set(true)
	if err := servertest.ExpectEcho(c, "x", long); !errors.Is(err, io.EOF) {
		t.Fatalf("read after the partition has healed = %v, want EOF", err)
	}
	forward.set(false)
	held := dial()
	if _, err := held.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil { // closing the proxy must not block while it is partitioned
		t.Fatal(err)
	}
}

// TestNew_ConfiguresProxyAddressesPerServer: each server's zoo.cfg has its own extra lines, and lists the other servers
// by the addresses of their proxies.
func TestNew_ConfiguresProxyAddressesPerServer(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	spec := Spec{Kind: servers.Troupe, Dir: dir, Servers: 2, Observers: 1,
		Config: []string{"syncLimit=3"}, ClassPath: "zookeeper.jar", Partitionable: true, PerServerConfig: func(server int) []string {
			return [][]string{{"tickTime=100"}, {"initLimit="}, nil}[server]
		}}
	e, err := New(spec)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := e.Kill(); err != nil {
			t.Error(err)
		}
		if err := servers.ReservePort(e.members[0].ClientPort); err != nil {
			t.Errorf("the port is still claimed: %v", err)
		}
		servers.ReleasePorts(e.members[0].ClientPort)
	}()
	first, second, third := e.ServerSpec(0).Config, e.ServerSpec(1).Config, e.ServerSpec(2).Config
	const line = "server.1=127.0.0.1:%d:%d:participant"
	direct := fmt.Sprintf(line, e.members[0].QuorumPort, e.members[0].ElectionPort)
	proxied := fmt.Sprintf(line, e.links[1][0][0].Addr().Port, e.links[1][0][1].Addr().Port)
	for i, c := range []struct {
		lines []string
		want  string
		has   bool
	}{
		{first, "tickTime=100", true}, {second, "tickTime=100", false}, {first, "initLimit=10", true},
		{second, "initLimit=10", false}, {first, "syncLimit=3", true}, {first, "syncLimit=5", false},
		{third, "peerType=observer", true}, {first, "peerType=observer", false},
		{first, direct, true}, {second, direct, false}, {second, proxied, true},
	} {
		if slices.Contains(c.lines, c.want) != c.has {
			t.Errorf("%d: %q: %t in\n%s", i, c.want, !c.has, strings.Join(c.lines, "\n"))
		}
	}
	if s := e.ServerSpec(1); s.ClassPath != spec.ClassPath {
		t.Errorf("ClassPath = %q, want that of the ensemble's spec", s.ClassPath)
	}
	if id, err := os.ReadFile(filepath.Join(e.Dir(1), "data", "myid")); err != nil || string(id) != "2\n" {
		t.Errorf("myid = %q, %v; want 2", id, err)
	}
	if err := os.WriteFile(filepath.Join(e.Dir(1), "data", "other"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := e.Wipe(1); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(filepath.Join(e.Dir(1), "data"))
	if err != nil || len(left) != 1 || left[0].Name() != "myid" {
		t.Errorf("files after a wipe = %v, %v; want only myid", left, err)
	}
	if a := e.Addrs(1); len(a) != 3 || a[0] != e.Addr(1) || a[2] != e.Addr(0) {
		t.Errorf("Addrs(1) = %v, want all three addresses, rotated to start at index 1", a)
	}
}
