//go:build !linux || race

package nonblock

import "syscall"

// The race detector needs these too: only they tell it that a write to a socket happens before the read.

func read(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }

func write(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
