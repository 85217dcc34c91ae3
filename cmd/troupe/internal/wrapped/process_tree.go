package wrapped

import (
	"errors"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// descendantsIn returns the descendants of this process in a listing, parents before their children. It leaves out the
// excluded ones and their descendants.
func descendantsIn(all, excluded []job.Process) []job.Process {
	children := map[int][]job.Process{}
	for _, p := range all {
		if !slices.ContainsFunc(excluded, func(e job.Process) bool { return e.PID == p.PID }) {
			children[p.Parent] = append(children[p.Parent], p)
		}
	}
	found := children[os.Getpid()]
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i].PID]...)
		found[i].Refuses = refusesSignals(found[i].PID)
		delete(children, found[i].PID)
	}
	return found
}

// ReapOrphans reaps the processes that a wrapper has adopted as a subreaper. A wrapper that starts further children calls it
// whenever it has waited for all of them. At worst, that takes the exit status of a dead supervisor from a message.
func ReapOrphans() {
	for {
		if pid, _ := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); pid <= 0 { // the only error is that there are no children
			return
		}
	}
}

func ownSession() int {
	session, _ := unix.Getsid(0) // cannot fail for the calling process
	return session
}

func leadsGroup() bool { return syscall.Getpgrp() == os.Getpid() }

// sendSignal signals a process, or the caller's group if pid is 0. It ignores errors: the target may have ended, and
// a listing shows the processes that refuse signals.
func sendSignal(pid int, sig syscall.Signal) { _ = syscall.Kill(pid, sig) }

// refusesSignals reports whether a process runs, and this user may not signal it.
func refusesSignals(pid int) bool {
	err := syscall.Kill(pid, 0)
	return err != nil && !errors.Is(err, syscall.ESRCH)
}

// groupKiller makes the kernel kill the wrapper's process group once both the wrapper and the supervisor are dead, however
// they have died. It has the descriptors of a pipe that both keep open, or none. Both ends ask for SIGKILL instead of SIGIO,
// so the last close of either end signals the owner of the other.
type groupKiller []int

func (g groupKiller) closeOnExec() {
	for _, fd := range g {
		syscall.CloseOnExec(fd)
	}
}

// disarm acts for both processes, because they share the flags of the descriptors.
func (g groupKiller) disarm() {
	for _, fd := range g {
		_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, 0) // cannot fail where arming has succeeded
	}
}
