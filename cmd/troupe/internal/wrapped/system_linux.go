package wrapped

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/sys/proc"
	"troupe/cmd/troupe/internal/wrapped/job"
)

const (
	leaseClockID = unix.CLOCK_BOOTTIME
	lastSignal   = 64
	// forkedWithoutExec is PF_FORKNOEXEC among the flags in /proc/PID/stat.
	forkedWithoutExec = 0x40
)

// systemSignals returns the forwarded signals that only Linux has. Go cannot catch the real-time signals below 35.
func systemSignals() []os.Signal {
	signals := []os.Signal{syscall.SIGPWR}
	for sig := syscall.Signal(35); sig <= lastSignal; sig++ {
		signals = append(signals, sig)
	}
	return signals
}

// ownExecutable returns a path that stays valid when an upgrade replaces the binary while a standby waits for its lock.
func ownExecutable() (string, error) { return "/proc/self/exe", nil }

// becomeSubreaper makes this process adopt its orphaned descendants, which init would otherwise do.
func becomeSubreaper() error {
	return os.NewSyscallError("prctl", unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
}

func commandAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// armGroupKiller returns a groupKiller if this process leads its group and is alone in it with its witness, as under a
// service manager or an interactive shell. Any other group has members that are not the command's.
//
// A sandbox may lack these operations. That is no error, because the wrapper and the supervisor each cover the other.
func armGroupKiller(witness *Witness) groupKiller {
	self := os.Getpid()
	isOtherMember := func(p job.Process) bool { return p.Group == self && p.PID != self && !witness.includes(p) }
	if !leadsGroup() || !canListProcesses() || slices.ContainsFunc(listProcesses(), isOtherMember) {
		return nil
	}
	ends := make(groupKiller, 2)
	if unix.Pipe(ends) != nil {
		return nil
	}
	for _, fd := range ends {
		for _, setting := range [][2]int{{unix.F_SETOWN, -self}, {unix.F_SETSIG, int(unix.SIGKILL)}, {unix.F_SETFL, unix.O_ASYNC}} {
			if _, err := unix.FcntlInt(uintptr(fd), setting[0], setting[1]); err != nil {
				return ends
			}
		}
	}
	return ends
}

func hasChildren() bool {
	var info unix.Siginfo
	return !errors.Is(unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil), unix.ECHILD)
}

// hasRunningChildren reports whether there are children, and none of them merely waits to be reaped.
func hasRunningChildren() bool {
	var info unix.Siginfo
	return unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == nil && info.Signo == 0
}

// canListProcesses reports whether /proc is there. The ids in that of another PID namespace would name the wrong processes.
func canListProcesses() bool {
	self, err := os.Readlink("/proc/self")
	return err == nil && self == strconv.Itoa(os.Getpid())
}

// descendants returns the living descendants of this process, without the excluded ones and their descendants.
func descendants(excluded []job.Process) []job.Process {
	if !hasChildren() || !canListProcesses() {
		return nil
	}
	found := descendantsIn(listProcesses(), excluded)
	if !slices.ContainsFunc(found, func(p job.Process) bool { return p.IdleFork && hasChildInOtherSession(p, found) }) {
		return found
	}
	// A listing is not atomic, and can miss every child of a subshell that runs short commands. So a fork counts as idle only
	// if it has neither forked nor reaped during a whole listing. Both change its count of page faults.
	before := map[int]uint{}
	for _, p := range found {
		if faults, sleeps := faultsOfSleeper(p.PID); sleeps {
			before[p.PID] = faults
		}
	}
	found = descendantsIn(listProcesses(), excluded)
	for i, p := range found {
		earlier, slept := before[p.PID]
		faults, sleeps := faultsOfSleeper(p.PID)
		found[i].IdleFork = p.IdleFork && slept && sleeps && faults == earlier
	}
	return found
}

func hasChildInOtherSession(parent job.Process, all []job.Process) bool {
	return slices.ContainsFunc(all, func(p job.Process) bool { return p.Parent == parent.PID && p.Session != parent.Session })
}

// faultsOfSleeper returns the minor page faults of a process and of the children that it has reaped, and whether it sleeps.
func faultsOfSleeper(pid int) (faults uint, sleeps bool) {
	stat, err := proc.Stat(pid)
	return stat.MinFlt + stat.CMinFlt, err == nil && stat.State == "S"
}

// listProcesses returns the living processes. A zombie is alive only if it has other threads.
func listProcesses() (all []job.Process) {
	procs, _ := procfs.AllProcs() // a later listing may succeed, and the main process is signalled anyway
	for _, p := range procs {
		stat, err := p.Stat()
		if err != nil { // it has ended meanwhile
			continue
		}
		if stat.State != "Z" || stat.NumThreads > 1 {
			all = append(all, job.Process{PID: stat.PID, Parent: stat.PPID, Group: stat.PGRP, Session: stat.Session, Name: stat.Comm,
				IdleFork: stat.State == "S" && stat.Flags&forkedWithoutExec != 0})
		}
	}
	return all
}

func isRunnable(pid int) bool {
	stat, err := proc.Stat(pid)
	return err == nil && stat.State == "R"
}

// MaySignalAnyUser reports whether this process may signal the processes of other users.
func MaySignalAnyUser() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && sets[0].Effective&(1<<unix.CAP_KILL) != 0
}
