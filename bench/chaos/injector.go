package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
)

// Injector injects the one or two concurrent faults of a step in the fault plan, and repairs them. Servers are numbered
// from 0.
type Injector struct {
	*mesh.Ensemble
	ctx         context.Context
	leader      int // the server that led when the step began
	rnd         *rand.Rand
	affected    []int                           // servers that a fault has hit
	detail      string                          // see FaultEvent.Detail
	killed      []int                           // servers that a fault has killed, and that the repair will restart
	damaged     map[int]bool                    // servers with damaged files, from this step or an earlier one
	voters      int                             // number of voters, which precede the observers
	injections  map[Fault]func(*Injector) error // see Hooks.Injections
	offline     []int                           // servers that the operator has stopped, and that no fault selects
	spares      int                             // the number of machines beyond the ensemble's, which network faults hit too
	retryStart  StartRetrier                    // nil unless an operator takes care of servers that refuse to start
	awaitVoters VoterWaiter                     // nil if a server that has lost its disk keeps its vote
	ca          **CA                            // signs the servers' certificates; CA rotation replaces it
	// Functions that repair the faults. undo runs first, in reverse order, and ends pauses and partitions. starts runs
	// next, and restarts servers.
	undo, starts []func() error
}

// StartRetrier starts servers again after a start has failed with an error.
type StartRetrier func(ctx context.Context, failure error, which []int) error

// VoterWaiter waits until the autopilot has replaced the vote of a machine that has lost its disk, and serves again.
type VoterWaiter func(ctx context.Context, machine int) error

// NewInjector waits until the ensemble has a leader.
func (o *Options) NewInjector(ctx context.Context, e *mesh.Ensemble, damaged map[int]bool, seed uint64) (in *Injector, err error) {
	in = o.newInjector(ctx, e, damaged, seed)
	in.leader, err = e.Leader(ctx)
	return in, err
}

func (o *Options) newInjector(ctx context.Context, e *mesh.Ensemble, damaged map[int]bool, seed uint64) *Injector {
	return &Injector{Ensemble: e, ctx: ctx, damaged: damaged, voters: o.Voters, ca: &o.ca, injections: o.Injections,
		retryStart: o.RetryStart, awaitVoters: o.AwaitVoters, rnd: rand.New(rand.NewPCG(seed, 0))}
}

// Inject begins a fault.
func (s *Injector) Inject(f Fault) error {
	if inject := s.injections[f]; inject != nil {
		return inject(s)
	}
	return f.info().inject(s)
}

// RandomDuration returns a random duration in a range.
func (s *Injector) RandomDuration(low, high time.Duration) time.Duration {
	return low + time.Duration(s.rnd.Int64N(int64(high-low)))
}

// victims picks the servers that a fault hits.
func (s *Injector) victims(w victimSelector) []int {
	picked := w(s)
	for _, v := range picked {
		if !slices.Contains(s.affected, v) {
			s.affected = append(s.affected, v)
		}
	}
	return picked
}

// UndoFaults ends all faults, and restarts the servers that they have killed.
func (s *Injector) UndoFaults() error {
	slices.Reverse(s.undo)
	for _, undo := range append(s.undo, s.starts...) {
		if err := undo(); err != nil {
			return err
		}
	}
	return nil
}

// repair repairs all faults and waits until every server serves.
func (s *Injector) repair() error {
	if err := s.UndoFaults(); err != nil {
		return err
	}
	for i, server := range s.Servers {
		if err := server.WaitServing(s.ctx); err != nil {
			return fmt.Errorf("server.%d does not serve again: %w", i+1, err)
		}
	}
	return nil
}

// restart returns a function that waits until the given servers have exited and starts them again, unless the repair of
// another fault has already done so.
func (s *Injector) restart(which ...int) func() error {
	var ending []*servers.Server
	for _, v := range which {
		ending = append(ending, s.Servers[v])
	}
	return func() error {
		for _, server := range ending {
			if err := server.WaitExited(s.ctx); err != nil {
				return err
			}
		}
		return s.StartServers(which...)
	}
}

// claimRunning returns the given servers without those that a fault of this step has already killed. It marks the returned
// servers as killed, so that each is restarted only once.
func (s *Injector) claimRunning(some []int) (running []int) {
	for _, v := range some {
		if !slices.Contains(s.killed, v) {
			running = append(running, v)
		}
	}
	s.killed = append(s.killed, running...)
	return running
}

func (s *Injector) Signal(which []int, sig syscall.Signal) (err error) {
	for _, v := range which {
		err = errors.Join(err, s.Servers[v].Signal(sig))
	}
	return err
}

// signalFault returns a fault that terminates the selected servers with a signal. The repair restarts them.
func signalFault(w victimSelector, sig syscall.Signal) func(*Injector) error {
	return func(s *Injector) error {
		v := s.victims(w)
		if running := s.claimRunning(v); len(running) > 0 {
			s.starts = append(s.starts, s.restart(running...))
		}
		return s.Signal(v, sig)
	}
}

// pauseFault returns a fault that suspends the selected servers with SIGSTOP. The repair resumes them.
func pauseFault(w victimSelector) func(*Injector) error {
	return func(s *Injector) error {
		v := s.victims(w)
		s.undo = append(s.undo, func() error { return s.Signal(v, syscall.SIGCONT) })
		return s.Signal(v, syscall.SIGSTOP)
	}
}

