//go:build !linux

package serviceuser

// Do does not call f, because only Linux has file permissions for one thread.
func (*User) Do(func()) {}

func processIDs(int) (uid int, groups []int) { return 0, nil }
