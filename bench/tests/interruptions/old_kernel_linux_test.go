//go:build integration

package interruptions

import (
	"errors"
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// refuseNewSocketOptions makes the calling thread, and the processes that it starts, behave as on Linux before 6.15, which
// cannot limit TCP's backoff. Most users run such a kernel, whatever the machine of the test has.
func refuseNewSocketOptions() error {
	const (
		tcpRtoMaxMs, tcpRtoMinUs = 44, 45
		// Offsets in struct seccomp_data, on a little-endian machine.
		number, level, option = 0, 24, 32
		load                  = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		jumpIfEqual           = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	)
	filter := []unix.SockFilter{
		{Code: load, K: number},
		{Code: jumpIfEqual, K: unix.SYS_SETSOCKOPT, Jf: 6},
		{Code: load, K: level},
		{Code: jumpIfEqual, K: unix.IPPROTO_TCP, Jf: 4},
		{Code: load, K: option},
		{Code: jumpIfEqual, K: tcpRtoMaxMs, Jt: 1},
		{Code: jumpIfEqual, K: tcpRtoMinUs, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOPROTOOPT)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return fmt.Errorf("seccomp: %w", errno)
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	if err := unix.SetsockoptInt(socket, unix.IPPROTO_TCP, tcpRtoMaxMs, 1000); !errors.Is(err, unix.ENOPROTOOPT) {
		return fmt.Errorf("TCP_RTO_MAX_MS is not refused: %v", err)
	}
	return nil
}
