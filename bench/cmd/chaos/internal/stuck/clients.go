package stuck

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/servers"
	"troupe/bench/tests/library"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	// stuckRoot has the znodes of the oracle's clients.
	stuckRoot = "/chaos-stuck"

	// clientStartTimeout is added to the time that the servers get: on an overloaded machine, a JVM needs over a minute.
	clientStartTimeout = 4 * time.Minute

	quietWriteInterval = 3 * time.Second
	// A busy ensemble gets so much data that a follower uses up its window of unsynced writes.
	busyWriteInterval = 25 * time.Millisecond
	busyWriteBytes    = 8 << 10
)

// probeWriter writes through one server, and through no other.
type probeWriter struct {
	addr string
	conn *client.Conn
}

// write sets stuckRoot. Like an application, it waits for the reply for as long as its connection lasts.
func (w *probeWriter) write(ctx context.Context, data []byte) (err error) {
	if w.conn == nil {
		if w.conn, err = operator.DialAs(ctx, chaos.Superuser, w.addr); err != nil {
			return err
		}
	}
	_, err = w.conn.Set(ctx, stuckRoot, data, client.AnyVersion)
	if err != nil {
		w.conn.Abandon()
		w.conn = nil
	}
	return err
}

func (w *probeWriter) close(ctx context.Context) {
	if w.conn != nil {
		operator.CloseSession(ctx, w.conn)
	}
}

// writeAsNewClient opens a session on the victim, and writes once.
func (s *step) writeAsNewClient(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.writeTimeout())
	defer cancel()
	w := &probeWriter{addr: s.Addr(s.victim)}
	defer w.close(ctx)
	return w.write(ctx, nil)
}

// startClients connects a writer to each server, and a lock holder of each library to the victim.
func (s *step) startClients() error {
	if err := s.installLocks(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(s.Context(), s.options.RecoveryTimeout+clientStartTimeout)
	defer cancel()
	if err := chaos.RetryUntil(ctx, func() error { return s.resetZnodes(ctx) }); err != nil {
		return err
	}
	for _, kind := range s.options.lockKinds {
		if err := s.startLock(ctx, kind); err != nil {
			return err
		}
	}
	return s.startWriters()
}

func (s *step) startWriters() error {
	ctx, cancel := context.WithTimeout(s.Context(), s.options.RecoveryTimeout)
	defer cancel()
	for v := range s.Servers {
		w := &probeWriter{addr: s.Addr(v)}
		s.writers = append(s.writers, w)
		if err := chaos.RetryUntil(ctx, func() error { return w.write(ctx, nil) }); err != nil {
			return err
		}
	}
	return nil
}

// startLock starts a library's holder and waiter. On an overloaded machine, the holder's session may expire while its
// process is still starting. They then start again, on another znode.
func (s *step) startLock(ctx context.Context, kind library.Kind) error {
	o := s.libraries
	o.Servers = slices.Delete(slices.Clone(o.Servers), s.victim, s.victim+1)
	for attempt := 1; ; attempt++ {
		znode := fmt.Sprint(stuckRoot, "/", kind, attempt)
		lock, err := library.StartLock(kind, o, znode, s.libraries.Servers[s.victim], s.options.SessionTimeout)
		if err != nil {
			return err
		}
		var state library.LockState
		var failure error
		late := chaos.RetryUntil(ctx, func() error {
			if state, failure = lock.State(); failure == nil && !state.Waiting && !state.Granted {
				return fmt.Errorf("the %s client does not get its lock", kind)
			}
			return nil
		})
		if late == nil && failure == nil && !state.Granted {
			s.locks = append(s.locks, lock)
			return nil
		}
		const maxAttempts = 3
		if err := errors.Join(late, lock.Kill()); err != nil {
			return err
		}
		if attempt == maxAttempts {
			return errors.Join(fmt.Errorf("the %s client cannot keep its lock in a healthy ensemble", kind), failure)
		}
	}
}

// installLocks prepares the lock holders of the libraries that this machine has, once in a run.
func (s *step) installLocks() error {
	setup := s.options
	s.libraries.Dir = filepath.Join(s.options.Dir, "locks")
	if setup.lockKinds != nil {
		return nil
	}
	setup.lockKinds = []library.Kind{}
	for _, kind := range library.LockKinds {
		if missing := library.CheckInstalled(kind); missing != nil {
			s.options.LeftOut.Add(fmt.Sprintf("the %s lock holder", kind), missing)
			continue
		}
		if err := library.Install(kind, s.libraries.Dir); err != nil {
			return err
		}
		setup.lockKinds = append(setup.lockKinds, kind)
	}
	return nil
}

// resetZnodes replaces what the clients of the previous stuck fault have left.
func (s *step) resetZnodes(ctx context.Context) error {
	conn, err := operator.DialAs(ctx, chaos.Superuser, s.Addrs(0)...)
	if err != nil {
		return err
	}
	defer operator.CloseSession(ctx, conn)
	if err := operator.DeleteSubtree(ctx, conn, stuckRoot); err != nil {
		return err
	}
	_, err = conn.Create(ctx, stuckRoot, nil, wire.OpenACL, wire.ModePersistent)
	return err
}

func (s *step) stopClients() (err error) {
	for _, lock := range s.locks {
		err = errors.Join(err, lock.Kill())
	}
	for _, w := range s.writers {
		w.close(s.Context())
	}
	s.writers = nil
	return err
}

// keepWriting writes through all healthy servers, at least once, and until a condition holds. It reports whether no write
// has had to wait for longer than Settings.MaxPause.
func (s *step) keepWriting(isDone func() bool) bool {
	interval := quietWriteInterval
	var data []byte
	if s.outcome.Busy {
		interval = busyWriteInterval
		data = operator.RandomBytes(s.Rand(), busyWriteBytes)
	}
	for {
		if servers.Sleep(s.Context(), interval) != nil {
			return false
		}
		if err := s.writeThroughHealthyServers(data); err != nil || isDone() {
			s.record(checkMajority, err)
			return err == nil
		}
	}
}

func (s *step) writeThroughHealthyServers(data []byte) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(s.Context(), s.options.MaxPause)
	defer cancel()
	errs := make([]error, len(s.Servers))
	var writing sync.WaitGroup
	for _, v := range s.healthy() {
		writing.Go(func() {
			if err := chaos.RetryUntil(ctx, func() error { return s.writers[v].write(ctx, data) }); err != nil {
				errs[v] = fmt.Errorf("server.%d is healthy, but has taken no write for %v (%w)", v+1, s.options.MaxPause, err)
			}
		})
	}
	writing.Wait()
	s.outcome.LongestPause = max(s.outcome.LongestPause, time.Since(began))
	// A leader may stay as long as it feeds a quorum. A follower that it does not feed is then behind a slow link itself.
	slowsAllLearners := s.outcome.BitsPerSecond > 0 && s.outcome.Role == roleLeader
	if slowsAllLearners && slices.ContainsFunc(s.healthy(), func(v int) bool { return errs[v] == nil }) {
		return nil
	}
	return errors.Join(errs...)
}
