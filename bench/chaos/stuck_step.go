package chaos

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"troupe/bench/internal/library"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/volume"
	"troupe/bench/servers"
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

// stuckSetup is what the stuck faults of a run share.
type stuckSetup struct {
	volumes   map[string]*volume.Volume // by the directory of a server
	output    servers.Output            // of the servers that start from now on
	lockKinds []library.Kind            // the libraries that this machine has; nil before the first stuck fault
}

// ServerOutput returns where a server that starts now must write its output.
func (o *Options) ServerOutput() servers.Output { return o.stuck.output }

// MountVolumes puts the directories of an ensemble's servers on file systems of their own, if the run hangs disks.
func (o *Options) MountVolumes(ensembleDir string) error {
	if !slices.Contains(o.Faults, HangDisk) {
		return nil
	}
	if o.stuck.volumes == nil {
		o.stuck.volumes = make(map[string]*volume.Volume)
	}
	for i := range o.Voters + o.Observers {
		dir := filepath.Join(ensembleDir, fmt.Sprint("server.", i+1))
		v, err := volume.Mount(dir)
		if err != nil {
			return err
		}
		o.stuck.volumes[dir] = v
	}
	return nil
}

func (o *Options) unmountVolumes() (err error) {
	for _, v := range o.stuck.volumes {
		err = errors.Join(err, v.Close())
	}
	return err
}

// stuckStep is one stuck fault, from its preparation until the server has rejoined.
type stuckStep struct {
	*injector
	options    *Options
	fault      Fault
	outcome    *StuckOutcome
	victim     int
	libraries  library.Options // Servers has the address of each server, by its index
	locks      []*library.Lock
	writers    []*probeWriter // by the index of their servers
	logOffsets []int64
	linkLifts  []func() error // end the limits of SlowLink
}

