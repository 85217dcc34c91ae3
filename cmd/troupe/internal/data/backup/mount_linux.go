package backup

import "golang.org/x/sys/unix"

// isMountRoot also recognizes a bind mount from the same device, since Linux 5.8.
func isMountRoot(path string) bool {
	var stat unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, path, 0, 0, &stat) == nil && stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
