//go:build amd64 || arm64

package wrapped

import (
	"errors"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"unsafe"
)

// Go's runtime installs its own handler for most signals before main, and has no API for the disposition that it has
// replaced. But if that handler gets a signal that the program has given up with signal.Ignore, it applies the original
// disposition. A forked copy of this process that sends itself the signal therefore survives only if it was ignored.

// probedSignals are the signals that the runtime takes over, that end a process by default, and that programs ignore.
// Those that count as a crash, such as SIGXFSZ, are left out: the kernel would write an audit record for each copy.
var probedSignals = []syscall.Signal{syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGPIPE, syscall.SIGALRM, syscall.SIGTERM}

// signalAction is the kernel's struct sigaction.
type signalAction struct{ handler, flags, restorer, mask uint64 }

const (
	ignoreHandler = 1 // SIG_IGN
	setMask       = 2 // SIG_SETMASK
	signalSetSize = 8
)

// findIgnoredSignals returns the signals that were ignored when this process was started.
func findIgnoredSignals() (ignored []syscall.Signal) {
	for sig := syscall.Signal(1); sig <= lastSignal; sig++ {
		var action signalAction
		_, _, errno := syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(sig), 0, uintptr(unsafe.Pointer(&action)), signalSetSize, 0, 0)
		switch {
		case errno != 0:
		case action.handler == ignoreHandler:
			ignored = append(ignored, sig)
		case slices.Contains(probedSignals, sig) && copySurvives(sig, &action):
			ignored = append(ignored, sig)
		}
	}
	return ignored
}

// copySurvives reports whether a copy of this process survives a signal. It is false if there can be no copy.
func copySurvives(sig syscall.Signal, runtimeAction *signalAction) bool {
	signal.Ignore(sig)
	survived := exitsNormally(forkAndRaise(sig, runtimeAction))
	// Return the signal to the runtime. Notify must find the original disposition, or the runtime would forward the signal to
	// its own handler.
	var original signalAction
	if survived {
		original.handler = ignoreHandler
	}
	syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(&original)), 0, signalSetSize, 0, 0)
	restored := make(chan os.Signal, 1)
	signal.Notify(restored, sig)
	signal.Stop(restored)
	if len(restored) > 0 && !survived { // somebody has sent it meanwhile
		sendSignal(os.Getpid(), sig)
	}
	return survived
}

// exitsNormally waits for a child, and reports whether its exit status is 0. It is false for the id 0.
func exitsNormally(pid int) bool {
	for pid != 0 {
		var status syscall.WaitStatus
		if _, err := syscall.Wait4(pid, &status, 0, nil); !errors.Is(err, syscall.EINTR) {
			return err == nil && status.Exited() && status.ExitStatus() == 0
		}
	}
	return false
}

// forkAndRaise installs a handler, and forks a child that sends itself the signal. It returns the child's id, or 0.
// The child has only one thread, so it must not enter the scheduler, allocate, or grow its stack.
//
//go:nosplit
//go:norace
func forkAndRaise(sig syscall.Signal, action *signalAction) int {
	var emptyMask uint64
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(action)), 0, signalSetSize, 0, 0); errno != 0 {
		return 0
	}
	pid, _, errno := syscall.RawSyscall6(syscall.SYS_CLONE, uintptr(syscall.SIGCHLD), 0, 0, 0, 0, 0)
	if errno != 0 {
		return 0
	}
	if pid != 0 {
		return int(pid)
	}
	syscall.RawSyscall6(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, 0, 0, 0, 0, 0) // no core dump
	syscall.RawSyscall6(syscall.SYS_RT_SIGPROCMASK, setMask, uintptr(unsafe.Pointer(&emptyMask)), 0, signalSetSize, 0, 0)
	pid, _, _ = syscall.RawSyscall6(syscall.SYS_GETPID, 0, 0, 0, 0, 0, 0)
	_, _, errno = syscall.RawSyscall6(syscall.SYS_KILL, pid, uintptr(sig), 0, 0, 0, 0)
	for {
		syscall.RawSyscall6(syscall.SYS_EXIT_GROUP, uintptr(errno), 0, 0, 0, 0, 0)
	}
}
