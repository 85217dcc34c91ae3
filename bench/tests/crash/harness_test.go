//go:build integration

package crash

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/internal/replay"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	workers      = 6
	stepTimeout  = 60 * time.Second       // timeout of each step except the load
	maxLoadTime  = 120 * time.Millisecond // maximum time from the start of the load to the kill
	maxStartTime = 60 * time.Millisecond  // maximum time from a server's start to a kill during startup
)

// harness repeatedly kills one server under load, and checks its data after each restart.
type harness struct {
	*testing.T
	server    *servers.Server
	rng       *rand.Rand
	workers   []*worker
	answers   chan struct{} // receives a value for each reply to a worker; values are dropped when it is full
	abandoned []*abandoned
	before    *replay.TreeSnapshot
	parent    string // parent of the sequential znodes that all workers create until the next kill

	acknowledged, unknown, applied, starts int // statistics for the test's log
	slowestStart                           time.Duration
}

func newHarness(t *testing.T, spec servers.ServerSpec) *harness {
	seed := rand.Uint64()
	server, err := servers.Start(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Kill(); err != nil {
			t.Error(err)
		}
	})
	s := &harness{T: t, server: server, rng: rand.New(rand.NewPCG(seed, 0)), answers: make(chan struct{}, window)}
	s.with(func(ctx context.Context, conn *client.Conn) error {
		paths := []string{replay.SharedWritesRoot, replay.SharedSetDataPath, replay.AbandonedEphemeralsRoot}
		for i := range workers {
			w := &worker{addr: server.Addr, root: fmt.Sprintf("/w%d", i), rng: rand.New(rand.NewPCG(seed+uint64(i), 1)), answers: s.answers}
			s.workers = append(s.workers, w)
			paths = append(paths, w.root)
		}
		for _, path := range paths {
			if _, err := conn.Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
				return err
			}
		}
		s.before, err = observe(ctx, conn)
		return err
	})
	for _, w := range s.workers {
		w.base = replay.NewModel(s.before.Tree.Subtree(w.root), spec.Kind == servers.Apache)
	}
	return s
}

// with opens a new connection to the server, and passes it to the callback.
func (s *harness) with(do func(context.Context, *client.Conn) error) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), stepTimeout)
	defer cancel()
	conn, err := client.Dial(ctx, client.Options{Servers: []string{s.server.Addr}, SessionTimeout: longTimeout})
	if err != nil {
		s.Fatal(err)
	}
	if err := errors.Join(do(ctx, conn), conn.Close(ctx)); err != nil {
		s.Fatal(err)
	}
}

// run kills the server under load the given number of times, and checks the data after each restart. If the server
// answered too few requests before those kills, as on a busy machine, run adds further rounds.
func (s *harness) run(kills int) {
	const mostMore = 100
	round := 0
	for ; round < kills || s.acknowledged < kills*workers && round < kills+mostMore; round++ {
		s.prepare(round)
		s.loadAndKill(func() { time.Sleep(time.Duration(s.rng.Int64N(int64(maxLoadTime)))) }) // kill at a random moment
		s.killStarts()
		s.restart()
		s.checkRound(round)
		if s.Failed() {
			return
		}
	}
	s.awaitExpiry()
	s.Logf("%d kills, %d starts (the slowest to its end took %v), %d requests acknowledged, %d unknown of which %d were carried out",
		round, s.starts, s.slowestStart.Round(time.Millisecond), s.acknowledged, s.unknown, s.applied)
	if s.acknowledged < kills*workers {
		s.Errorf("only %d requests were acknowledged: there was no load", s.acknowledged)
	}
}

// prepare sets up one round of load and kill. It creates the round's parent for sequential znodes, deletes the parent
// from two rounds earlier, abandons two sessions, and opens the workers' sessions.
func (s *harness) prepare(round int) {
	s.parent = fmt.Sprintf("%s/%d", replay.SharedWritesRoot, round)
	s.with(func(ctx context.Context, conn *client.Conn) error {
		if _, err := conn.Create(ctx, s.parent, nil, wire.OpenACL, wire.ModePersistent); err != nil {
			return err
		}
		old := fmt.Sprintf("%s/%d", replay.SharedWritesRoot, round-2)
		if _, found := s.before.Tree[old]; found {
			if err := s.remove(ctx, conn, old); err != nil {
				return err
			}
		}
		for _, long := range []bool{true, false} {
			g, err := abandon(ctx, s.server.Addr, round, long)
			if err != nil {
				return err
			}
			s.abandoned = append(s.abandoned, g)
		}
		for _, w := range s.workers {
			w.client, w.gen = &clients.Client{}, replay.NewRequestGenerator(w.rng, w.root, s.parent, w.base)
			if w.id == 0 {
				if err := w.open(ctx); err != nil {
					return err
				}
			}
		}
		var err error
		s.before, err = observe(ctx, conn)
		return err
	})
}

// remove deletes a parent znode and its children, in one multi.
func (s *harness) remove(ctx context.Context, conn *client.Conn, parent string) error {
	var ops []wire.Request
	for path := range s.before.Tree.Subtree(parent) {
		if path != parent {
			ops = append(ops, &wire.Delete{Path: path, Version: 0})
		}
	}
	_, err := conn.Multi(ctx, append(ops, &wire.Delete{Path: parent, Version: 0})...)
	return err
}

