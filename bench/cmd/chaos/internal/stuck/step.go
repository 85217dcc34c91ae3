package stuck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/library"
)

const (
	// minStuckTime is how long a part stays stuck at least. An idle server may need ten seconds to notice that its disk
	// hangs, and a bug in its reaction shows only when a session has expired after that.
	minStuckTime = 22 * time.Second
	// maxRestartDelay is the latest time after the fault at which a healthy server is restarted.
	maxRestartDelay = 10 * time.Second
	// settleTime lets the writes of the preparation end, so that a quiet server has nothing in flight.
	settleTime = time.Second
)

// step is one stuck fault, from its preparation until the server has rejoined.
type step struct {
	*chaos.Injector
	options    *Runner
	fault      chaos.Fault
	outcome    *outcome
	victim     int
	libraries  library.Options // Servers has the address of each server, by its index
	locks      []*library.Lock
	writers    []*probeWriter // by the index of their servers
	logOffsets []int64
	linkLifts  []func() error // end the limits of SlowLink
}

// RunStep is like chaos.Options.RunStep for a stuck fault. Violations are in the event. An error means that the run cannot go on.
func (r *Runner) RunStep(ctx context.Context, e *mesh.Ensemble, began time.Time, damaged map[int]bool, planned chaos.FaultStep,
	scenario Scenario, libraries library.Options) (event chaos.FaultEvent, err error) {
	event = chaos.FaultEvent{Fault: planned.Fault, InjectedAt: time.Since(began)}
	in, err := r.NewInjector(ctx, e, damaged, planned.Seed)
	if err != nil {
		return chaos.FaultEvent{Observed: new(chaos.Observation)}, err
	}
	s := &step{Injector: in, options: r, fault: planned.Fault, outcome: &outcome{Scenario: scenario}, libraries: libraries}
	defer func() {
		r.output = servers.OutputRedirected
		err = errors.Join(err, s.stopClients())
		event.AffectedServers = chaos.ServerNumbers(s.Affected())
		event.End(time.Since(began), err)
		for i := range s.outcome.Violations {
			s.outcome.Violations[i].At = event.RecoveredAt
		}
		event.Observed = s.outcome.observation()
	}()
	if s.fault == SlowLink && scenario.Role == roleLeader {
		if err := s.slowLeadersBriefly(); err != nil || len(s.outcome.Violations) > 0 {
			event.RepairedAt = time.Since(began)
			return event, err
		}
	}
	if err := s.prepare(); err != nil {
		return event, fmt.Errorf("before the fault: %w", err)
	}
	lift, err := s.stick()
	if err != nil {
		return event, err
	}
	err = s.observe()
	if len(s.outcome.Violations) > 0 {
		err = errors.Join(err, s.dumpGoroutines())
	}
	event.RepairedAt = time.Since(began)
	if err := errors.Join(err, lift()); err != nil {
		return event, err
	}
	return event, s.checkRejoin()
}

// within calls an action with an injector whose context ends after some time.
func (s *step) within(limit time.Duration, action func(*chaos.Injector) error) error {
	ctx, cancel := context.WithTimeout(s.Context(), limit)
	defer cancel()
	return action(s.WithContext(ctx))
}

// prepare picks the victim in a healthy ensemble, and connects the oracle's clients.
func (s *step) prepare() error {
	timeout := s.options.RecoveryTimeout
	// A server with latent damage might not come back from a restart, which would be a second fault.
	if err := s.within(timeout, func(in *chaos.Injector) error { return in.WipeCorrupted(-1) }); err != nil {
		return err
	}
	if err := s.pickVictim(); err != nil {
		return err
	}
	candidates := []int{s.victim}
	if s.outcome.Role == roleLeader {
		candidates = s.Online() // a restart moves the leadership
	}
	if err := s.switchOutput(candidates); err != nil {
		return err
	}
	if s.outcome.Role == roleLeader {
		if err := s.pickVictim(); err != nil {
			return err
		}
	}
	s.MarkAffected(s.victim)
	if err := s.startClients(); err != nil {
		return err
	}
	if err := s.markLogs(); err != nil {
		return err
	}
	return servers.Sleep(s.Context(), settleTime)
}

func (s *step) pickVictim() error {
	return s.within(s.options.RecoveryTimeout, func(in *chaos.Injector) error {
		return chaos.RetryEvery(in.Context(), chaos.PollInterval, func() error {
			if err := s.checkHealthy(in.Context()); err != nil {
				return err
			}
			candidates := servers.ServersInMode(in.Context(), s.Servers, s.outcome.Role)
			if len(candidates) == 0 {
				return fmt.Errorf("the ensemble has no %s", s.outcome.Role)
			}
			s.victim = operator.Pick(s.Rand(), candidates...)
			return nil
		})
	})
}

