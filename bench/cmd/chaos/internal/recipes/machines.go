package recipes

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
)

// The znodes of the workload "recipes". They are outside history.Root, because the workload "production" uses both.
const (
	lockPath     = "/chaos-recipes/lock"
	registryPath = "/chaos-recipes/instances"
	configPath   = "/chaos-config"
)

// holderScript is the command that runs under the lock. It and its child ignore SIGTERM, so that only SIGKILL stops them
// early. It prints its token and the ids of its processes, and ends when its input is closed.
const holderScript = `trap '' TERM; sleep 86400 & echo $TROUPE_FENCING_TOKEN $PPID $$ $!; read x; kill -9 $!`

// machine stands for one client machine. It competes for the lock again and again, registers an instance, and mirrors the
// configuration and the list of instances.
type machine struct {
	name    string
	network *mesh.ClientNetwork
	dir     string
	log     *os.File // the standard error of all its processes
	daemons []*subprocess.Child
}

// holder is one grant of the lock.
type holder struct {
	machine    *machine
	wrapper    *subprocess.Child // the process "troupe lock"
	token      int64
	supervisor int
	pids       [2]int // of the command and its child

	// These fields are guarded by the mutex of the Workload.
	paused    bool // a fault has paused its processes, so it may overlap with later holders
	releasing bool
}

// isAlive reports whether one of the command's processes exists.
func (h *holder) isAlive() bool {
	return slices.ContainsFunc(h.pids[:], func(pid int) bool { return syscall.Kill(pid, 0) == nil })
}

// Settings configure the machines.
type Settings struct {
	Holders        int           // the number of machines
	SessionTimeout time.Duration // of their commands
	Flags          []string      // further flags of their commands
	MaxHold        time.Duration // the longest time for which a holder keeps the lock, unless it is pinned
}

// Workload is a set of machines that run the recipe commands as real processes.
type Workload struct {
	options  *chaos.Options
	settings Settings
	began    time.Time
	machines []*machine
	Operator *Operator
	stop     context.CancelFunc
	loops    sync.WaitGroup

	losesReplies atomic.Bool

	mu         sync.Mutex
	holders    []*holder // the grants whose processes may still exist, oldest first
	lastToken  int64
	Grants     int
	lostLocks  int  // holders that ended with the status of a lost lock
	Pinned     bool // holders do not release the lock
	draining   bool // no new contenders are started
	contending int  // the number of running "troupe lock" processes
	Violations []checks.Violation
}

// Start starts the machines.
func Start(ctx context.Context, o *chaos.Options, settings Settings, e *mesh.Ensemble, op *Operator) (w *Workload, err error) {
	w = &Workload{options: o, settings: settings, Operator: op, began: time.Now()}
	ctx, w.stop = context.WithCancel(ctx)
	for i := range settings.Holders {
		m := &machine{name: fmt.Sprint("machine.", i+1)}
		m.dir = filepath.Join(o.Dir, m.name)
		w.machines = append(w.machines, m)
		if err := w.startMachine(m, e); err != nil {
			return nil, errors.Join(err, w.Close())
		}
		w.loops.Go(func() {
			for ctx.Err() == nil {
				if err := w.contend(ctx, m); err != nil && ctx.Err() == nil {
					w.reportViolation(checkLive, "%s cannot compete for the lock: %v", m.name, err)
					return
				}
			}
		})
	}
	return w, nil
}

func (w *Workload) startMachine(m *machine, e *mesh.Ensemble) (err error) {
	if err := os.MkdirAll(m.dir, 0o755); err != nil {
		return err
	}
	m.log, err = os.Create(filepath.Join(m.dir, "commands.log"))
	if err != nil {
		return err
	}
	m.network, err = e.NewClientNetwork(func(int) mesh.Tap { return &lossyTap{enabled: &w.losesReplies} })
	if err != nil {
		return err
	}
	for _, args := range [][]string{
		{"register", registryPath, "--data", m.name, "--", "sleep", "86400"},
		{"mirror", configPath, m.configFile()},
		{"mirror", "--instances", registryPath, m.instancesFile()},
	} {
		daemon, err := subprocess.Spawn(w.command(m, args...))
		if err != nil {
			return err
		}
		m.daemons = append(m.daemons, daemon)
	}
	return nil
}

func (m *machine) configFile() string    { return filepath.Join(m.dir, "config") }
func (m *machine) instancesFile() string { return filepath.Join(m.dir, "instances") }

// command returns a troupe command that runs on a machine.
func (w *Workload) command(m *machine, args ...string) *exec.Cmd {
	common := []string{args[0], "--server", m.network.ConnectString(), "--session-timeout", w.settings.SessionTimeout.String(), "--connect-timeout", "0"}
	cmd := exec.Command(w.options.Binary, slices.Concat(common, w.settings.Flags, args[1:])...)
	cmd.Stderr = m.log
	return cmd
}

