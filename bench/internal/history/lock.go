package history

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// Locks and elections use ZooKeeper's recipe: each session creates a sequential ephemeral in a queue. The one with the
// lowest number holds the lock, and each other session watches the one before its own. The znode that a lock guards
// is written only by a multi that also checks that the writer's ephemeral exists. The ephemeral's czxid is the fencing
// token.

const (
	lockRoot         = Root + "/lock"
	electionRoot     = Root + "/election"
	guardName        = "/guarded"
	queueName        = "/queue"
	maxGuardedWrites = 8               // maximum writes of the guarded znode by one holder
	rereadInterval   = 3 * time.Second // a waiting session rereads the lock queue after this time, even without a watch event
)

func lockPaths() (paths []string) {
	for _, dir := range []string{lockRoot, electionRoot} {
		paths = append(paths, dir, dir+guardName, dir+queueName)
	}
	return paths
}

// lock acquires the lock and holds it for a while. It usually releases the lock by deleting its ephemeral znode, and
// sometimes by closing the session.
func (w *worker) lock(ctx context.Context) error {
	mine, err := w.holdLock(ctx, lockRoot)
	if err != nil || w.rnd.IntN(5) == 0 {
		return cmp.Or(err, errClose)
	}
	if err := w.session.Delete(ctx, mine, client.AnyVersion); err != nil {
		return errClose // the lock's ephemeral znode may still exist, so close the session to release it
	}
	return nil
}

// runForLeader takes part in a leader election among the sessions: it waits until it wins, acts as leader for a while, and
// ends its session.
func (w *worker) runForLeader(ctx context.Context) error {
	if _, err := w.holdLock(ctx, electionRoot); err != nil {
		return err
	}
	if w.rnd.IntN(3) == 0 {
		return errClose
	}
	return errDrop
}

// holdLock waits until the session holds the lock, and writes the guarded znode several times. It returns the path of the
// session's ephemeral.
func (w *worker) holdLock(ctx context.Context, dir string) (string, error) {
	mine, stat, err := w.session.Create2(ctx, dir+queueName+"/n-", nil, wire.OpenACL, wire.ModeEphemeralSequential)
	if err != nil {
		if client.OutcomeUnknown(err) {
			return "", errClose // closing the session removes the ephemeral, if it was created
		}
		return "", err
	}
	for first := false; !first; {
		first, err = w.awaitTurn(ctx, dir+queueName, mine)
		if err != nil {
			return "", err
		}
	}
	w.recordEvent(Op{Kind: LockAcquired, Path: dir, Result: mine, Czxid: stat.Czxid})
	for range 1 + w.rnd.IntN(maxGuardedWrites) {
		o, err := w.call(ctx, Op{Kind: LockGuardedWrite, Path: dir, Result: mine, Value: mine, Czxid: stat.Czxid})
		if o.Outcome == Refused || endsSession(err) || ctx.Err() != nil {
			return "", cmp.Or(err, errClose) // the session has lost the lock
		}
		if w.rnd.IntN(10*maxGuardedWrites) == 0 {
			w.changeServer(ctx)
		}
	}
	return mine, nil
}

// awaitTurn reports whether the session holds the lock. If it does not, awaitTurn first waits for the queue to change.
func (w *worker) awaitTurn(ctx context.Context, dir, mine string) (bool, error) {
	select {
	case <-w.fired: // discard an event of an earlier watch
	default:
	}
	names, _, err := w.session.Children(ctx, dir, false)
	if err == nil {
		slices.Sort(names)
		at := slices.Index(names, strings.TrimPrefix(mine, dir+"/"))
		if at < 0 {
			return false, errClose // the ephemeral is gone, so the session has expired
		}
		if at == 0 {
			return true, nil
		}
		if _, err = w.session.Exists(ctx, dir+"/"+names[at-1], true); err == nil {
			select {
			case <-w.fired:
			case <-time.After(rereadInterval):
			case <-ctx.Done():
			}
		}
	}
	if endsSession(err) || ctx.Err() != nil {
		return false, cmp.Or(err, ctx.Err())
	}
	return false, nil // the caller rereads the lock queue, even after an error
}

// guardedWriteRequest returns a write of the znode that the lock protects. The write fails if the session's ephemeral is gone.
func (o *Op) guardedWriteRequest() wire.Request {
	return &wire.Multi{Ops: []wire.Request{
		&wire.Check{Path: o.Result, Version: 0},
		&wire.SetData{Path: o.Path + guardName, Data: []byte(o.Value), Version: client.AnyVersion}}}
}
