//go:build !linux

package serviceuser

import "golang.org/x/sys/unix"

// Do does not call f, because only Linux has file permissions for one thread.
func (*User) Do(func()) {}

// TryWriting returns an error unless this process may write to a file or a directory.
func TryWriting(path string) error { return unix.Access(path, unix.W_OK) }

func processIDs(int) (uid int, groups []int) { return 0, nil }
