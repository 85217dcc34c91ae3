package serviceuser

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// Try is like Do, for work that must not be skipped. Whatever link the user has planted, f then reaches only what that user
// could reach anyway. A nil User stands for this process's.
func (u *User) Try(f func() error) error {
	if u == nil {
		return f()
	}
	err := fmt.Errorf("cannot assume the file permissions of the user %s", u.Name)
	u.Do(func() { err = f() })
	return err
}

// Owns reports whether a file, or a link, is the user's.
func (u *User) Owns(path string) bool {
	info, err := os.Lstat(path)
	return u != nil && err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == u.uid
}

// OfPackage returns the user of the package's service. It returns nil if there is none, or this process is not root's.
func OfPackage() *User {
	account, err := user.Lookup(packageUser)
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	uid, _ := strconv.Atoi(account.Uid) // both are numbers on Unix
	gid, _ := strconv.Atoi(account.Gid)
	return &User{Name: packageUser, uid: uid, groups: []int{gid}}
}
