package wrapped

import (
	"os"
	"os/signal"
	"slices"
	"syscall"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// suspendSignals are the catchable signals of job control that stop a process.
var suspendSignals = []os.Signal{syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU}

// ignoredAtStart has the signals that commands inherit as ignored.
var ignoredAtStart []syscall.Signal

// InheritIgnoredSignals makes commands ignore the signals that this process was started to ignore, such as SIGPIPE under
// systemd. Call it once, before any signal.Notify.
func InheritIgnoredSignals() { ignoredAtStart = findIgnoredSignals() }

// stamp describes a signal that this process has just received.
func stamp(sig syscall.Signal) job.Signal {
	return job.Signal{Number: sig, Ignored: slices.Contains(ignoredAtStart, sig), ReceivedAt: Now()}
}

// forwardedSignals returns the signals that a wrapper catches while its command runs. The others report on the wrapper
// itself, such as SIGCHLD and SIGPIPE, or belong to Go's runtime.
func forwardedSignals() []os.Signal {
	signals := []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGABRT, syscall.SIGALRM, syscall.SIGVTALRM, syscall.SIGWINCH, syscall.SIGCONT}
	// In a terminal these suspend the wrapper with its job, so that the shell notices. Elsewhere they are commands, as for
	// gunicorn and Sidekiq.
	if !hasTerminal() {
		signals = append(signals, suspendSignals...)
	}
	return append(signals, systemSignals()...)
}

// hasTerminal reports whether this process has a controlling terminal.
func hasTerminal() bool {
	fd, err := syscall.Open("/dev/tty", syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	return err == nil && syscall.Close(fd) == nil
}

// CatchableSignals returns the given signals, without SIGHUP if it is ignored, as under nohup.
func CatchableSignals(all ...syscall.Signal) (signals []os.Signal) {
	for _, sig := range all {
		if sig != syscall.SIGHUP || !signal.Ignored(sig) {
			signals = append(signals, sig)
		}
	}
	return signals
}

// StopSignals end a wrapper's wait, and keep its command from starting.
var StopSignals = []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}
