package quorumport

import (
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/nonblock"
)

// TCP socket options that package syscall does not define.
const (
	// tcpRtoMin is TCP_RTO_MIN_US (Linux 6.15 and later): the minimum retransmission timeout, in microseconds.
	tcpRtoMin = 45
	// tcpRtoMax is TCP_RTO_MAX_MS (Linux 6.15 and later): the maximum retransmission timeout, in milliseconds.
	tcpRtoMax = 44
	// tcpUserTimeout is TCP_USER_TIMEOUT: how long data may stay unacknowledged, in milliseconds.
	tcpUserTimeout = 18
	// tcpThinLinear is TCP_THIN_LINEAR_TIMEOUTS: with few packets in flight, the retransmission timeout does not back
	// off. Otherwise a lossy link would time out.
	tcpThinLinear = 16
)

// congestionControls lists the TCP congestion control algorithms with which Linux honours tcpThinLinear, best first.
// BBR ignores that option. Reno is the fallback, because a process may not be allowed to choose Cubic unless it is the
// default.
var congestionControls = []string{"cubic", "reno"}

// minRTO replaces the kernel's minimum retransmission timeout of 200 ms: peers are close to each other, and all writes
// wait behind a lost packet. Linux retransmits seven times at this pace before it backs off, which outlasts a short
// outage.
const minRTO = 40 * time.Millisecond

// tuneRetransmission makes TCP retransmit lost packets sooner. It ignores errors: the kernel's default stays for an
// unsupported option.
func tuneRetransmission(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpRtoMin, int(minRTO.Microseconds()))
				_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpThinLinear, 1)
				for _, name := range congestionControls {
					if syscall.SetsockoptString(int(fd), syscall.IPPROTO_TCP, syscall.TCP_CONGESTION, name) == nil {
						break
					}
				}
			})
		}
	}
}

// The lowest value of tcpRtoMax, and its default.
const (
	limitedMaxRTO = time.Second
	defaultMaxRTO = 2 * time.Minute
)

var hasMaxRTO = sync.OnceValue(func() bool {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer syscall.Close(fd)
	return syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, tcpRtoMax, int(limitedMaxRTO.Milliseconds())) == nil
})

// MaxRetransmitPause returns the limit that LimitRetransmitPause sets, or 0 if the kernel has none.
func MaxRetransmitPause() time.Duration {
	if !hasMaxRTO() {
		return 0
	}
	return limitedMaxRTO
}

// LimitRetransmitPause limits TCP's exponential backoff, or lifts that limit. It does nothing on a closed connection.
func (s *Socket) LimitRetransmitPause(limit bool) {
	raw := nonblock.RawConn(s.Conn)
	if raw == nil || !hasMaxRTO() {
		return
	}
	maxRTO := defaultMaxRTO
	var userTimeout time.Duration
	if limit {
		maxRTO = limitedMaxRTO
		userTimeout = 24 * time.Hour // the kernel would give up after 15 retransmissions, which may be less than syncLimit
	}
	_ = raw.Control(func(fd uintptr) { // after an error, the kernel's backoff stays
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(userTimeout.Milliseconds()))
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpRtoMax, int(maxRTO.Milliseconds()))
	})
}

// RoundTrip returns the kernel's estimate of the round-trip time, with a margin for its variance. It is 0 on a closed connection.
func (s *Socket) RoundTrip() (estimate time.Duration) {
	if raw := nonblock.RawConn(s.Conn); raw != nil {
		_ = raw.Control(func(fd uintptr) { // it fails only on a closed connection
			if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				estimate = (time.Duration(info.Rtt) + 2*time.Duration(info.Rttvar)) * time.Microsecond
			}
		})
	}
	return estimate
}
