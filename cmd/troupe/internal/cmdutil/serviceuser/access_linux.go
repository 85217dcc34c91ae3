package serviceuser

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Do calls f with the user's file permissions, so that the kernel judges modes, ACLs and links. It does not call f if this
// process may not assume them.
func (u *User) Do(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // these system calls change only this thread, which ends with the goroutine
		if len(u.groups) == 0 || unix.Setgroups(u.groups) != nil || unix.Setfsgid(u.groups[0]) != nil || unix.Setfsuid(u.uid) != nil {
			return
		}
		f()
	}()
	<-done
}

// TryWriting opens a file for writing, or an unnamed one in a directory, which changes nothing. access(2) would not do: before
// Linux 5.8, it ignores the permissions that Do has assumed.
func TryWriting(path string) error {
	fd, err := unix.Open(path, unix.O_WRONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if errors.Is(err, unix.EISDIR) {
		fd, err = unix.Open(path, unix.O_WRONLY|unix.O_TMPFILE|unix.O_CLOEXEC, 0o600)
	}
	switch err {
	case nil:
		return unix.Close(fd)
	case unix.EOPNOTSUPP, unix.ENOSPC, unix.EDQUOT: // the kernel has checked the permissions before it asks the file system
		return nil
	}
	return err
}

// processIDs returns the user and the groups with which a process accesses files, or 0 if they are not known.
func processIDs(pid int) (uid int, groups []int) {
	const fileSystemID = 3 // after the real, effective and saved ids
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0, nil
	}
	status, err := process.NewStatus()
	if err != nil {
		return 0, nil
	}
	return int(status.UIDs[fileSystemID]), append([]int{int(status.GIDs[fileSystemID])}, supplementaryGroups(pid)...)
}

// supplementaryGroups returns a process's groups besides the primary one, which procfs does not parse.
func supplementaryGroups(pid int) (groups []int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // a process that has ended has none
	_, list, _ := strings.Cut(string(status), "\nGroups:")
	list, _, _ = strings.Cut(list, "\n")
	for id := range strings.FieldsSeq(list) {
		if gid, err := strconv.Atoi(id); err == nil {
			groups = append(groups, gid)
		}
	}
	return groups
}
