package quorumport

import (
	"net"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestRetransmission_SocketOptionsAreSet(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	raw, err := c.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	option := func(name int) (v int) {
		if ctl := raw.Control(func(fd uintptr) { v, err = syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, name) }); ctl != nil {
			t.Fatal(ctl)
		}
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	tuneRetransmission(c)
	if option(tcpThinLinear) != 1 {
		t.Error("the retransmission timeout backs off exponentially, want linear timeouts")
	}
	var control string
	if ctl := raw.Control(func(fd uintptr) {
		control, err = unix.GetsockoptString(int(fd), syscall.IPPROTO_TCP, syscall.TCP_CONGESTION)
	}); ctl != nil || err != nil {
		t.Fatal(ctl, err)
	}
	if !slices.Contains(congestionControls, control) {
		t.Errorf("congestion control = %s, want one that honours linear timeouts", control)
	}
}
