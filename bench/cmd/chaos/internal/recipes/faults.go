package recipes

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"syscall"

	"troupe/bench/chaos"
	"troupe/bench/servers"
)

// The faults of the workload "recipes", which hit its client machines.
const (
	IsolateHolder       chaos.Fault = "isolate-holder"
	IsolateHolderServer chaos.Fault = "isolate-holder-server"
	KillHolder          chaos.Fault = "kill-holder"
	PauseHolder         chaos.Fault = "pause-holder"
	PauseWrapper        chaos.Fault = "pause-wrapper"
	EmptyLock           chaos.Fault = "empty-lock"
)

var faults = []chaos.Registration{
	{Fault: IsolateHolder, Description: "recipes: the lock's holder is partitioned from all servers"},
	{Fault: IsolateHolderServer, Description: "recipes: the holder reaches only one follower, which is partitioned from the other servers", Needs: chaos.NeedsPartitions},
	{Fault: KillHolder, Description: "recipes: SIGKILL for the holder's troupe lock, but not for its command"},
	{Fault: PauseHolder, Description: "recipes: SIGSTOP for all processes of the holder; later SIGCONT"},
	{Fault: PauseWrapper, Description: "recipes: SIGSTOP for the holder's troupe lock, but not for its command"},
	{Fault: chaos.LoseReplies, Description: "recipes: one request in four is applied, but its reply is lost with the connection"},
	{Fault: EmptyLock, Description: "recipes: all contenders exit, and start again when the lock's directory is gone"},
}

func init() {
	for _, f := range faults {
		f.Workloads = []string{Name}
		f.HitsClients = true
		chaos.Register(f)
	}
}

func (w *Workload) injections() map[chaos.Fault]func(*chaos.Injector) error {
	return map[chaos.Fault]func(*chaos.Injector) error{
		IsolateHolder:       w.againstHolder(isolateHolder),
		IsolateHolderServer: w.againstHolder(w.isolateHolderServer),
		KillHolder:          w.againstHolder(killHolder),
		PauseHolder:         w.againstHolder(w.pauseHolder),
		PauseWrapper:        w.againstHolder(pauseWrapper),
		chaos.LoseReplies:   w.loseReplies,
		EmptyLock:           w.emptyLock,
	}
}

// DefaultFaults are the faults of the workload "recipes" if the user names none.
var DefaultFaults = []chaos.Fault{IsolateHolder, IsolateHolderServer, KillHolder, PauseHolder, PauseWrapper, chaos.LoseReplies, EmptyLock,
	chaos.KillLeader, chaos.PauseLeader, chaos.IsolateLeader, chaos.KillAll}

// againstHolder returns a fault that hits the present holder, and lasts until another one is granted the lock.
func (w *Workload) againstHolder(hit func(*chaos.Injector, *holder) error) func(*chaos.Injector) error {
	return func(s *chaos.Injector) error {
		h, err := w.pin(s.Context())
		if err != nil {
			return err
		}
		grants := w.grantCount()
		s.OnUndo(func() error {
			h.machine.network.Heal()
			return nil
		})
		if err := hit(s, h); err != nil {
			return err
		}
		return w.awaitGrant(s.Context(), grants)
	}
}

func isolateHolder(_ *chaos.Injector, h *holder) error {
	h.machine.network.Isolate()
	return nil
}

// isolateHolderServer confines the holder to one follower, and then partitions that follower, which may keep answering reads.
func (w *Workload) isolateHolderServer(s *chaos.Injector, h *holder) error {
	chosen := s.PickFollower()
	for server := range s.Servers {
		if server != chosen {
			h.machine.network.Block(server)
		}
	}
	if err := servers.Sleep(s.Context(), w.settings.SessionTimeout); err != nil {
		return err
	}
	s.Partition(chosen)
	return nil
}

// killHolder kills only the wrapper, which leaves it to the supervisor to end the command.
func killHolder(_ *chaos.Injector, h *holder) error { return h.wrapper.Signal(syscall.SIGKILL) }

// pauseHolder pauses all processes of the holder, as a frozen machine would.
func (w *Workload) pauseHolder(s *chaos.Injector, h *holder) error {
	w.WithLock(func() { h.paused = true })
	return pauseProcesses(s, h.wrapper.Pid(), h.supervisor, h.pids[0], h.pids[1])
}

// pauseWrapper pauses only the process that renews the lock. Its command keeps running, and so must be stopped in time.
func pauseWrapper(s *chaos.Injector, h *holder) error { return pauseProcesses(s, h.wrapper.Pid()) }

func pauseProcesses(s *chaos.Injector, pids ...int) error {
	signalAll := func(sig syscall.Signal) (err error) {
		for _, pid := range pids {
			if failure := syscall.Kill(pid, sig); !errors.Is(failure, syscall.ESRCH) {
				err = errors.Join(err, failure)
			}
		}
		return err
	}
	s.OnUndo(func() error { return signalAll(syscall.SIGCONT) })
	return signalAll(syscall.SIGSTOP)
}

// loseReplies makes every machine lose the reply to one request in four, for one session timeout.
func (w *Workload) loseReplies(s *chaos.Injector) error {
	w.Unpin()
	w.losesReplies.Store(true)
	defer w.losesReplies.Store(false)
	return servers.Sleep(s.Context(), w.settings.SessionTimeout)
}

// lossyTap is a mesh.Tap that loses replies at random while it is enabled, also those to handshakes, reads and pings.
type lossyTap struct {
	enabled *atomic.Bool
	doomed  atomic.Bool // the next reply is lost with the connection
}

func (t *lossyTap) Request([]byte) {
	if t.enabled.Load() && rand.N(4) == 0 {
		t.doomed.Store(true)
	}
}

func (t *lossyTap) Reply([]byte) (deliver bool) { return !t.doomed.Load() }
func (t *lossyTap) Close()                      {}

// emptyLock lets the queue run empty, and waits until the servers have deleted the lock's directory.
func (w *Workload) emptyLock(s *chaos.Injector) error {
	w.WithLock(func() { w.Pinned, w.draining = false, true })
	defer w.WithLock(func() { w.draining = false })
	if err := w.await(s.Context(), func() bool { return w.contending == 0 }); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(s.Context(), w.options.RecoveryTimeout/2)
	defer cancel()
	if err := chaos.RetryUntil(ctx, func() error { return w.Operator.expectMissing(ctx, lockPath) }); err != nil {
		w.reportViolation(CheckNoOrphans, "all contenders have exited, but %v", err)
	}
	return nil
}