// healLater makes the repair heal all partitions.
func (s *Injector) healLater() { s.undo = append(s.undo, func() error { s.Heal(); return nil }) }

// eachCrossPair calls f for each pair of one server from the given list and one server outside it.
func (s *Injector) eachCrossPair(some []int, f func(one, other int)) {
	for _, one := range some {
		for other := range len(s.Servers) + s.spares {
			if !slices.Contains(some, other) {
				f(one, other)
			}
		}
	}
}

// cut partitions the given servers from all others. If ways[0] is true, their inbound traffic is dropped; if ways[1] is
// true, their outbound traffic.
func (s *Injector) cut(some []int, ways [2]bool) {
	s.eachCrossPair(some, func(one, other int) {
		if ways[0] {
			s.BlockTraffic(other, one)
		}
		if ways[1] {
			s.BlockTraffic(one, other)
		}
	})
}

// partitionFault is a fault that partitions some servers from all others.
func partitionFault(w victimSelector, ways [2]bool) func(*Injector) error {
	return func(s *Injector) error {
		s.healLater()
		s.cut(s.victims(w), ways)
		return nil
	}
}

// bridgeFault is a fault that partitions the ensemble into two halves, except for one random server that still reaches both.
func bridgeFault(s *Injector) error {
	all := s.victims(allServers)
	s.rnd.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	s.healLater()
	half := (len(all) - 1) / 2
	for _, one := range all[1 : 1+half] {
		for _, other := range all[1+half:] {
			s.BlockTraffic(one, other)
			s.BlockTraffic(other, one)
		}
	}
	return nil
}

// flapFault repeatedly partitions a server and heals the network.
func flapFault(s *Injector) error {
	const shortest, longest = 20 * time.Millisecond, 400 * time.Millisecond
	v := s.victims(func(s *Injector) []int { return []int{s.rnd.IntN(len(s.Servers))} })
	ctx, stop := context.WithCancel(s.ctx)
	stopped := make(chan struct{})
	rnd := Injector{rnd: rand.New(rand.NewPCG(s.rnd.Uint64(), 0))} // a separate random source, because another goroutine uses s.rnd
	go func() {
		defer close(stopped)
		for servers.Sleep(ctx, rnd.RandomDuration(shortest, longest)) == nil {
			s.cut(v, dropBothWays)
			if servers.Sleep(ctx, rnd.RandomDuration(shortest, longest)) != nil {
				return
			}
			s.Heal()
		}
	}()
	s.undo = append(s.undo, func() error { stop(); <-stopped; s.Heal(); return nil })
	return nil
}

// degradeFault is a fault that drops or delays packets from some servers to all others.
func degradeFault(w victimSelector, path func(*Injector) lan.LinkQuality) func(*Injector) error {
	return func(s *Injector) error {
		s.healLater()
		p := path(s)
		for _, from := range s.victims(w) {
			for to := range len(s.Servers) + s.spares {
				s.SetLinkQuality(from, to, p)
			}
		}
		return nil
	}
}

// delayOneLink is a fault that delays packets from the leader to one follower.
func delayOneLink(s *Injector) error {
	s.healLater()
	v := s.victims(oneFollower)[0]
	s.SetLinkQuality(s.leader, v, lan.LinkQuality{Delay: s.RandomDuration(200*time.Millisecond, 2*time.Second)})
	return nil
}

// Terminate sends a signal to the given servers, and waits until they have exited.
func (s *Injector) Terminate(sig syscall.Signal, which ...int) error {
	err := s.Signal(which, sig)
	for _, v := range which {
		err = errors.Join(err, s.Servers[v].WaitExited(s.ctx))
	}
	return err
}

// wipeFault is a fault that kills a follower and deletes its data.
func wipeFault(s *Injector) error {
	v := s.victims(oneFollower)[0]
	s.starts = append(s.starts, s.restart(v))
	if err := s.Terminate(syscall.SIGKILL, v); err != nil {
		return err
	}
	delete(s.damaged, v)
	return s.Wipe(v)
}

// restartOrder returns a fault that kills one follower at once, and all other servers at the end of the step, so that
// the follower has stale data. If olderFirst is set, the repair starts that follower first; otherwise it starts it
// last.
func restartOrder(olderFirst bool) func(*Injector) error {
	const head = 500 * time.Millisecond
	return func(s *Injector) error {
		older, newest := s.victims(oneFollower), []int(nil)
		for _, v := range s.victims(allServers) {
			if v != older[0] {
				newest = append(newest, v)
			}
		}
		s.starts = append(s.starts, func() error {
			if err := s.Terminate(syscall.SIGKILL, newest...); err != nil {
				return err
			}
			first := newest
			if olderFirst {
				first = older
			}
			return errors.Join(s.StartWithoutWaitingForQuorum(s.ctx, first...), servers.Sleep(s.ctx, head), s.StartServers(allServers(s)...))
		})
		return s.Terminate(syscall.SIGKILL, older...)
	}
}

// rollingRestart is a fault that restarts all servers one at a time.
func rollingRestart(s *Injector) error {
	for _, v := range s.victims(allServers) {
		if err := s.Terminate(syscall.SIGTERM, v); err != nil {
			return err
		}
		if err := s.StartServers(v); err != nil {
			return err
		}
	}
	return nil
}
