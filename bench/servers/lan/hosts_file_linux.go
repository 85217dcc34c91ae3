package lan

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// UseHostsFile gives the calling goroutine's thread a mount namespace of its own, in which a file takes the place of
// /etc/hosts. The processes that the thread starts inherit it. The thread stays there: see package thread.
func UseHostsFile(path string) error { return replaceFile("/etc/hosts", path) }

// UseResolvConf is like UseHostsFile, for /etc/resolv.conf.
func UseResolvConf(path string) error { return replaceFile("/etc/resolv.conf", path) }

func replaceFile(original, path string) error {
	err := unix.Unshare(unix.CLONE_NEWNS)
	if err == nil {
		err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "") // or the next mount would reach the machine
	}
	if err == nil {
		err = unix.Mount(path, original, "", unix.MS_BIND, "")
	}
	if err != nil {
		return fmt.Errorf("a private %s: %w", original, err)
	}
	return nil
}
