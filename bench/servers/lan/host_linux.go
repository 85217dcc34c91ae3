package lan

import (
	"errors"
	"fmt"
	"net"
	"os"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/thread"
)

// mtu is large, so that there are few packets for this process to forward.
const mtu = 65000

const (
	tunDevice     = "/dev/net/tun"
	interfaceName = "lan0"
)

// newHost creates the network interface of a host. Host 0 uses this thread's network namespace; every other host gets a
// new one.
func newHost(number int) (h *host, err error) {
	if number == 0 {
		h = new(host)
		h.tun, err = newInterface(number)
		return h, err
	}
	err = thread.RunOnLockedThread(func() (err error) {
		h, err = newNamespace(number)
		return err
	})
	return h, err
}

// newNamespace moves this thread to a new namespace, and makes a host there.
func newNamespace(number int) (*host, error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return nil, fmt.Errorf("a network namespace: %w", err)
	}
	namespace, err := os.Open(fmt.Sprintf("/proc/self/task/%d/ns/net", unix.Gettid()))
	if err != nil {
		return nil, err
	}
	tun, err := newInterface(number)
	if err != nil {
		return nil, errors.Join(err, namespace.Close())
	}
	return &host{tun, namespace}, nil
}

// newInterface sets up loopback and the host's interface in this thread's namespace. The file reads the
// packets that the interface sends, and writes packets that it receives.
func newInterface(number int) (*os.File, error) {
	fd, err := unix.Open(tunDevice, unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", tunDevice, err)
	}
	if err := configure(fd, number); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), tunDevice), nil // the device is wrapped only now, because an unconfigured device cannot be polled
}

// configure gives the interface its address and starts it.
func configure(tun, number int) error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	var failed error
	set := func(fd int, device string, request uint, value func(*unix.Ifreq) error) {
		if failed != nil {
			return
		}
		q, err := unix.NewIfreq(device)
		if err == nil {
			err = value(q)
		}
		if err == nil {
			err = unix.IoctlIfreq(fd, request, q)
		}
		if err != nil {
			failed = fmt.Errorf("set up interface %s (%#x): %w", device, request, err)
		}
	}
	flags := func(f uint16) func(*unix.Ifreq) error {
		return func(q *unix.Ifreq) error { q.SetUint16(f); return nil }
	}
	address := func(ip string) func(*unix.Ifreq) error {
		return func(q *unix.Ifreq) error { return q.SetInet4Addr(net.ParseIP(ip).To4()) }
	}
	set(tun, interfaceName, unix.TUNSETIFF, flags(unix.IFF_TUN|unix.IFF_NO_PI))
	set(socket, interfaceName, unix.SIOCSIFADDR, address(IP(number)))
	set(socket, interfaceName, unix.SIOCSIFNETMASK, address("255.255.255.0"))
	set(socket, interfaceName, unix.SIOCSIFMTU, func(q *unix.Ifreq) error { q.SetUint32(mtu); return nil })
	set(socket, interfaceName, unix.SIOCSIFFLAGS, flags(unix.IFF_UP|unix.IFF_RUNNING))
	set(socket, "lo", unix.SIOCSIFFLAGS, flags(unix.IFF_UP|unix.IFF_RUNNING))
	return failed
}

// setMTU changes the MTU of a server's host. Its open connections follow.
func (l *LAN) setMTU(host int, bytes uint32) error {
	return thread.RunOnLockedThread(func() error {
		if err := l.Enter(host); err != nil {
			return err
		}
		socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		defer unix.Close(socket)
		q, err := unix.NewIfreq(interfaceName)
		if err != nil {
			return err
		}
		q.SetUint32(bytes)
		return unix.IoctlIfreq(socket, unix.SIOCSIFMTU, q)
	})
}

// Enter moves the calling goroutine's thread to a host, where it then opens sockets and starts processes.
// The thread stays there: see package thread.
func (l *LAN) Enter(host int) error {
	if err := unix.Setns(int(l.hosts[host].namespace.Fd()), unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("enter the network of server.%d: %w", host, err)
	}
	return nil
}

func (h *host) close() error {
	err := h.tun.Close()
	if h.namespace != nil {
		err = errors.Join(err, h.namespace.Close())
	}
	return err
}
