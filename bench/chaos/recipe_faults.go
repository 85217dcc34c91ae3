package chaos

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"syscall"

	"troupe/bench/servers"
)

// The faults of the workload "recipes", which hit its client machines.
const (
	IsolateHolder       Fault = "isolate-holder"
	IsolateHolderServer Fault = "isolate-holder-server"
	KillHolder          Fault = "kill-holder"
	PauseHolder         Fault = "pause-holder"
	PauseWrapper        Fault = "pause-wrapper"
	LoseReplies         Fault = "lose-replies"
	EmptyLock           Fault = "empty-lock"
)

// defaultRecipeFaults are the faults of the workload "recipes" if the user names none.
var defaultRecipeFaults = []Fault{IsolateHolder, IsolateHolderServer, KillHolder, PauseHolder, PauseWrapper, LoseReplies, EmptyLock,
	KillLeader, PauseLeader, IsolateLeader, KillAll}

// againstHolder returns a fault that hits the present holder, and lasts until another one is granted the lock.
func againstHolder(hit func(*injector, *holder) error) func(*injector) error {
	return func(s *injector) error {
		h, err := s.recipes.pin(s.ctx)
		if err != nil {
			return err
		}
		grants := s.recipes.grantCount()
		s.undo = append(s.undo, func() error {
			h.machine.network.Heal()
			return nil
		})
		if err := hit(s, h); err != nil {
			return err
		}
		return s.recipes.awaitGrant(s.ctx, grants)
	}
}

func isolateHolder(_ *injector, h *holder) error {
	h.machine.network.Isolate()
	return nil
}

// isolateHolderServer confines the holder to one follower, and then partitions that follower, which may keep answering reads.
func isolateHolderServer(s *injector, h *holder) error {
	chosen := s.victims(oneFollower)
	for server := range s.Servers {
		if server != chosen[0] {
			h.machine.network.Block(server)
		}
	}
	if err := servers.Sleep(s.ctx, s.recipes.options.SessionTimeout); err != nil {
		return err
	}
	s.healLater()
	s.cut(chosen, dropBothWays)
	return nil
}

// killHolder kills only the wrapper, which leaves it to the supervisor to end the command.
func killHolder(_ *injector, h *holder) error { return h.wrapper.Signal(syscall.SIGKILL) }

// pauseHolder pauses all processes of the holder, as a frozen machine would.
func pauseHolder(s *injector, h *holder) error {
	s.recipes.WithLock(func() { h.paused = true })
	return s.pauseProcesses(h.wrapper.Pid(), h.supervisor, h.pids[0], h.pids[1])
}

// pauseWrapper pauses only the process that renews the lock. Its command keeps running, and so must be stopped in time.
func pauseWrapper(s *injector, h *holder) error { return s.pauseProcesses(h.wrapper.Pid()) }

func (s *injector) pauseProcesses(pids ...int) error {
	signalAll := func(sig syscall.Signal) (err error) {
		for _, pid := range pids {
			if failure := syscall.Kill(pid, sig); !errors.Is(failure, syscall.ESRCH) {
				err = errors.Join(err, failure)
			}
		}
		return err
	}
	s.undo = append(s.undo, func() error { return signalAll(syscall.SIGCONT) })
	return signalAll(syscall.SIGSTOP)
}

// loseRecipeReplies makes every machine lose the reply to one request in four, for one session timeout.
func loseRecipeReplies(s *injector) error {
	s.recipes.Unpin()
	s.recipes.losesReplies.Store(true)
	defer s.recipes.losesReplies.Store(false)
	return servers.Sleep(s.ctx, s.recipes.options.SessionTimeout)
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
func emptyLock(s *injector) error {
	w := s.recipes
	w.WithLock(func() { w.Pinned, w.draining = false, true })
	defer w.WithLock(func() { w.draining = false })
	if err := w.await(s.ctx, func() bool { return w.contending == 0 }); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(s.ctx, w.options.RecoveryTimeout/2)
	defer cancel()
	if err := RetryUntil(ctx, func() error { return w.Operator.expectMissing(ctx, lockPath) }); err != nil {
		w.reportViolation(checkNoOrphans, "all contenders have exited, but %v", err)
	}
	return nil
}
