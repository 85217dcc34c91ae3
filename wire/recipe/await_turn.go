package recipe

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"sync"

	"troupe/wire"
)

// awaitTurn returns when the contender is far enough ahead in the queue to hold the lock, with those that may be ahead of it.
func (a *acquisition) awaitTurn(ctx context.Context, conn *connection) (queueView, error) {
	if sequence, _, ok := ParseLockName(a.name); !ok || sequence >= math.MaxInt32 {
		return queueView{}, fmt.Errorf("the sequence numbers of %s have overflowed; delete that znode while nobody holds the lock", a.dir)
	}
	// A subscription to all children would wake each of a client's waiters at every handover.
	w := queueWatcher{conn: conn, dir: a.dir, changes: a.client.events.newSubscription(0), watched: map[string]bool{}}
	defer w.changes.cancel()
	watchQueue := false // an ACL forbids watching a contender
	for {
		view, position, err := a.listQueue(ctx, conn, watchQueue)
		switch {
		case err != nil || len(view.blockers()) == 0:
			return view, err
		case !a.mayWait:
			return view, ErrLocked
		}
		a.reportWait(position)
		if watchQueue {
			if _, err := w.changes.next(ctx, conn); err != nil {
				return view, err
			}
			continue
		}
		err = w.awaitBlockers(ctx, &view)
		switch {
		case errors.Is(err, wire.NoAuth):
			watchQueue = true
			w.changes.add(a.dir)
		case !errors.Is(err, errViewOutdated):
			return view, err
		}
	}
}

// listQueue also returns the number of contenders ahead.
func (a *acquisition) listQueue(ctx context.Context, conn *connection, watch bool) (view queueView, position int, err error) {
	children, _, err := conn.Children(ctx, a.dir, watch)
	if err != nil && !errors.Is(err, wire.NoNode) {
		return view, 0, err
	}
	queue := parseQueue(children)
	position = slices.IndexFunc(queue, func(entry queueEntry) bool { return entry.name == a.name })
	if position < 0 {
		return view, 0, errLeftQueue
	}
	return newQueueView(queue, position), position, nil
}

// errViewOutdated reports that listing the queue is cheaper than reading its contenders one by one.
var errViewOutdated = errors.New("the queue has to be listed again")

// maxParallelReads is the number of contenders that a waiter reads at a time.
const maxParallelReads = 64

// queueWatcher keeps a waiter's watches on other contenders, for the lifetime of one connection.
type queueWatcher struct {
	conn    *connection
	dir     string
	changes *subscription
	watched map[string]bool // by name, the blockers that have been read; false once the watch has fired
}

// awaitBlockers keeps a view current until it has no blockers.
func (w *queueWatcher) awaitBlockers(ctx context.Context, view *queueView) error {
	for {
		blockers := view.blockers()
		switch {
		case len(blockers) == 0:
			return nil
		case slices.ContainsFunc(blockers, queueEntry.isGap):
			return errViewOutdated
		}
		count := len(blockers)
		unwatched := slices.DeleteFunc(blockers, func(blocker queueEntry) bool { return w.watched[blocker.name] })
		if len(unwatched) == 0 {
			if err := w.awaitEvent(ctx); err != nil {
				return err
			}
			continue
		}
		missed, err := w.read(ctx, unwatched[:min(len(unwatched), maxParallelReads)], view)
		if err != nil {
			return err
		}
		if missed && len(view.ahead) >= 2*count { // many of the others have probably left too
			return errViewOutdated
		}
	}
}

func (w *queueWatcher) awaitEvent(ctx context.Context) error {
	fired, err := w.changes.next(ctx, w.conn)
	for _, znode := range fired {
		if name := path.Base(znode); w.watched[name] {
			w.watched[name] = false
		}
	}
	return err
}

// read reads and watches contenders, all at once, and updates the view. It reports whether one had left before its first read.
func (w *queueWatcher) read(ctx context.Context, contenders []queueEntry, view *queueView) (missed bool, err error) {
	data, errs := make([][]byte, len(contenders)), make([]error, len(contenders))
	var reads sync.WaitGroup
	for i, contender := range contenders {
		znode := path.Join(w.dir, contender.name)
		w.changes.add(znode)
		reads.Go(func() { data[i], _, errs[i] = w.conn.Get(ctx, znode, true) })
	}
	reads.Wait()
	for i, contender := range contenders {
		switch err := errs[i]; {
		case errors.Is(err, wire.NoNode):
			_, wasRead := w.watched[contender.name]
			missed = missed || !wasRead
			delete(w.watched, contender.name)
			w.changes.remove(path.Join(w.dir, contender.name))
			view.remove(contender)
		case err != nil:
			return false, err
		default:
			w.watched[contender.name] = true
			state, _ := decodeContender(data[i])
			view.learn(contender, state)
		}
	}
	return missed, nil
}
