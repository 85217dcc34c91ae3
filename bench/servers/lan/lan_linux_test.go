//go:build integration

package lan

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/thread"
	"troupe/bench/tests/servertest"
)

// unavailable is why this machine does not allow a private network; nil if it does.
var unavailable error

func TestMain(m *testing.M) {
	inside, status, err := Private()
	switch {
	case err != nil:
		unavailable = err
	case !inside:
		os.Exit(status)
	}
	servertest.SetParallelism(8) // these tests mostly wait, so many can run at once
	os.Exit(m.Run())
}

// newLAN makes a LAN whose host 0 is the test, in a network namespace of its own: so tests can run in parallel.
func newLAN(t *testing.T, hosts int) *LAN {
	t.Helper()
	if unavailable != nil {
		t.Skip(unavailable)
	}
	runtime.LockOSThread() // never unlocked, so that the thread exits with the test
	err := unix.Unshare(unix.CLONE_NEWNET)
	var l *LAN
	if err == nil {
		l, err = New(hosts, 1)
	}
	if err != nil {
		if errors.Is(err, os.ErrPermission) || errors.Is(err, os.ErrNotExist) {
			t.Skip(err)
		}
		t.Fatal(err)
	}
	t.Cleanup(func() {
		closed := make(chan error, 1)
		go func() { closed <- l.Close() }()
		select {
		case err := <-closed:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(long):
			t.Error("timed out waiting for LAN.Close")
		}
	})
	return l
}

// at calls do in the network namespace of a host.
func at(t *testing.T, l *LAN, host int, do func() error) {
	t.Helper()
	err := thread.RunOnLockedThread(func() error {
		if err := l.Enter(host); err != nil {
			return err
		}
		return do()
	})
	if err != nil {
		t.Fatal(err)
	}
}

// echo starts a server on a host that sends back all data.
func echo(t *testing.T, l *LAN, host int) (addr string) {
	t.Helper()
	at(t, l, host, func() error {
		listener, err := net.Listen("tcp", IP(host)+":0")
		if err != nil {
			return err
		}
		t.Cleanup(func() { listener.Close() })
		addr = listener.Addr().String()
		go func() {
			for {
				c, err := listener.Accept()
				if err != nil {
					return
				}
				go func() {
					defer c.Close()
					_, _ = io.Copy(c, c) // ends with the connection
				}()
			}
		}()
		return nil
	})
	return addr
}

// dial connects to a server from a host.
func dial(t *testing.T, l *LAN, from int, addr string) (c net.Conn) {
	t.Helper()
	to := func() (err error) {
		c, err = net.DialTimeout("tcp", addr, long)
		return err
	}
	if from == 0 {
		if err := to(); err != nil {
			t.Fatal(err)
		}
	} else {
		at(t, l, from, to)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// soon is the timeout for data that must not arrive, and long the timeout for data that must.
const soon, long = 100 * time.Millisecond, time.Minute

// TestLAN_PartitionDropsPackets: packets on a cut path are lost, other paths still work, and TCP sends the data again
// later.
func TestLAN_PartitionDropsPackets(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 3)
	first := echo(t, l, 1)
	mine, other, third := dial(t, l, 0, first), dial(t, l, 2, first), dial(t, l, 3, first)
	for _, c := range []net.Conn{mine, other, third} {
		if err := servertest.Echo(c, "hello", long); err != nil {
			t.Fatal(err)
		}
	}
	for _, cut := range [][2]int{{1, 2}, {2, 1}} {
		l.SetQuality(cut[0], cut[1], Blackhole)
		if err := servertest.Echo(other, "lost", soon); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("echo with path %v cut: %v, want a timeout", cut, err)
		}
		if err := errors.Join(servertest.Echo(mine, "works", long), servertest.Echo(third, "works", long)); err != nil {
			t.Fatalf("with only %v partitioned, the other paths fail: %v", cut, err)
		}
		l.Heal()
		if err := servertest.ExpectEcho(other, "lost", long); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLAN_DelayKeepsPacketOrder: packets arrive late and in their order.
func TestLAN_DelayKeepsPacketOrder(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 1)
	c := dial(t, l, 0, echo(t, l, 1))
	const delay = 100 * time.Millisecond
	l.SetQuality(1, 0, LinkQuality{Delay: delay, Jitter: delay / 2})
	begun := time.Now()
	for i := range 10 {
		if _, err := fmt.Fprintf(c, "%d ", i); err != nil {
			t.Fatal(err)
		}
	}
	if err := servertest.ExpectEcho(c, "0 1 2 3 4 5 6 7 8 9 ", long); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(begun); took < delay/2 {
		t.Errorf("echo took %v, want at least %v", took, delay/2)
	}
}

// TestLAN_HealDeliversDelayedPackets: Heal also delivers the packets that are delayed at that moment.
func TestLAN_HealDeliversDelayedPackets(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 1)
	c := dial(t, l, 0, echo(t, l, 1))
	l.SetQuality(1, 0, LinkQuality{Delay: time.Hour})
	for i := range 10 {
		if _, err := fmt.Fprintf(c, "%d ", i); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond) // pause between writes, so that they go out as separate packets
	}
	if err := servertest.ExpectEcho(c, "0", soon); err == nil {
		t.Fatal("the data arrived at once, want a delay")
	}
	l.Heal()
	if err := servertest.ExpectEcho(c, "0 1 2 3 4 5 6 7 8 9 ", long); err != nil {
		t.Fatal(err)
	}
}

