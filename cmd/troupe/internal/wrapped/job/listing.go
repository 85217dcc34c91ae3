package job

import (
	"slices"
	"syscall"
	"time"
)

// killInterval is how often SIGKILL is repeated, for processes that were forked meanwhile.
const killInterval = 20 * time.Millisecond

// leftovers are the processes that have to end before the lock is released.
type leftovers struct {
	listed []Process
	exist  bool // also if the system does not list them
}

func (m *Machine) onListed(now time.Duration, e Listed) {
	left := leftovers{e.Processes, len(e.Processes) > 0 || e.HasChildren}
	tellsDaemons := m.sparesDaemons() && !m.config.CannotList
	if tellsDaemons {
		left.listed = WithoutDaemons(e.Processes, m.config.CallerSession)
		left.exist = len(left.listed) > 0
	}
	m.repeatMissedSignal(e.Processes)
	switch {
	case m.childless && !left.exist: // without a subreaper, descendants outlive the children
		m.emit(Finish{m.result})
		return
	case tellsDaemons && onlyWaitForDaemons(left.listed, e.Processes):
		m.onOnlyDaemonsLeft(now, left.listed)
		return
	case tellsDaemons, m.childless: // no exit of a child tells when the wait is over
		m.checkLeftoversAt = now + min(max((now-m.exitedAt)/10, killInterval), time.Second) // each check reads all of /proc
	default:
		m.checkLeftoversAt = Never
	}
	m.sawOnlyDaemons = false
	if m.stopping || now >= m.terminateAt() {
		m.stop(now, left)
	} else {
		m.reportWhileRunning(now, left.listed)
	}
}

// repeatMissedSignal sends the group's signal again. A second copy in the command's first moments does less harm than a lost
// Ctrl-C. A shell ignores SIGINT if the child that it waits for has not got it too.
func (m *Machine) repeatMissedSignal(all []Process) {
	for _, p := range all {
		if m.missed != 0 && p.Group == m.config.CallerGroup {
			m.emit(Send{m.missed, p.PID})
		}
	}
	m.missed = 0
}

func (m *Machine) onOnlyDaemonsLeft(now time.Duration, subshells []Process) {
	// The report of a signal that has made the main process exit may still be under way.
	settledAt := min(m.exitedAt+ExitMargin, m.terminateAt())
	switch {
	case now < settledAt:
		m.checkLeftoversAt = settledAt
		m.checkReachAt = max(m.checkReachAt, settledAt)
	case m.sawOnlyDaemons:
		// A subshell would keep the caller's output open, and run its next command without the lock. On SIGTERM, a trap
		// might stop the daemon.
		if len(subshells) > 0 {
			m.notef("the daemon keeps running; ending the subshell that waits for it: %s", Describe(subshells))
			m.signalAll(syscall.SIGKILL, subshells)
		}
		m.emit(Finish{m.result})
	default: // a listing misses a process whose parent forks and exits meanwhile, and the next one has it
		m.sawOnlyDaemons = true
		m.checkLeftoversAt = now
	}
}

// stop sends the signals that are due.
func (m *Machine) stop(now time.Duration, left leftovers) {
	if !m.stopping {
		m.stopping = true
		if m.lease.TerminateAt <= m.grace.TerminateAt {
			m.result.DeadlinePassed = true
		} else if left.exist {
			m.reportLeftovers(left.listed)
		}
		if now < m.killAt() || !m.result.DeadlinePassed { // past the lease, the command must not run for another moment
			m.signalAll(syscall.SIGTERM, left.listed)
			m.signalAll(syscall.SIGCONT, left.listed)
		}
	}
	if now >= max(m.killAt(), m.nextKillAt) {
		m.kill(now, left)
	}
}

func (m *Machine) kill(now time.Duration, left leftovers) {
	m.firstKillAt = min(m.firstKillAt, now)
	m.signalAll(syscall.SIGKILL, left.listed)
	if now-m.firstKillAt < slowExit {
		m.nextKillAt = now + killInterval
		return
	}
	m.nextKillAt = now + time.Second
	// Without a refusal, they hang in the kernel, or are another user's and hidden in /proc.
	if m.result.NotStopped == "" && left.exist {
		m.result.NotStopped = Describe(left.listed)
		m.notef("still running after SIGKILL: %s; waiting for the exit", m.result.NotStopped)
	}
}

// signalAll signals a shell before its child, so that the shell does not go on to its next step.
func (m *Machine) signalAll(sig syscall.Signal, all []Process) {
	for _, p := range all {
		// Many programs take a second SIGTERM as an order to stop uncleanly.
		if sig != syscall.SIGTERM || !m.wasTerminated(p) {
			m.emit(Send{sig, p.PID})
		}
	}
	if refusing := Refusing(all); len(refusing) > 0 && m.result.NotStopped == "" {
		m.result.NotStopped = Describe(refusing)
		m.emit(Note{CannotStop(m.result.NotStopped)})
	}
}

// wasTerminated reports whether a process has got SIGTERM from outside.
func (m *Machine) wasTerminated(p Process) bool {
	if p.PID == m.mainPID {
		return m.mainTerminated
	}
	return m.groupTerminated && p.Group == m.config.CallerGroup
}

// reportLeftovers names the processes that are about to be stopped at the end of the grace period.
func (m *Machine) reportLeftovers(left []Process) {
	steps := WithoutDaemons(left, m.config.CallerSession)
	m.result.CutShort = len(left) == 0 || slices.ContainsFunc(steps, func(p Process) bool { return !p.Refuses })
	advice := ""
	switch hasDaemons := len(steps) < len(left); {
	case hasDaemons && m.config.KeepDaemons:
		advice = "; daemons are kept only if the command exits by itself"
	case hasDaemons:
		advice = "; pass --keep-daemons to leave daemons running"
	case m.sparesDaemons():
		advice = "; to keep a service running, start it with setsid, as in 'setsid server &'"
	}
	m.notef("the grace period (--grace) is over; sending SIGTERM to what the command has left behind: %s%s", Describe(left), advice)
}

// reportWhileRunning tells the user of a long wait for leftovers, and warns of processes that could outlive the lease.
func (m *Machine) reportWhileRunning(now time.Duration, left []Process) {
	if now >= m.announceWaitAt {
		m.announceWaitAt = Never
		m.notef("the command has exited; waiting for %s", Describe(left))
	}
	if now < m.checkReachAt {
		return
	}
	// Each check reads all of /proc, so the checks become rarer.
	m.checkReachAt = now + min(max(now-m.startedAt, firstReachCheck), 10*time.Second)
	if m.config.CannotList {
		m.checkReachAt = Never
		m.notef("warning: cannot list processes without /proc; if the lock were lost, only the command's main process would be stopped")
	} else if refusing := Refusing(left); len(refusing) > 0 {
		m.checkReachAt = Never
		m.notef("warning: cannot signal %s, which runs as another user, and would keep running if the lock were lost: "+
			"put sudo before 'troupe lock'", Describe(refusing))
	}
}
