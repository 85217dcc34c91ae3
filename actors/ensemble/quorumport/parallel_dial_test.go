package quorumport

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"troupe/actors/internal/actortest/deadport"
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
	hole := deadport.BlackHole(t)
	var tried atomic.Int32
	c, err := dialHedged(t.Context(), 5*time.Millisecond, func(ctx context.Context, _ int) (net.Conn, error) {
		if tried.Add(1) < 4 {
			return Dialer{}.dialOnce(ctx, hole, 0, time.Millisecond)
		}
		return Dialer{}.dialOnce(ctx, l.Addr().String(), 0, time.Millisecond)
	})
	if err != nil || c.RemoteAddr().String() != l.Addr().String() {
		t.Fatalf("connect = %v, %v; want a connection to %v", c, err, l.Addr())
	}
	c.Close()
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