// TestLAN_CloseDoesNotWaitForDelayedPackets closes a LAN while packets are queued with a long delay.
func TestLAN_CloseDoesNotWaitForDelayedPackets(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 1)
	c := dial(t, l, 0, echo(t, l, 1))
	l.SetQuality(1, 0, LinkQuality{Delay: time.Hour})
	if err := servertest.Echo(c, "delayed", soon); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("echo over a delayed link = %v, want a timeout", err)
	}
}

// TestLAN_DropsConfiguredShareOfPackets: about the given share of datagrams is lost.
func TestLAN_DropsConfiguredShareOfPackets(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 2)
	l.SetQuality(2, 1, LinkQuality{Loss: 0.3})
	var in net.PacketConn
	at(t, l, 1, func() (err error) {
		in, err = net.ListenPacket("udp", IP(1)+":0")
		return err
	})
	t.Cleanup(func() { in.Close() })
	const sent, last = 100, "last"
	at(t, l, 2, func() error {
		out, err := net.Dial("udp", in.LocalAddr().String())
		if err != nil {
			return err
		}
		for range sent {
			_, failed := out.Write([]byte("datagram"))
			err = errors.Join(err, failed)
		}
		for range 20 { // send the packet 20 times, so that at least one gets through
			_, failed := out.Write([]byte(last))
			err = errors.Join(err, failed)
		}
		return errors.Join(err, out.Close())
	})
	if err := in.SetReadDeadline(time.Now().Add(long)); err != nil {
		t.Fatal(err)
	}
	received, buf := 0, make([]byte, 100)
	for n := 0; string(buf[:n]) != last; received++ {
		var err error
		n, _, err = in.ReadFrom(buf)
		if err != nil {
			t.Fatal(err)
		}
	}
	if received < sent/2 || received > sent*9/10 {
		t.Errorf("%d of %d datagrams have arrived, want about 70", received, sent)
	}
}

// TestPrivateNetwork_HidesHostInterfaces: the process does not see the machine's network interfaces.
func TestPrivateNetwork_HidesHostInterfaces(t *testing.T) {
	if unavailable != nil {
		t.Skip(unavailable)
	}
	all, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range all {
		if i.Name != "lo" {
			t.Errorf("found interface %s, want only lo", i.Name)
		}
	}
}

func TestLAN_LimitRateSlowsAnOpenConnectionDown(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 2)
	c := dial(t, l, 2, echo(t, l, 1))
	const bytes, bitsPerSecond = 50_000, 2_000_000
	lift, err := l.LimitRate(1, 2, bitsPerSecond)
	if err != nil {
		t.Fatal(err)
	}
	var largest atomic.Int64
	l.SetTap(func(packet []byte) {
		if source := net.IP(packet[12:16]).String(); source == IP(1) {
			largest.Store(max(largest.Load(), int64(len(packet))))
		}
	})
	begun := time.Now()
	if err := servertest.Echo(c, strings.Repeat("x", bytes), long); err != nil {
		t.Fatal(err)
	}
	if took, least := time.Since(begun), 8*bytes*time.Second/bitsPerSecond; took < least || largest.Load() > 1500 {
		t.Errorf("the echo took %v in packets of up to %d bytes, want at least %v and at most 1500", took, largest.Load(), least)
	}
	if err := lift(); err != nil {
		t.Fatal(err)
	}
}
