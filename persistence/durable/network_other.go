//go:build !linux

package durable

import "golang.org/x/sys/unix"

// IsOnNetwork reports whether an existing path is on NFS or SMB.
func IsOnNetwork(path string) bool {
	var s unix.Statfs_t
	if unix.Statfs(path, &s) != nil {
		return false
	}
	kind := unix.ByteSliceToString(s.Fstypename[:])
	return kind == "nfs" || kind == "smbfs"
}