// Close ends all processes and proxies.
func (w *Workload) Close() (err error) {
	w.stop()
	w.loops.Wait()
	for _, m := range w.machines {
		for _, daemon := range m.daemons {
			err = errors.Join(err, daemon.Kill())
		}
		if m.network != nil {
			err = errors.Join(err, m.network.Close())
		}
		if m.log != nil {
			err = errors.Join(err, m.log.Close())
		}
	}
	return err
}

// contend runs "troupe lock" once. It lets the command hold the lock for a moment, or for as long as holders are pinned.
func (w *Workload) contend(ctx context.Context, m *machine) error {
	if err := w.await(ctx, w.admitContender); err != nil {
		return err
	}
	defer w.WithLock(func() { w.contending-- })
	cmd := w.command(m, "lock", "--verbose", lockPath, "--", "sh", "-c", holderScript)
	stdin, release, err := os.Pipe()
	if err != nil {
		return err
	}
	defer release.Close()
	output, stdout, err := os.Pipe()
	if err != nil {
		return errors.Join(err, stdin.Close())
	}
	defer output.Close()
	cmd.Stdin, cmd.Stdout = stdin, stdout
	h := &holder{machine: m}
	h.wrapper, err = subprocess.Spawn(cmd)
	if err := errors.Join(err, stdin.Close(), stdout.Close()); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = h.wrapper.Kill() })() // Kill fails only if the process cannot be signalled
	if _, err := fmt.Fscanln(bufio.NewReader(output), &h.token, &h.supervisor, &h.pids[0], &h.pids[1]); err == nil {
		w.onGrant(h)
		_ = servers.Sleep(ctx, rand.N(w.settings.MaxHold)) // if ctx has ended, the process is killed
		_ = w.await(ctx, func() bool {
			h.releasing = !w.Pinned || !h.wrapper.Running()
			return h.releasing
		})
	}
	release.Close()
	<-h.wrapper.Exited()
	const statusLost = 123
	switch status := h.wrapper.ExitCode(); status {
	case statusLost:
		w.WithLock(func() { w.lostLocks++ })
	case 0, -1: // released, or killed by a fault
	default:
		return fmt.Errorf("troupe lock has exited with status %d; see %s", status, m.log.Name())
	}
	return nil
}

// admitContender counts a new contender, unless the lock is being drained. The caller holds the mutex.
func (w *Workload) admitContender() bool {
	if !w.draining {
		w.contending++
	}
	return !w.draining
}

// onGrant checks a new holder against the earlier ones. It compares no clocks: an overlap is two processes that exist at once.
func (w *Workload) onGrant(h *holder) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holders = slices.DeleteFunc(w.holders, func(earlier *holder) bool { return !earlier.isAlive() })
	if !h.isAlive() { // this process was stalled, and cannot tell the order any more
		return
	}
	for _, earlier := range w.holders {
		if !earlier.paused {
			w.violateLocked(checkExclusive, "%s was granted the lock with token %d while the command of %s with token %d still ran",
				h.machine.name, h.token, earlier.machine.name, earlier.token)
		}
	}
	if w.Grants > 0 && h.token <= w.lastToken {
		w.violateLocked(checkTokens, "%s got the token %d after the token %d", h.machine.name, h.token, w.lastToken)
	}
	w.holders, w.lastToken = append(w.holders, h), h.token
	w.Grants++
}

// pin keeps holders from releasing the lock until unpin, and returns the present holder.
func (w *Workload) pin(ctx context.Context) (h *holder, err error) {
	w.WithLock(func() { w.Pinned = true })
	err = w.await(ctx, func() bool {
		if len(w.holders) == 0 {
			return false
		}
		h = w.holders[len(w.holders)-1]
		return !h.releasing && h.isAlive()
	})
	return h, err
}

func (w *Workload) Unpin() { w.WithLock(func() { w.Pinned = false }) }

// awaitGrant waits for a grant after the given number of grants.
func (w *Workload) awaitGrant(ctx context.Context, after int) error {
	return w.await(ctx, func() bool { return w.Grants > after })
}

func (w *Workload) grantCount() (grants int) {
	w.WithLock(func() { grants = w.Grants })
	return grants
}

func (w *Workload) WithLock(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// await polls a condition, which is called with the mutex held.
func (w *Workload) await(ctx context.Context, holds func() bool) error {
	for {
		done := false
		w.WithLock(func() { done = holds() })
		if done {
			return nil
		}
		if err := servers.Sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}

func (w *Workload) reportViolation(check, format string, args ...any) {
	w.WithLock(func() { w.violateLocked(check, format, args...) })
}

func (w *Workload) violateLocked(check, format string, args ...any) {
	description := fmt.Sprintf("at %.1f s, ", time.Since(w.began).Seconds()) + fmt.Sprintf(format, args...)
	w.Violations = append(w.Violations, checks.Violation{CheckName: check, Description: description, At: time.Since(w.began)})
}
