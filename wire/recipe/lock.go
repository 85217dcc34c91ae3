package recipe

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"troupe/wire"
	"troupe/wire/ctxtime"
)

var (
	// ErrLost is wrapped by the cause of a lock's context if the lock was lost, or may be lost soon.
	ErrLost = errors.New("the lock is lost")
	// ErrUnlocked is the cause of a lock's context after Unlock.
	ErrUnlocked = errors.New("the lock was released")

	errLeaseEnding  = fmt.Errorf("%w: the ensemble has not confirmed the session in time", ErrLost)
	errZnodeDeleted = fmt.Errorf("%w: its znode was deleted", ErrLost)
)

// lease is a period in which a session cannot expire. Its times are those of leaseNow.
type lease struct {
	start          time.Time
	sessionTimeout time.Duration
}

func (l lease) end() time.Time                 { return l.start.Add(l.sessionTimeout) }
func (l lease) stopAt() time.Time              { return l.start.Add(l.sessionTimeout * 3 / 4) }
func (l lease) renewalInterval() time.Duration { return l.sessionTimeout / 10 }

// Lock is a granted lock. Its holder works only while Context is not done, and calls Unlock when it has stopped.
type Lock struct {
	client  *Client
	znode   string
	token   int64
	ctx     context.Context
	cancel  context.CancelCauseFunc
	renewed chan struct{}
	release func() *cleanup // deletes the znode, once

	mu    sync.Mutex
	lease lease
}

// newHeldLock returns the Lock for a znode that has been granted on a connection, and keeps renewing its lease.
func newHeldLock(c *Client, conn *connection, znode string, token int64, granted lease, leave func(context.Context, *connection) error) *Lock {
	l := &Lock{client: c, znode: znode, token: token, lease: granted, renewed: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancelCause(c.lifetime)
	l.release = sync.OnceValue(func() *cleanup { return c.startCleanup(leave) })
	go l.cancelBeforeLeaseEnds()
	conn.session.leases.add(l, conn)
	stopWatchingSession := context.AfterFunc(conn.session.alive, func() {
		l.lose(context.Cause(conn.session.alive))
	})
	go func() {
		l.lose(l.watchZnode())
		stopWatchingSession()
		if errors.Is(context.Cause(l.ctx), ErrLost) {
			// The session may survive. A holder that never calls Unlock must not block the others for longer than a crashed one.
			_ = ctxtime.Sleep(c.lifetime, time.Until(l.Deadline()))
			l.release()
		}
	}()
	return l
}

// cancelBeforeLeaseEnds cancels the context unless the lease is renewed in time. It keeps reading the clock, because a
// timer does not count the time of a suspended machine.
func (l *Lock) cancelBeforeLeaseEnds() {
	for l.ctx.Err() == nil {
		l.mu.Lock()
		remaining := leaseUntil(l.lease.stopAt())
		if remaining <= 0 {
			l.cancel(errLeaseEnding)
		}
		l.mu.Unlock()
		_ = ctxtime.Sleep(l.ctx, max(min(remaining, clockCheckInterval), time.Millisecond))
	}
}

// Context returns a context that is cancelled when the holder must stop. If the ensemble is unreachable, that happens a
// quarter of the session timeout before Deadline. context.Cause gives the reason: ErrLost, ErrUnlocked or ErrClosed.
func (l *Lock) Context() context.Context { return l.ctx }

// Token returns the grant's fencing token, which is greater than that of every contender that arrived earlier. A holder
// may be paused for longer than its lease, and then act before it notices. To be safe from that, send the token with each
// write, and let the storage refuse a token that is lower than the highest one that it has seen.
func (l *Lock) Token() int64 { return l.token }

// Path returns the path of the holder's znode.
func (l *Lock) Path() string { return l.znode }

// SessionTimeout returns the session timeout that the servers have granted, which is the length of the lease.
func (l *Lock) SessionTimeout() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lease.sessionTimeout
}

// Deadline returns the earliest time at which the session can expire, and somebody else can be granted the lock.
// Call it again rather than keep the result: a time.Time does not count the time that the machine is suspended.
func (l *Lock) Deadline() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Add(leaseUntil(l.lease.end()))
}

// Renewed returns a channel that receives a value after Deadline has moved. It serves one receiver, such as a watchdog.
func (l *Lock) Renewed() <-chan struct{} { return l.renewed }

// Unlock cancels Context, and releases the lock. If ctx ends before the servers confirm that, the client keeps trying
// in the background. Unlock may be called again, and after the lock was lost.
func (l *Lock) Unlock(ctx context.Context) error {
	l.cancel(ErrUnlocked)
	return l.release().wait(ctx)
}

// watchZnode returns when the lock has ended, or a server refuses to read its znode.
func (l *Lock) watchZnode() error {
	changes := l.client.events.subscribe(l.znode, 0)
	defer changes.cancel()
	return l.client.retry(l.ctx, func(conn *connection) error {
		for {
			if _, _, err := conn.Get(l.ctx, l.znode, true); err != nil {
				return err
			}
			if _, err := changes.next(l.ctx, conn); err != nil {
				return err
			}
		}
	})
}

// lose ends the lock because its session has ended or a request for its znode has failed, unless it has ended already.
func (l *Lock) lose(failure error) {
	switch {
	case l.client.lifetime.Err() != nil: // which reaches the lock with its own cause
	case errors.Is(failure, wire.NoNode):
		l.cancel(errZnodeDeleted)
	default:
		l.cancel(fmt.Errorf("%w: %w", ErrLost, failure))
	}
}

// extend replaces the lease, unless the lock has ended.
func (l *Lock) extend(next lease) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		return
	}
	l.lease = next
	select {
	case l.renewed <- struct{}{}:
	default:
	}
}