// switchOutput restarts those of some servers that do not log in the way that the fault needs.
func (s *step) switchOutput(some []int) error {
	output, matters := map[chaos.Fault]servers.Output{HangDisk: servers.OutputLogFile, BlockOutput: servers.OutputPipe}[s.fault]
	if !matters {
		return nil
	}
	s.options.output = output
	for _, v := range some {
		if s.Servers[v].Output() == output {
			continue
		}
		err := s.within(s.options.RecoveryTimeout, func(in *chaos.Injector) error {
			if err := in.Terminate(syscall.SIGTERM, v); err != nil {
				return err
			}
			if err := in.StartServers(v); err != nil {
				return err
			}
			return chaos.RetryEvery(in.Context(), chaos.PollInterval, func() error { return s.checkHealthy(in.Context()) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// stick injects the fault, and returns the function that lifts it.
func (s *step) stick() (lift func() error, err error) {
	switch s.fault {
	case HangDisk:
		v := s.options.volumes[s.Dir(s.victim)]
		return v.Thaw, v.Freeze()
	case BlockOutput:
		unblock, err := s.Servers[s.victim].BlockOutput()
		return func() error { unblock(); return nil }, err
	case SlowLink:
		return s.liftLimits, nil // observe sets the limits, in step with the writes
	case SlowActor:
		return s.delayActors(slowMessageTime)
	}
	return s.delayActors(time.Hour)
}

// delayActors adds a time to each message of all actors of a kind.
func (s *step) delayActors(perMessage time.Duration) (lift func() error, err error) {
	const renewal = 250 * time.Millisecond // the command catches only the messages of the next second
	server := s.Servers[s.victim]
	delay := func(by time.Duration) error {
		return chaos.SendCommand(server, fmt.Sprint("delay ", s.outcome.Actor, " ", by.Milliseconds()))
	}
	if err := delay(perMessage); err != nil {
		return nil, err
	}
	renewing, stop := context.WithCancel(s.Context())
	var renewer sync.WaitGroup
	var renewalErr error
	renewer.Go(func() {
		for renewalErr == nil && servers.Sleep(renewing, renewal) == nil {
			renewalErr = delay(perMessage)
		}
	})
	return func() error {
		stop()
		renewer.Wait()
		return errors.Join(renewalErr, delay(0))
	}, nil
}

// observe applies the checks that hold while the part is stuck.
func (s *step) observe() error {
	if s.fault == SlowLink {
		if tookWrites, err := s.congestLinks(); err != nil || !tookWrites {
			return errors.Join(err, s.checkLocks())
		}
	}
	stuckAt := time.Now()
	end := stuckAt.Add(minStuckTime)
	if s.outcome.Restart {
		if !s.keepWriting(after(stuckAt.Add(s.RandomDuration(0, maxRestartDelay)))) {
			return s.checkLocks()
		}
		if err := s.restartHealthyServer(); err != nil {
			return err
		}
	}
	if !s.keepWriting(func() bool { return true }) {
		return s.checkLocks()
	}
	// A new leader restarts the timeouts of all sessions.
	expiry := time.Now().Add(s.options.SessionTimeout * 2)
	if !s.keepWriting(after(end)) || !s.keepWriting(after(expiry)) {
		return s.checkLocks()
	}
	verdict := make(chan error, 1)
	go func() { verdict <- s.awaitServingOrReported() }()
	s.keepWriting(func() bool { return len(verdict) > 0 })
	s.record(checkReadiness, <-verdict)
	return s.checkLocks()
}

// after returns a condition that holds from some time on.
func after(t time.Time) func() bool { return func() bool { return time.Now().After(t) } }

// healthy returns the indexes of the servers that are not stuck.
func (s *step) healthy() []int {
	return slices.DeleteFunc(s.Online(), func(v int) bool { return v == s.victim })
}

// restartHealthyServer stops or kills a healthy server, mostly the leader, and starts it again. It does not wait for a quorum.
func (s *step) restartHealthyServer() error {
	v := operator.Pick(s.Rand(), s.healthy()...)
	signal := operator.Pick(s.Rand(), syscall.SIGTERM, syscall.SIGKILL)
	preferLeader := s.Rand().IntN(4) > 0
	for _, leader := range s.ResponsiveServersInMode(s.Context(), roleLeader) {
		if preferLeader && leader != s.victim {
			v = leader
		}
	}
	s.MarkAffected(v)
	return s.within(s.options.RecoveryTimeout, func(in *chaos.Injector) error {
		if err := in.Terminate(signal, v); err != nil {
			return err
		}
		return in.StartWithoutWaitingForQuorum(in.Context(), v)
	})
}

// dumpGoroutines makes the servers log their stacks while the part is still stuck.
func (s *step) dumpGoroutines() error {
	return errors.Join(s.Signal(s.Online(), syscall.SIGQUIT), servers.Sleep(s.Context(), time.Second))
}
