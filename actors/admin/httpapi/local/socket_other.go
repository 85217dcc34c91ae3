//go:build !linux

package local

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// socketPath returns the socket path for a data directory. For a server, it first removes a stale socket.
func socketPath(dataDir string, listen bool) (string, error) {
	path := filepath.Join(dataDir, "troupe", "admin.sock")
	if !listen {
		return path, nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	return path, nil
}

// peerUID returns the user of the process at the other end.
func peerUID(c *net.UnixConn) (uid uint32, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var who *unix.Xucred
	if failed := raw.Control(func(fd uintptr) { who, err = unix.GetsockoptXucred(int(fd), unix.SOL_LOCAL, unix.LOCAL_PEERCRED) }); failed != nil {
		return 0, failed
	}
	if err != nil {
		return 0, os.NewSyscallError("getsockopt", err)
	}
	return who.Uid, nil
}

// isUniqueUID reports whether a uid identifies exactly one user.
func isUniqueUID(uint32) bool { return true }
