package scenario

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/report"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	lockPath    = "/lock"
	lockTimeout = 20 * time.Second
)

// runLocks measures how long a lock takes to go from one client to the next. It uses ZooKeeper's recipe: each
// client creates a sequential ephemeral and watches the one before its own.
func runLocks(ctx context.Context, w *RunEnv) (results []Result, err error) {
	all, err := loadgen.OpenAll(w.LockContenders, w.Addrs, func(_ int, addrs []string) (c *contender, err error) {
		c = &contender{watchFired: make(chan struct{}, 1)}
		c.Conn, err = client.Dial(ctx, client.Options{Servers: addrs[:1], OnEvent: c.event})
		return c, err
	})
	defer func() { err = errors.Join(err, loadgen.CloseAll(ctx, all)) }()
	if err != nil {
		return nil, err
	}
	if _, err := all[0].Create(ctx, lockPath, nil, wire.OpenACL, wire.ModePersistent); err != nil {
		return nil, err
	}
	var l lock
	shift := loadgen.StartWorkers(ctx, len(all), func(ctx context.Context, i int) error { return all[i].acquireAndRelease(ctx, &l) })
	handed, during := l.count(shift, w.Duration)
	if err := shift.Stop(); err != nil {
		return nil, err
	}
	if handed == 0 {
		return nil, fmt.Errorf("no client got the lock within %v", during)
	}
	return []Result{{fmt.Sprintf("%d contenders: from hand to hand", w.LockContenders), "ms", report.Millis(during) / float64(handed)}}, nil
}

// lock counts the clients that hold the lock now, and how often it was taken.
type lock struct{ holders, handed atomic.Int64 }

// count warms up for a quarter of the given time, and then counts lock acquisitions. If there are none, as on a stalled
// machine, it keeps counting for up to lockTimeout.
func (l *lock) count(ctx context.Context, long time.Duration) (handed int64, during time.Duration) {
	if servers.Sleep(ctx, long/4) != nil {
		return 0, 0
	}
	before := l.handed.Load()
	for handed == 0 && during < lockTimeout && servers.Sleep(ctx, long) == nil {
		handed, during = l.handed.Load()-before, during+long
	}
	return handed, during
}

// contender is a client that takes the lock again and again.
type contender struct {
	*client.Conn
	watchFired chan struct{} // receives a value when a watch fires
}

func (c *contender) event(wire.WatchEvent) {
	select {
	case c.watchFired <- struct{}{}:
	default:
	}
}

// acquireAndRelease acquires the lock once and releases it.
func (c *contender) acquireAndRelease(ctx context.Context, l *lock) error {
	own, err := c.Create(ctx, lockPath+"/n-", nil, wire.OpenACL, wire.ModeEphemeralSequential)
	if err != nil {
		return err
	}
	if err := c.awaitLock(ctx, path.Base(own)); err != nil {
		return err
	}
	if n := l.holders.Add(1); n > 1 {
		return fmt.Errorf("%d sessions hold the lock at once", n)
	}
	l.handed.Add(1)
	l.holders.Add(-1)
	return c.Delete(ctx, own, client.AnyVersion)
}

// awaitLock waits until the client holds the lock, that is, until its znode has the lowest sequence number.
func (c *contender) awaitLock(ctx context.Context, own string) error {
	for {
		names, _, err := c.Children(ctx, lockPath, false)
		if err != nil {
			return err
		}
		slices.Sort(names)
		place := slices.Index(names, own)
		switch place {
		case 0:
			return nil
		case -1:
			return fmt.Errorf("%s is gone while its session lives", own)
		}
		_, _, err = c.Get(ctx, lockPath+"/"+names[place-1], true)
		if errors.Is(err, wire.NoNode) {
			continue
		}
		if err != nil {
			return err
		}
		select {
		case <-c.watchFired:
		case <-c.Done():
			return c.Err()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
