package recipe

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// renewer extends the leases of all locks that a session holds. A lease belongs to the session, so one write renews them all.
type renewer struct {
	mu    sync.Mutex
	locks []*Lock
	stop  context.CancelFunc // ends the renewals, which run while there are locks
}

// add renews a lock that was granted on a connection, until its context ends.
func (r *renewer) add(l *Lock, grantedOn *connection) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.locks = append(r.locks, l)
	if len(r.locks) == 1 {
		var ctx context.Context
		ctx, r.stop = context.WithCancel(grantedOn.session.alive)
		go r.run(ctx, l.client, grantedOn)
	}
	context.AfterFunc(l.ctx, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.locks = slices.DeleteFunc(r.locks, func(other *Lock) bool { return other == l })
		if len(r.locks) == 0 {
			r.stop()
		}
	})
}

// held returns the locks that have not ended.
func (r *renewer) held() []*Lock {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.locks), func(l *Lock) bool { return l.ctx.Err() != nil })
}

// run renews at intervals, and at once on a new connection. ctx ends before a connection of another session exists.
func (r *renewer) run(ctx context.Context, c *Client, grantedOn *connection) {
	turn := 0
	// The error is that of ctx, whose end the locks notice by themselves.
	_ = c.retry(ctx, func(conn *connection) error {
		due := conn != grantedOn // the grant was the first renewal
		grantedOn = nil
		for ; ; due, turn = true, turn+1 {
			if due {
				if err := r.renew(ctx, conn, turn); err != nil {
					return err
				}
			}
			select {
			case <-time.After(lease{sessionTimeout: conn.SessionTimeout()}.renewalInterval()):
			case <-conn.Done():
				return client.ErrConnectionLost
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	})
}

// holderReplyTimeout is how long a holder waits for a reply. It leaves time to try two more servers before the lease ends.
func holderReplyTimeout(conn *connection) time.Duration { return conn.SessionTimeout() / 8 }

// renew has a quorum check the znode of the lock whose turn it is, and extends all leases. The other znodes are watched, and
// the event of a deletion arrives before this reply. A refusal ends only the lock that was checked.
func (r *renewer) renew(ctx context.Context, conn *connection, turn int) error {
	for locks := r.held(); len(locks) > 0; locks = r.held() {
		checked, sent := locks[turn%len(locks)], leaseNow()
		err := conn.dropIfSlower(holderReplyTimeout(conn), func() error {
			_, err := conn.Multi(ctx, checked.Check())
			return err
		})
		switch {
		case err == nil:
			conn.noteRoundTrip(sent)
			next := lease{start: conn.leaseStart(sent), sessionTimeout: conn.SessionTimeout()}
			for _, l := range locks {
				l.extend(next)
			}
			return nil
		case isTransient(err), ctx.Err() != nil:
			return errors.Join(err, ctx.Err())
		}
		checked.lose(err)
	}
	return nil
}

// Check returns an operation that makes a multi fail with wire.NoNode unless the lock's znode still exists. It fences a write
// to the ensemble itself, even if the holder was paused.
func (l *Lock) Check() *wire.Check { return &wire.Check{Path: l.znode, Version: client.AnyVersion} }
