package local

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// socketPath returns the name of the Unix socket of the server that uses dataDir. The name is in Linux's abstract
// namespace, so that a killed server leaves no file behind.
func socketPath(dataDir string, _ bool) (string, error) {
	info, err := os.Stat(dataDir)
	if err != nil {
		return "", err
	}
	at := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("@troupe/%x/%x", at.Dev, at.Ino), nil
}

// peerUID returns the user of the process at the other end.
func peerUID(c *net.UnixConn) (uid uint32, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var who *unix.Ucred
	if failed := raw.Control(func(fd uintptr) { who, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) }); failed != nil {
		return 0, failed
	}
	if err != nil {
		return 0, os.NewSyscallError("getsockopt", err)
	}
	return who.Uid, nil
}

// isUniqueUID reports whether a uid identifies exactly one user. A user namespace shows all unmapped users as the overflow
// uid, which is also the uid of the user nobody.
func isUniqueUID(uid uint32) bool {
	if ids, err := os.ReadFile("/proc/self/uid_map"); err == nil && strings.Join(strings.Fields(string(ids)), " ") == "0 0 4294967295" {
		return true // no user namespace hides any uid
	}
	text, err := os.ReadFile("/proc/sys/kernel/overflowuid")
	return err != nil || strings.TrimSpace(string(text)) != fmt.Sprint(uid)
}
