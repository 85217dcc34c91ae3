//go:build !race

package nonblock

import (
	"syscall"
	"unsafe"
)

// maxRawBytes limits the time in a raw system call, which the garbage collector has to wait for.
const maxRawBytes = 64 << 10

func read(fd uintptr, b []byte) (int, error) { return transfer(syscall.SYS_READ, fd, b) }

func write(fd uintptr, b []byte) (int, error) { return transfer(syscall.SYS_WRITE, fd, b) }

func transfer(call, fd uintptr, b []byte) (int, error) {
	var n uintptr
	var errno syscall.Errno
	if len(b) <= maxRawBytes {
		n, _, errno = syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	} else {
		n, _, errno = syscall.Syscall(call, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	}
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