// RunStuckStep is like RunStep for a stuck fault. Violations are in the event. An error means that the run cannot go on.
func (o *Options) RunStuckStep(ctx context.Context, e *mesh.Ensemble, began time.Time, damaged map[int]bool, step FaultStep,
	scenario StuckScenario, libraries library.Options) (event FaultEvent, err error) {
	event = FaultEvent{Fault: step.Fault, InjectedAt: time.Since(began), Stuck: &StuckOutcome{StuckScenario: scenario}}
	in, err := o.newInjector(ctx, e, damaged, step.Seed)
	if err != nil {
		return FaultEvent{Stuck: event.Stuck}, err
	}
	s := &stuckStep{injector: in, options: o, fault: step.Fault, outcome: event.Stuck, libraries: libraries}
	defer func() {
		o.stuck.output = servers.OutputRedirected
		err = errors.Join(err, s.stopClients())
		event.AffectedServers = ServerNumbers(s.affected)
		event.End(time.Since(began), err)
		for i := range event.Stuck.Violations {
			event.Stuck.Violations[i].At = event.RecoveredAt
		}
	}()
	if s.fault == SlowLink && scenario.Role == roleLeader {
		if err := s.slowLeadersBriefly(); err != nil || event.IsViolated() {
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
func (s *stuckStep) within(limit time.Duration, action func(*injector) error) error {
	in := *s.injector
	ctx, cancel := context.WithTimeout(s.ctx, limit)
	defer cancel()
	in.ctx = ctx
	return action(&in)
}

// prepare picks the victim in a healthy ensemble, and connects the oracle's clients.
func (s *stuckStep) prepare() error {
	timeout := s.options.RecoveryTimeout
	// A server with latent damage might not come back from a restart, which would be a second fault.
	if err := s.within(timeout, func(in *injector) error { return in.wipeCorrupted(-1) }); err != nil {
		return err
	}
	if err := s.pickVictim(); err != nil {
		return err
	}
	candidates := []int{s.victim}
	if s.outcome.Role == roleLeader {
		candidates = allServers(s.injector) // a restart moves the leadership
	}
	if err := s.switchOutput(candidates); err != nil {
		return err
	}
	if s.outcome.Role == roleLeader {
		if err := s.pickVictim(); err != nil {
			return err
		}
	}
	s.affected = union(s.affected, s.victim)
	if err := s.startClients(); err != nil {
		return err
	}
	if err := s.markLogs(); err != nil {
		return err
	}
	return servers.Sleep(s.ctx, settleTime)
}

func (s *stuckStep) pickVictim() error {
	return s.within(s.options.RecoveryTimeout, func(in *injector) error {
		return RetryEvery(in.ctx, pollInterval, func() error {
			if err := s.checkHealthy(in.ctx); err != nil {
				return err
			}
			candidates := servers.ServersInMode(in.ctx, s.Servers, s.outcome.Role)
			if len(candidates) == 0 {
				return fmt.Errorf("the ensemble has no %s", s.outcome.Role)
			}
			s.victim = Pick(s.rnd, candidates...)
			return nil
		})
	})
}

// switchOutput restarts those of some servers that do not log in the way that the fault needs.
func (s *stuckStep) switchOutput(some []int) error {
	output, matters := map[Fault]servers.Output{HangDisk: servers.OutputLogFile, BlockOutput: servers.OutputPipe}[s.fault]
	if !matters {
		return nil
	}
	s.options.stuck.output = output
	for _, v := range some {
		if s.Servers[v].Output() == output {
			continue
		}
		err := s.within(s.options.RecoveryTimeout, func(in *injector) error {
			if err := in.terminate(syscall.SIGTERM, v); err != nil {
				return err
			}
			if err := in.start(v); err != nil {
				return err
			}
			return RetryEvery(in.ctx, pollInterval, func() error { return s.checkHealthy(in.ctx) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// stick injects the fault, and returns the function that lifts it.
func (s *stuckStep) stick() (lift func() error, err error) {
	switch s.fault {
	case HangDisk:
		v := s.options.stuck.volumes[s.Dir(s.victim)]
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
func (s *stuckStep) delayActors(perMessage time.Duration) (lift func() error, err error) {
	const renewal = 250 * time.Millisecond // the command catches only the messages of the next second
	server := s.Servers[s.victim]
	delay := func(by time.Duration) error {
		return sendCommand(server, fmt.Sprint("delay ", s.outcome.Actor, " ", by.Milliseconds()))
	}
	if err := delay(perMessage); err != nil {
		return nil, err
	}
	renewing, stop := context.WithCancel(s.ctx)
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
func (s *stuckStep) observe() error {
	if s.fault == SlowLink {
		if tookWrites, err := s.congestLinks(); err != nil || !tookWrites {
			return errors.Join(err, s.checkLocks())
		}
	}
	stuckAt := time.Now()
	end := stuckAt.Add(minStuckTime)
	if s.outcome.Restart {
		if !s.keepWriting(after(stuckAt.Add(s.randomDuration(0, maxRestartDelay)))) {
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
func (s *stuckStep) healthy() []int {
	return slices.DeleteFunc(allServers(s.injector), func(v int) bool { return v == s.victim })
}

// restartHealthyServer stops or kills a healthy server, mostly the leader, and starts it again. It does not wait for a quorum.
func (s *stuckStep) restartHealthyServer() error {
	v := Pick(s.rnd, s.healthy()...)
	signal := Pick(s.rnd, syscall.SIGTERM, syscall.SIGKILL)
	preferLeader := s.rnd.IntN(4) > 0
	for _, leader := range s.ResponsiveServersInMode(s.ctx, roleLeader) {
		if preferLeader && leader != s.victim {
			v = leader
		}
	}
	s.affected = append(s.affected, v)
	return s.within(s.options.RecoveryTimeout, func(in *injector) error {
		if err := in.terminate(signal, v); err != nil {
			return err
		}
		return in.StartWithoutWaitingForQuorum(in.ctx, v)
	})
}

// dumpGoroutines makes the servers log their stacks while the part is still stuck.
func (s *stuckStep) dumpGoroutines() error {
	return errors.Join(s.signal(allServers(s.injector), syscall.SIGQUIT), servers.Sleep(s.ctx, time.Second))
}
