// Package serviceuser tells root which files the user who runs a server cannot access.
package serviceuser

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
)

// The Debian package's service runs packageConfig as packageUser.
const packageConfig, packageUser = "/etc/troupe/zoo.cfg", "troupe"

// User is the user who runs a server.
type User struct {
	Name string
	// WillRead, if not nil, reports whether the user gets access to an unreadable file before the server starts.
	WillRead func(path string) bool

	uid    int
	groups []int // the first is the primary group
}

// Of returns the user of a configuration's server: that of the running process, or else of the package's unit, or else the
// owner of dataDir, or else the package's user. It returns nil unless this process is root's, and that user is another.
func Of(cfg *config.Config) *User {
	if os.Geteuid() != 0 {
		return nil
	}
	uid, groups := 0, []int(nil)
	if pid, running, err := datadir.LockHolder(cfg.DataDir); err == nil && running {
		uid, groups = processIDs(pid)
	} else if service, found := daemon.PackageService(cfg.File); found {
		uid, groups = idsOf(service)
	} else {
		uid, groups = ownerOf(cfg)
	}
	if uid == 0 {
		return nil
	}
	u := &User{Name: strconv.Itoa(uid), uid: uid, groups: groups}
	if account, err := user.LookupId(u.Name); err == nil {
		u.Name = account.Username
		more, _ := account.GroupIds() // without them, the primary group remains
		for _, id := range append([]string{account.Gid}, more...) {
			if gid, err := strconv.Atoi(id); err == nil {
				u.groups = append(u.groups, gid)
			}
		}
	}
	return u
}

// IDs returns the ids of the user and of the primary group, which is -1 if it is not known.
func (u *User) IDs() (uid, gid int) {
	if len(u.groups) == 0 {
		return u.uid, -1
	}
	return u.uid, u.groups[0]
}

// idsOf returns the user and the groups of a unit. A name that does not exist gives no id.
func idsOf(service daemon.Service) (uid int, groups []int) {
	id := service.User
	if account, err := user.Lookup(id); err == nil {
		id = account.Uid
		service.Groups = append([]string{account.Gid}, service.Groups...)
	}
	uid, _ = strconv.Atoi(id) // 0 if it is no number
	for _, id := range service.Groups {
		if group, err := user.LookupGroup(id); err == nil {
			id = group.Gid
		}
		if gid, err := strconv.Atoi(id); err == nil {
			groups = append(groups, gid)
		}
	}
	return uid, groups
}

// ownerOf returns the user who would run a server that is stopped, or 0.
func ownerOf(cfg *config.Config) (uid int, groups []int) {
	if info, err := os.Stat(cfg.DataDir); err == nil {
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 0 {
			if _, err := user.LookupId(strconv.Itoa(int(owner.Uid))); err != nil { // as in a container
				groups = []int{int(owner.Gid)}
			}
			return int(owner.Uid), groups
		}
	}
	account, err := user.Lookup(packageUser)
	if path, _ := filepath.Abs(cfg.File); err != nil || path != packageConfig {
		return 0, nil
	}
	uid, _ = strconv.Atoi(account.Uid) // 0 if it is no number
	return uid, nil
}

// Unreadable describes each file of a configuration that the user cannot read, with the remedy.
func (u *User) Unreadable(cfg *config.Config) (problems []string) {
	files := slices.Compact(slices.Sorted(slices.Values(cfg.FilesReadAtStart())))
	var denied []string
	u.Do(func() {
		for _, path := range files {
			f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
			if err == nil {
				_ = f.Close() // nothing was read
			} else if errors.Is(err, fs.ErrPermission) {
				denied = append(denied, path)
			}
		}
	})
	if u.WillRead != nil {
		denied = slices.DeleteFunc(denied, u.WillRead)
	}
	for _, path := range denied {
		problems = append(problems, fmt.Sprintf("the server's user, %s, cannot read %s: give that user or its group read access to the file, "+
			"and search access to its directories", u.Name, path))
	}
	return problems
}
