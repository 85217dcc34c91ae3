package stuck

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/servers"
	"troupe/wire/client"
)

// The faults that make one part of one server slow. They share the scenarios and the checks of the stuck faults.
const (
	SlowLink  chaos.Fault = "slow-link"
	SlowActor chaos.Fault = "slow-actor"
)

// slowMessageTime is what SlowActor adds to each message: far too little for the actor to count as stuck.
const slowMessageTime = 300 * time.Millisecond

// burst is a number of writes that a slow link needs long to carry.
type burst struct {
	writes, bytes int
	interval      time.Duration // between two writes, which do not wait for each other
}

var (
	// steadyBurst is 8 MB in 8 s. Its frames are small, so a slow link keeps delivering some.
	steadyBurst = burst{writes: 1600, bytes: 5000, interval: 5 * time.Millisecond}
	// suddenBurst is 4 MB at once, which the leader proposes in its largest frames.
	suddenBurst = burst{writes: 400, bytes: 10_000}
	// largeBurst keeps a follower's acknowledgements waiting for seconds, while the leader has nothing to send.
	largeBurst = burst{writes: 4, bytes: 900_000}
)

// limitLink limits the bandwidth from one server to another, and back if the scenario says so, until liftLimits.
func (s *step) limitLink(from, to int) error {
	if err := s.limitDirection(from, to); err != nil || !s.outcome.BothWays {
		return err
	}
	return s.limitDirection(to, from)
}

func (s *step) limitDirection(from, to int) error {
	lift, err := s.LimitRate(from, to, s.outcome.BitsPerSecond)
	if err == nil {
		s.linkLifts = append(s.linkLifts, lift)
	}
	return err
}

func (s *step) liftLimits() (err error) {
	for _, lift := range s.linkLifts {
		err = errors.Join(err, lift())
	}
	s.linkLifts = nil
	return err
}

// slowLeaderRounds is how often SlowLink hits a leader briefly, before it does so for long. Whom the others then elect
// depends on timing.
const slowLeaderRounds = 3

// slowLeadersBriefly slows down one leader after another, each until the others take writes again.
func (s *step) slowLeadersBriefly() error {
	err := s.within(s.options.RecoveryTimeout, func(in *chaos.Injector) error {
		return chaos.RetryUntil(in.Context(), func() error { return s.resetZnodes(in.Context()) })
	})
	if err != nil {
		return err
	}
	for range slowLeaderRounds {
		if err := s.pickVictim(); err != nil {
			return err
		}
		s.MarkAffected(s.victim)
		if err := s.startWriters(); err != nil {
			return err
		}
		tookWrites, err := s.congestLinks()
		if err == nil && !tookWrites {
			err = s.dumpGoroutines()
		}
		if err := errors.Join(err, s.liftLimits(), s.stopClients()); err != nil || !tookWrites {
			return err
		}
	}
	return nil
}

// congestLinks limits the victim's links under a burst. It reports whether the healthy servers have taken writes meanwhile.
func (s *step) congestLinks() (tookWrites bool, err error) {
	congest := s.congestLearner
	if s.outcome.Role == roleLeader {
		congest = s.congestLeader
	}
	data := operator.RandomBytes(s.Rand(), steadyBurst.writes*steadyBurst.bytes) // the largest burst
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- congest(ctx, data) }()
	if !s.keepWriting(func() bool { return len(done) > 0 }) {
		cancel()
		<-done // it has been cancelled, so its error says nothing
		return false, nil
	}
	return true, <-done
}

// congestLearner limits the victim's links. After the burst the leadership moves, and that news waits behind the writes.
func (s *step) congestLearner(ctx context.Context, data []byte) error {
	leader, err := s.Leader(ctx)
	if err != nil {
		return err
	}
	for _, other := range s.healthy() {
		if err := s.limitLink(other, s.victim); err != nil {
			return err
		}
	}
	if err := s.writeBurst(ctx, leader, steadyBurst, data); err != nil {
		return err
	}
	return s.transferLeadershipFrom(ctx, leader)
}

// congestLeader limits the victim's links, to one learner after another. Followers that lose their leader together elect
// each other. One that loses it alone links to it again, and so they may take turns for as long as the links are slow.
func (s *step) congestLeader(ctx context.Context, data []byte) error {
	const stagger = 600 * time.Millisecond
	load := suddenBurst
	if s.outcome.BothWays {
		load = largeBurst
	}
	errs := make([]error, len(s.Servers))
	var bursts sync.WaitGroup
	for _, other := range s.healthy() {
		if errs[s.victim] = s.limitLink(s.victim, other); errs[s.victim] != nil {
			break
		}
		bursts.Go(func() { errs[other] = s.writeBurst(ctx, other, load, data) })
		_ = servers.Sleep(ctx, stagger) // the bursts report that ctx has ended
	}
	bursts.Wait()
	return errors.Join(errs...)
}

// writeBurst returns once each write is acknowledged, or lost with its connection. The other writers judge the ensemble.
func (s *step) writeBurst(ctx context.Context, through int, load burst, data []byte) error {
	ctx, cancel := context.WithTimeout(ctx, s.options.RecoveryTimeout)
	defer cancel()
	var conn *client.Conn
	err := chaos.RetryUntil(ctx, func() (err error) {
		conn, err = operator.DialAs(ctx, chaos.Superuser, s.Addr(through))
		return err
	})
	if err != nil {
		return fmt.Errorf("open the session for the burst: %w", err)
	}
	defer operator.CloseSession(ctx, conn)
	var writing sync.WaitGroup
	defer writing.Wait()
	for i, began := 0, time.Now(); i < load.writes; i++ {
		if err := servers.Sleep(ctx, time.Until(began.Add(time.Duration(i)*load.interval))); err != nil {
			return err
		}
		writing.Go(func() { _, _ = conn.Set(ctx, stuckRoot, data[i*load.bytes:][:load.bytes], client.AnyVersion) })
	}
	return nil
}

// transferLeadershipFrom has the operator move the leadership to another healthy voter.
func (s *step) transferLeadershipFrom(ctx context.Context, leader int) error {
	ctx, cancel := context.WithTimeout(ctx, s.options.RecoveryTimeout)
	defer cancel()
	next := 0
	for next == leader || next == s.victim {
		next++
	}
	return chaos.RetryUntil(ctx, func() error {
		// A self-managed server's id is not its position.
		id, err := s.serverID(ctx, next)
		if err == nil {
			_, err = s.runCommand(ctx, leader, "ensemble", "transfer-leadership", "zoo.cfg", "--to", id)
		}
		return err
	})
}

func (s *step) serverID(ctx context.Context, v int) (id string, err error) {
	conf, err := s.Servers[v].FourLetterWord(ctx, "conf")
	if err != nil {
		return "", err
	}
	match := serverIDPattern.FindStringSubmatch(conf)
	if match == nil {
		return "", fmt.Errorf("server.%d answers conf without its id: %q", v+1, conf)
	}
	return match[1], nil
}

var serverIDPattern = regexp.MustCompile(`(?m)^serverId=(\d+)$`)