// loadAndKill loads the server with all workers, and kills the server when the callback returns.
func (s *harness) loadAndKill(wait func()) {
	var all sync.WaitGroup
	for _, w := range s.workers {
		all.Go(func() { w.load(s.Context()) })
	}
	wait()
	if err := s.server.Kill(); err != nil {
		s.Fatal(err)
	}
	all.Wait()
}

// answered waits until the workers have received n replies.
func (s *harness) answered(n int) {
	for late := time.After(stepTimeout); n > 0; n-- {
		select {
		case <-s.answers:
		case <-late:
			s.Fatalf("%d more replies should have come within %v", n, stepTimeout)
		}
	}
}

// killStarts starts the server and kills it before it serves, or just after, a random number of times.
func (s *harness) killStarts() {
	for s.rng.IntN(3) == 0 {
		s.starts++
		ctx, cancel := context.WithTimeout(s.Context(), time.Duration(s.rng.Int64N(int64(maxStartTime))))
		err := s.server.Restart(ctx)
		cancel()
		switch {
		case err == nil: // the server started serving before the kill
			err = s.server.Kill()
		case errors.Is(err, context.DeadlineExceeded):
			err = nil
		}
		if err != nil {
			s.Fatal(err)
		}
	}
}

// restart starts the server again.
func (s *harness) restart() {
	s.starts++
	begin := time.Now()
	ctx, cancel := context.WithTimeout(s.Context(), stepTimeout)
	defer cancel()
	if err := s.server.Restart(ctx); err != nil {
		s.Fatal(err)
	}
	s.slowestStart = max(s.slowestStart, time.Since(begin))
}

// examine resumes the workers' sessions and reads the tree.
func (s *harness) examine() (*replay.CrashRound, error) {
	r := &replay.CrashRound{TreeBefore: s.before, SequentialZnodeParent: s.parent}
	ctx, cancel := context.WithTimeout(s.Context(), stepTimeout)
	defer cancel()
	for _, w := range s.workers {
		h := &replay.WorkerHistory{Root: w.root, InitialState: w.base, RequestLog: w.client.RequestLog(), Session: w.id}
		var err error
		h.SessionResumed, err = w.resume(ctx)
		if err != nil {
			return nil, fmt.Errorf("resume session %v: %w", h.Session, err)
		}
		r.Histories = append(r.Histories, h)
	}
	conn, err := client.Dial(ctx, client.Options{Servers: []string{s.server.Addr}, SessionTimeout: longTimeout})
	if err != nil {
		return nil, err
	}
	r.TreeAfter, err = observe(ctx, conn)
	return r, errors.Join(err, conn.Close(ctx))
}

// checkRound checks the round's request logs against the tree, and prepares the workers for the next round.
func (s *harness) checkRound(number int) {
	r, err := s.examine()
	if err != nil {
		s.Fatalf("after kill %d: %v", number+1, err)
	}
	v := r.Check()
	for _, c := range v.Violations {
		s.Errorf("after kill %d: %s", number+1, c)
	}
	if s.Failed() {
		return
	}
	for i, w := range s.workers {
		w.base = v.WorkerModels[i]
		s.count(r.Histories[i].RequestLog)
	}
	s.applied += v.UnansweredWritesApplied
	s.before = r.TreeAfter
	s.checkAbandoned(number)
}

func (s *harness) count(ops clients.RequestLog) {
	for _, o := range ops {
		if o.Answered {
			s.acknowledged++
		} else {
			s.unknown++
		}
	}
}

// checkAbandoned checks the abandoned sessions. It closes those with a long timeout when they are old enough.
func (s *harness) checkAbandoned(round int) {
	ctx, cancel := context.WithTimeout(s.Context(), stepTimeout)
	defer cancel()
	var next []*abandoned
	for _, g := range s.abandoned {
		if err := g.check(s.before); err != nil {
			s.Error(err)
		}
		if !g.long || round < g.round+abandonedFor {
			next = append(next, g)
			continue
		}
		if err := g.close(ctx, s.server.Addr); err != nil {
			s.Error(err)
		}
		closed := *g
		closed.long, closed.gone = false, true // the ephemeral must not come back
		next = append(next, &closed)
	}
	s.abandoned = next
}

// awaitExpiry waits until all abandoned sessions with a short timeout have expired.
func (s *harness) awaitExpiry() {
	s.with(func(ctx context.Context, conn *client.Conn) error {
		ticker := time.NewTicker(20 * time.Millisecond)
		defer ticker.Stop()
		for {
			names, _, err := conn.Children(ctx, replay.AbandonedEphemeralsRoot, false)
			if err != nil || !strings.Contains(strings.Join(names, " "), "long=false") {
				return err
			}
			select {
			case <-ticker.C:
			case <-ctx.Done():
				return fmt.Errorf("sessions with a timeout of %v do not expire: %q", shortTimeout, names)
			}
		}
	})
}

// observe reads the whole tree. No worker may write meanwhile; abandoned sessions may expire.
func observe(ctx context.Context, conn *client.Conn) (*replay.TreeSnapshot, error) {
	tree, err := clients.ReadTree(ctx, conn, "/", replay.AbandonedEphemeralsRoot)
	return &replay.TreeSnapshot{Zxid: conn.LastZxid(), Tree: tree}, err
}
