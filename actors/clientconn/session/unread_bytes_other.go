//go:build !linux

package session

import "syscall"

// unreadBytes reports that the size of the receive buffer is not known.
func unreadBytes(syscall.RawConn) (int64, bool) { return 0, false }

// unackedBytes returns 0, because the size of the send buffer is not known.
func unackedBytes(syscall.RawConn) int64 { return 0 }
