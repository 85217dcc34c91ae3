package gateway

import (
	"fmt"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"testing"
)

func TestLimits_EnforcePerAddressAndTotalMaximum(t *testing.T) {
	a, b := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	for _, c := range []struct {
		perIP, total int
		ask          []netip.Addr
		want         string
	}{
		{0, 0, []netip.Addr{a, a, a, b}, "++++"}, {1, 0, []netip.Addr{a, a, b, b}, "+-+-"},
		{2, 3, []netip.Addr{a, a, a, b, b}, "++-+-"}, {0, 1, []netip.Addr{a, b}, "+-"}, {0, 2, []netip.Addr{a, a, b}, "++-"},
	} {
		l := newLimits(c.perIP, c.total, 0)
		got, in := "", []netip.Addr{}
		for _, ip := range c.ask {
			if _, refusal := l.admit(ip); refusal == nil {
				got += "+"
				in = append(in, ip)
			} else {
				got += "-"
			}
		}
		if got != c.want {
			t.Errorf("%d per address, %d in all: %s, want %s", c.perIP, c.total, got, c.want)
		}
		for _, ip := range in {
			l.release(ip)
			if _, refusal := l.admit(ip); refusal != nil {
				t.Error("a connection was refused although another one had closed")
			}
			l.release(ip)
		}
		if l.open != 0 || len(l.byIP) != 0 {
			t.Errorf("got %d open, %v; want no connection counted", l.open, l.byIP)
		}
	}
}

func TestLimits_AreSafeForConcurrentUse(t *testing.T) {
	l := newLimits(5, 8, 0)
	var wg sync.WaitGroup
	for i := range 8 {
		ip := netip.MustParseAddr(fmt.Sprintf("10.0.0.%d", i%2))
		wg.Go(func() {
			for range 1000 {
				if _, refusal := l.admit(ip); refusal == nil {
					l.release(ip)
				}
			}
		})
	}
	wg.Wait()
	if l.open != 0 || len(l.byIP) != 0 {
		t.Errorf("got %d open, %v; want no connection counted", l.open, l.byIP)
	}
}

func TestLimits_AddressWithMostConnectionsIsEvictedFirst(t *testing.T) {
	leaker, other := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	l := newLimits(0, 0, 10)
	for i := range 12 {
		if _, refusal := l.admit(leaker); (refusal == nil) != (i < 10) {
			t.Fatalf("connection %d of the leaker: refusal = %v, want one from the 11th on", i+1, refusal)
		}
	}
	for i := range 5 {
		if evict, refusal := l.admit(other); refusal != nil || evict != leaker {
			t.Fatalf("connection %d of another address: evict = %v, refusal = %v, want the leaker evicted", i+1, evict, refusal)
		}
		l.release(leaker)
	}
	if _, refusal := l.admit(other); refusal == nil || refusal.Reason != reasonNoDescriptors {
		t.Errorf("refusal at equal shares = %v, want %q", refusal, reasonNoDescriptors)
	}
}

func TestMaxClientSockets_ReservesFileDescriptors(t *testing.T) {
	for descriptors, want := range map[int]int{64: 32, 300: 150, 1024: 704, 65536: 63296} {
		if got := clientSockets(descriptors, true); got != want {
			t.Errorf("clientSockets(%d) = %d, want %d", descriptors, got, want)
		}
	}
	if got, want := clientSockets(20_000, false), 18_784; got != want {
		t.Errorf("without client TLS, clientSockets(20000) = %d, want %d", got, want)
	}
}

func TestAcceptErrors_RetryableOnesAreRecognized(t *testing.T) {
	wrap := func(err error) error { return &os.SyscallError{Syscall: "accept", Err: err} }
	for err, want := range map[error]bool{syscall.EMFILE: true, syscall.ENFILE: true, syscall.ECONNABORTED: true,
		syscall.ENOBUFS: true, syscall.ENOMEM: true, syscall.ENOSPC: true, syscall.EINVAL: false, syscall.EBADF: false} {
		if isRetryable(wrap(err)) != want {
			t.Errorf("%v: got %v; want the opposite", err, isRetryable(err))
		}
	}
}
