package link

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// TestConnect_StalledDialDoesNotDelayNext: an attempt that gets no answer does not delay the next one, and is
// canceled when another succeeds.
func TestConnect_StalledDialDoesNotDelayNext(t *testing.T) {
	var tried atomic.Int32
	canceled := make(chan struct{})
	near, far := net.Pipe()
	defer far.Close()
	c, err := dialHedged(t.Context(), time.Millisecond, func(ctx context.Context, _ int) (net.Conn, error) {
		if tried.Add(1) == 3 {
			return near, nil
		}
		<-ctx.Done()
		canceled <- struct{}{}
		return nil, ctx.Err()
	})
	if c != near || err != nil {
		t.Fatalf("connect = %v, %v; want the connection of the dial that succeeded", c, err)
	}
	for range 2 {
		<-canceled
	}
	if c.Close() != nil {
		t.Error("the connection was closed")
	}
}

// TestConnect_AbortsDialAbovePeerTimeout: an attempt that takes longer than PeerTimeout is given up, and others go on.
func TestConnect_AbortsDialAbovePeerTimeout(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	n := &Network{o: NetworkOptions{PeerTimeout: time.Millisecond}}
	hole := blackHole(t)
	var tried atomic.Int32
	c, err := dialHedged(t.Context(), 5*time.Millisecond, func(ctx context.Context, _ int) (net.Conn, error) {
		if tried.Add(1) < 4 {
			return n.dialOnce(ctx, net.Dialer{}, hole, 0)
		}
		return n.dialOnce(ctx, net.Dialer{}, l.Addr().String(), 0)
	})
	if err != nil || c.RemoteAddr().String() != l.Addr().String() {
		t.Fatalf("connect = %v, %v; want a connection to %v", c, err, l.Addr())
	}
	c.Close()
}

// boundSocket returns a socket with a port of its own, and its address.
func boundSocket(t testing.TB) (fd int, address string) {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return fd, net.JoinHostPort("127.0.0.1", strconv.Itoa(name.(*syscall.SockaddrInet4).Port))
}

// closedPort returns an address that refuses connections. The test holds the port, so that no other
// process can get it and be dialed.
func closedPort(t testing.TB) string {
	t.Helper()
	_, address := boundSocket(t)
	return address
}

// blackHole returns an address that neither accepts nor refuses connections: the backlog of its listener
// is full.
func blackHole(t *testing.T) string {
	t.Helper()
	fd, address := boundSocket(t)
	if err := syscall.Listen(fd, 0); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if c, err := net.DialTimeout("tcp", address, 20*time.Millisecond); err == nil {
			t.Cleanup(func() { c.Close() })
		}
	}
	return address
}

// TestConnect_FailsAtOnceWhenRefused: when one attempt is refused, connect returns without starting another.
func TestConnect_FailsAtOnceWhenRefused(t *testing.T) {
	_, err := dialHedged(t.Context(), time.Hour, func(context.Context, int) (net.Conn, error) { return nil, syscall.ECONNREFUSED })
	if !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("connect error = %v, want ECONNREFUSED", err)
	}
}

func TestConnect_EndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
	defer cancel()
	_, err := dialHedged(ctx, time.Millisecond, func(ctx context.Context, _ int) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	var late net.Error
	if !errors.As(err, &late) || !late.Timeout() {
		t.Errorf("connect error = %v, want a timeout", err)
	}
}

// TestConnect_ClosesTheLaterOfTwoSuccessfulDials: if two attempts succeed, the later connection is closed.
func TestConnect_ClosesTheLaterOfTwoSuccessfulDials(t *testing.T) {
	var tried atomic.Int32
	begun := make(chan struct{})
	nears, fars := [2]net.Conn{}, [2]net.Conn{}
	for i := range nears {
		nears[i], fars[i] = net.Pipe()
	}
	c, err := dialHedged(t.Context(), time.Millisecond, func(ctx context.Context, _ int) (net.Conn, error) {
		switch tried.Add(1) {
		case 1:
			<-begun
			<-ctx.Done()
			return nears[1], nil
		case 2:
			close(begun)
			return nears[0], nil
		}
		<-ctx.Done()
		return nil, ctx.Err()
	})
	if c != nears[0] || err != nil {
		t.Fatalf("connect = %v, %v; want the first connection that was established", c, err)
	}
	if _, err := fars[1].Read(make([]byte, 1)); err == nil {
		t.Error("the later connection is still open")
	}
}

// TestConnect_SkipsDeadAddresses: one of a name's addresses is silent, another refuses, the third answers.
func TestConnect_SkipsDeadAddresses(t *testing.T) {
	silent, refuses, answers := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("192.0.2.3")
	near, far := net.Pipe()
	defer far.Close()
	var taken atomic.Bool
	c, err := dialHedged(t.Context(), time.Millisecond, func(ctx context.Context, turn int) (net.Conn, error) {
		return dialInTurn([]netip.Addr{silent, refuses, answers}, turn, func(ip netip.Addr) (net.Conn, error) {
			switch {
			case ip == refuses:
				return nil, syscall.ECONNREFUSED
			case ip == answers && !taken.Swap(true):
				return near, nil
			}
			<-ctx.Done()
			return nil, ctx.Err()
		})
	})
	if c != near || err != nil {
		t.Fatalf("connect = %v, %v; want the connection to the live address", c, err)
	}
}
