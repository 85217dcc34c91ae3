package recipe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"sync"

	"troupe/wire"
)

// awaitTurn returns when the contender is far enough ahead in the queue to hold the lock.
func (a *acquisition) awaitTurn(ctx context.Context, conn *connection) error {
	if sequence, _, ok := ParseLockName(a.name); !ok || sequence >= math.MaxInt32 {
		return fmt.Errorf("the sequence numbers of %s have overflowed; delete that znode while nobody holds the lock", a.dir)
	}
	w := queueWatcher{conn: conn, dir: a.dir, changes: a.client.events.subscribe(a.dir, 1), watched: map[string]bool{}}
	defer w.changes.cancel()
	watchQueue := false // an ACL forbids watching a contender
	for {
		children, _, err := conn.Children(ctx, a.dir, watchQueue)
		if err != nil && !errors.Is(err, wire.NoNode) {
			return err
		}
		queue := parseQueue(children)
		position := slices.IndexFunc(queue, func(entry queueEntry) bool { return entry.name == a.name })
		switch {
		case position < 0:
			return errLeftQueue
		case position < countHolders(queue):
			return nil
		case !a.mayWait:
			return ErrLocked
		}
		a.reportWait(position)
		if watchQueue {
			if _, err := w.changes.next(ctx, conn); err != nil {
				return err
			}
			continue
		}
		mutexReleased, err := w.awaitDeparture(ctx, blockersOf(queue, position))
		watchQueue = errors.Is(err, wire.NoAuth)
		if watchQueue {
			continue
		}
		if err != nil || mutexReleased {
			return err
		}
	}
}

// blockersOf returns the fewest contenders directly ahead of a waiter that suffice to keep it waiting: one for a mutex, and
// n for a semaphore with n holders. The waiter's turn cannot come before one of them has left. It thus depends on no
// action of another waiter, which may be dead.
func blockersOf(queue []queueEntry, position int) []queueEntry {
	limit := queue[position].limit
	for first := position - 1; first > 0; first-- {
		limit = min(limit, queue[first].limit)
		if position-first >= limit {
			return queue[first:position]
		}
	}
	return queue[:position]
}

// maxParallelReads is the number of contenders that a waiter reads at a time.
const maxParallelReads = 64

// queueWatcher keeps a waiter's watches on other contenders, for the lifetime of one connection.
type queueWatcher struct {
	conn    *connection
	dir     string
	changes *subscription
	watched map[string]bool // the paths of the blockers whose watch is set, and has not fired
}

// awaitDeparture waits until one of the blockers has left the queue. It reports whether that was the holder of a mutex
// directly ahead of the waiter, which then has nobody ahead of it.
func (w *queueWatcher) awaitDeparture(ctx context.Context, blockers []queueEntry) (mutexReleased bool, err error) {
	paths := make(map[string]bool, len(blockers))
	for _, blocker := range blockers {
		paths[path.Join(w.dir, blocker.name)] = true
	}
	maps.DeleteFunc(w.watched, func(znode string, _ bool) bool { return !paths[znode] })
	behindMutex := len(blockers) == 1 && blockers[0].limit == 1
	held := false
	for {
		unwatched := slices.DeleteFunc(slices.Collect(maps.Keys(paths)), func(znode string) bool { return w.watched[znode] })
		for batch := range slices.Chunk(unwatched, maxParallelReads) {
			states, err := w.watch(ctx, batch)
			if errors.Is(err, wire.NoNode) {
				return behindMutex && held, nil
			}
			if err != nil {
				return false, err
			}
			held = states[0].Held
		}
		fired, err := w.changes.next(ctx, w.conn)
		if err != nil {
			return false, err
		}
		for _, znode := range fired {
			delete(w.watched, znode)
		}
	}
}

// watch reads and watches contenders' znodes, all at once.
func (w *queueWatcher) watch(ctx context.Context, znodes []string) ([]contenderData, error) {
	states, errs := make([]contenderData, len(znodes)), make([]error, len(znodes))
	var reads sync.WaitGroup
	for i, znode := range znodes {
		reads.Go(func() {
			var data []byte
			data, _, errs[i] = w.conn.Get(ctx, znode, true)
			states[i], _ = decodeContender(data)
		})
	}
	reads.Wait()
	for i, znode := range znodes {
		w.watched[znode] = errs[i] == nil
	}
	return states, errors.Join(errs...)
}
