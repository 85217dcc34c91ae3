package recipe

import (
	"context"
	"errors"
	"iter"

	"troupe/wire"
)

// Lead campaigns in the election at a path, and calls lead whenever this process is elected. The label is what
// WatchLeader reports to others, such as this process's address. An election is a lock, so lead gets a fencing token,
// and a context that is cancelled before another candidate can be elected, or when ctx ends.
//
// If the leadership was lost, Lead campaigns again once lead has returned. Otherwise it resigns, and returns lead's error.
func (c *Client) Lead(ctx context.Context, electionPath, label string, lead func(ctx context.Context, token int64) error) error {
	for {
		lock, err := c.Lock(ctx, electionPath, WithLabel(label))
		if err != nil {
			return err
		}
		if lost, err := leadWith(ctx, lock, lead); !lost {
			return err
		}
	}
}

type leaderKey struct{}

// LeaderLock returns the lock behind a context that Lead has passed, and nil for any other context. Its Path is the leader's
// znode, and its Check fences the leader's writes.
func LeaderLock(ctx context.Context) *Lock {
	lock, _ := ctx.Value(leaderKey{}).(*Lock)
	return lock
}

// leadWith calls lead under a lock, releases the lock, and reports whether it had been lost.
func leadWith(ctx context.Context, lock *Lock, lead func(context.Context, int64) error) (lost bool, err error) {
	tenure, cancel := context.WithCancelCause(context.WithValue(ctx, leaderKey{}, lock))
	defer cancel(nil)
	defer context.AfterFunc(lock.ctx, func() { cancel(context.Cause(lock.ctx)) })()
	defer func() {
		lock.cancel(ErrUnlocked)
		lock.release().waitBriefly()
	}()
	err = lead(tenure, lock.Token())
	return errors.Is(context.Cause(lock.ctx), ErrLost), err
}

// WatchLeader yields the leader of an election, or the holder of a mutex, at once and after each change. It yields nil
// while there is none. See WatchValue for how the sequence ends.
func (c *Client) WatchLeader(ctx context.Context, electionPath string) iter.Seq2[*Contender, error] {
	same := func(a, b *Contender) bool { return a == b || a != nil && b != nil && a.Path == b.Path }
	return watch(ctx, c, electionPath, 1, same, func(conn *connection, _ []string) (*Contender, error) {
		for {
			// Only the leader's znode is watched, or each candidate that comes or goes would make every watcher list the queue.
			children, _, err := conn.Children(ctx, electionPath, false)
			queue := parseQueue(children)
			if len(queue) == 0 {
				children, err = watchChildren(ctx, conn, electionPath)
				queue = parseQueue(children)
			}
			if err != nil && !errors.Is(err, wire.NoNode) {
				return nil, err
			}
			if len(queue) == 0 {
				return nil, nil
			}
			first, err := describeQueue(ctx, conn, electionPath, queue[:1], true)
			if err != nil {
				return nil, err
			}
			if len(first) > 0 {
				first[0].Holding = true // the grant is not watched, and may be recorded a moment later
				return &first[0], nil
			}
		}
	})
}

// watchChildren lists and watches a znode's children. If it fails with NoNode, it has set a watch for the znode's creation.
func watchChildren(ctx context.Context, conn *connection, znode string) ([]string, error) {
	for {
		children, _, err := conn.Children(ctx, znode, true)
		if !errors.Is(err, wire.NoNode) {
			return children, err
		}
		if _, err := conn.Exists(ctx, znode, true); err != nil {
			return nil, err
		}
	}
}
