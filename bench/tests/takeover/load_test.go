package takeover

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// load is a set of clients that keep writing during a migration. Their sessions also contend for a lock.
type load struct {
	*testing.T
	writers  *clients.Load
	lockPath string
	since    time.Time // client stalls are measured from this time on
	stop     context.CancelFunc
	locking  sync.WaitGroup
	inside   atomic.Int64 // clients that hold the lock
	rounds   atomic.Int64 // number of acknowledged lock acquisitions
}

const (
	timeoutOfLoad = 40 * time.Second
	writePause    = 2 * time.Millisecond // a client's pause between two writes
)

// newLoad starts clients that know all these servers. Each load has a name of its own.
func newLoad(t *testing.T, name string, n int, addrs []string) *load {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	l := &load{T: t, lockPath: "/lock" + name, stop: stop}
	l.await(func(ctx context.Context) (err error) {
		l.writers, err = clients.Start(ctx, clients.Options{Servers: addrs, Root: "/load" + name, Writers: n, ThinkTime: writePause})
		return err
	})
	l.since = time.Now()
	t.Cleanup(func() { l.stop(); l.locking.Wait(); l.writers.Abandon() })
	for _, w := range l.writers.Writers {
		id := w.RequestLog()[0].Session
		l.locking.Go(func() {
			for servers.Sleep(ctx, 16*writePause) == nil {
				l.lock(ctx, w.Session, id)
			}
		})
	}
	return l
}

// await runs an operation with a timeout, and fails the test on an error.
func (l *load) await(do func(context.Context) error) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), waitTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		l.Fatal(err)
	}
}

// lock acquires the lock if it is free, and checks mutual exclusion.
func (l *load) lock(ctx context.Context, s *client.Session, id wire.SessionID) {
	if _, err := s.Create(ctx, l.lockPath, nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		if errors.Is(err, client.ErrConnectionLost) { // the lost create may have acquired the lock
			l.unlock(ctx, s, id)
		}
		return
	}
	if l.inside.Add(1) != 1 {
		l.Error("the lock has two holders")
	}
	_, _, _ = s.Get(ctx, l.lockPath, false) // a read that only serves as a short delay
	l.inside.Add(-1)
	l.rounds.Add(1)
	l.unlock(ctx, s, id)
}

// unlock gives up the lock if it is this client's.
func (l *load) unlock(ctx context.Context, s *client.Session, id wire.SessionID) {
	for ctx.Err() == nil {
		var stat wire.Stat
		err := s.Sync(ctx, l.lockPath) // a request whose answer was lost may not have reached this server yet
		if err == nil {
			stat, err = s.Exists(ctx, l.lockPath, false)
		}
		if err == nil && stat.EphemeralOwner == id {
			err = s.Delete(ctx, l.lockPath, -1)
		}
		if !errors.Is(err, client.ErrConnectionLost) {
			return
		}
	}
}

// verify stops the load, and checks that every acknowledged write exists.
func (l *load) verify(addr string) {
	l.Helper()
	l.stop()
	l.locking.Wait()
	if err := l.writers.Stop(); err != nil {
		l.Error(err)
	}
	c := dialAny(l.T, []string{addr})
	l.await(func(ctx context.Context) error {
		for _, w := range l.writers.Writers { // other loads may still write to other subtrees
			tree, err := clients.ReadTree(ctx, c, w.Root)
			if err != nil {
				return err
			}
			for _, complaint := range checks.CheckWrites(map[string]clients.RequestLog{w.Root: w.RequestLog()}, tree) {
				l.Error(complaint)
			}
		}
		return nil
	})
	l.Logf("%v, %d times the lock", l.writers, l.rounds.Load())
	if l.writers.AckedWrites() == 0 || l.rounds.Load() == 0 {
		l.Error("the load made no progress")
	}
}

// longestStall returns the longest client stall since the last call.
func (l *load) longestStall() (longest time.Duration) {
	from := l.since
	l.since = time.Now()
	for _, a := range l.writers.RequestLogs() {
		longest = max(longest, a.LongestOutage(from, l.since))
	}
	return longest
}

// awaitProgress waits until each client has one more acknowledged write, and some client has acquired the lock.
func (l *load) awaitProgress() {
	l.Helper()
	rounds := l.rounds.Load()
	l.await(func(ctx context.Context) error { return l.writers.AwaitWritesPerWriter(ctx, 1) })
	wait.Until(l.T, "somebody gets the lock", func() bool { return l.rounds.Load() > rounds })
}
