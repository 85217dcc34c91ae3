package recipe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"time"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/ctxtime"
)

// znodeState is a znode's value, with what tells it from a later state that has the same value.
type znodeState struct {
	Value
	// origin is the zxid that has created the znode or, if it is missing, that has last changed its parent's children. It
	// is noOrigin if the parent does not tell.
	origin wire.Zxid
}

const noOrigin = ^wire.Zxid(0)

func readLatest(ctx context.Context, conn *connection, znode string) (znodeState, error) {
	if err := conn.Sync(ctx, znode); err != nil {
		return znodeState{}, err
	}
	data, stat, err := conn.Get(ctx, znode, false)
	if errors.Is(err, wire.NoNode) {
		return znodeState{origin: noOrigin}, nil
	}
	return znodeState{Value{Exists: err == nil, Data: data, Version: stat.Version}, stat.Czxid}, err
}

// conditionalWrite is the state of one call that reads a znode, and changes it on the condition that nobody else has.
type conditionalWrite struct {
	client *Client
	znode  string
	checks []*wire.Check
	decide func(current Value) (wanted Value, err error)

	// expectsMissing saves the read before the next attempt, which takes the znode for missing.
	expectsMissing bool

	unanswered *sentWrite // nil unless a write may have been applied
	losses     lossCounter
	conflicts  int
}

var (
	// errConflict reports that another client has changed the znode since the read.
	errConflict = errors.New("the znode has changed")
	// errReadAgain asks for another attempt, although no other client is in the way.
	errReadAgain = errors.New("the znode has to be read again")
)

func (w *conditionalWrite) run(ctx context.Context) (result Value, err error) {
	if err := checkPath(w.znode); err != nil {
		return Value{}, err
	}
	var refusal error // is kept from retry, because it is the caller's, and may look transient
	err = w.client.retry(ctx, func(conn *connection) (err error) {
		for {
			began := time.Now()
			result, refusal, err = w.attempt(ctx, conn)
			switch {
			case errors.Is(err, errConflict):
				w.conflicts++
				if ctxtime.Sleep(ctx, rand.N(backoffWindow(w.conflicts, time.Since(began)))) != nil {
					return context.Cause(ctx)
				}
			case !errors.Is(err, errReadAgain):
				return err
			}
		}
	})
	switch {
	case err == nil && refusal == nil:
		return result, nil
	case w.unanswered != nil:
		return Value{}, errors.Join(w.unanswered.unknownOutcome(w.znode, errors.Join(err, refusal)), ctx.Err())
	case refusal != nil:
		return Value{}, refusal
	}
	return Value{}, err
}

// backoffWindow returns the longest pause after a conflict. Of the writers whose attempts overlap, only one succeeds. So they
// spread out until each has about one attempt's time to itself, whatever their number and the distance to the servers.
func backoffWindow(conflicts int, attempt time.Duration) time.Duration {
	const minAttempt, maxWindow, maxDoublings = time.Millisecond, 2 * time.Second, 16
	return min(max(attempt, minAttempt)<<min(conflicts, maxDoublings), max(maxWindow, 2*attempt))
}

func (w *conditionalWrite) attempt(ctx context.Context, conn *connection) (result Value, refusal, err error) {
	if w.expectsMissing {
		w.expectsMissing = false
		return w.attemptWithoutRead(ctx, conn)
	}
	current, err := w.read(ctx, conn)
	if err != nil {
		return Value{}, nil, err
	}
	switch sent := w.unanswered; {
	case sent == nil:
	case sent.session != conn.session:
		if !sent.isSuperseded(current) {
			return Value{}, errSessionChanged, nil
		}
	case sent.wasNotApplied(current):
		w.unanswered = nil
	}
	return w.change(ctx, conn, current)
}

// attemptWithoutRead leaves every failure to an ordinary attempt. For example, a znode that exists is reported as such even if
// the client may not create it.
func (w *conditionalWrite) attemptWithoutRead(ctx context.Context, conn *connection) (result Value, refusal, err error) {
	result, refusal, err = w.change(ctx, conn, znodeState{})
	if refusal != nil || err != nil {
		return Value{}, nil, errReadAgain
	}
	return result, nil, nil
}

// change writes what the caller makes of the znode's state.
func (w *conditionalWrite) change(ctx context.Context, conn *connection, current znodeState) (result Value, refusal, err error) {
	wanted, refusal := w.decide(Value{Exists: current.Exists, Data: bytes.Clone(current.Data), Version: current.Version})
	switch {
	case refusal != nil:
		return Value{}, refusal, nil
	case len(wanted.Data) > maxValueBytes:
		return Value{}, fmt.Errorf("the data of %s have %d bytes; want at most %d", w.znode, len(wanted.Data), maxValueBytes), nil
	case wanted.Exists == current.Exists && bytes.Equal(wanted.Data, current.Data):
		if w.unanswered == nil && len(w.checks) > 0 {
			_, err = conn.Multi(ctx, w.withChecks()...)
		}
		return current.Value, nil, err
	case w.unanswered != nil:
		return Value{}, errZnodeChanged, nil
	}
	result, err = w.send(ctx, conn, current, wanted)
	return result, nil, err
}

// maxValueBytes keeps a write below the servers' default limit, at which they close the connection.
const maxValueBytes = 1<<20 - 8<<10

// read reads the znode. If it is missing after a lost create, the parent's pzxid shows whether it has existed meanwhile.
func (w *conditionalWrite) read(ctx context.Context, conn *connection) (znodeState, error) {
	state, err := readLatest(ctx, conn, w.znode)
	if err != nil || state.Exists || w.unanswered == nil {
		return state, err
	}
	parent, err := conn.Exists(ctx, path.Dir(w.znode), false)
	if err == nil {
		state.origin = parent.Pzxid
	} else if errors.Is(err, wire.NoNode) || errors.Is(err, wire.NoAuth) {
		err = nil
	}
	return state, err
}

func (w *conditionalWrite) withChecks(writes ...wire.Request) (ops []wire.Request) {
	for _, check := range w.checks {
		ops = append(ops, check)
	}
	return append(ops, writes...)
}

func (w *conditionalWrite) send(ctx context.Context, conn *connection, base znodeState, wanted Value) (Value, error) {
	var results []wire.Result
	isSent := false
	var seen wire.Zxid
	submit := func(request wire.Request) error {
		return w.losses.send(w.znode, wanted.Data, func() (err error) {
			isSent = true
			seen = conn.LastZxid()
			results, err = conn.Multi(ctx, w.withChecks(request)...)
			return err
		})
	}
	var err error
	switch {
	case !wanted.Exists:
		err = submit(&wire.Delete{Path: w.znode, Version: base.Version})
	case base.Exists:
		wanted.Version = base.Version + 1
		err = submit(&wire.SetData{Path: w.znode, Data: wanted.Data, Version: base.Version})
	default:
		err = w.client.createBelow(ctx, conn, path.Dir(w.znode), client.Inheritance{}, func(acl []wire.ACL) error {
			return submit(&wire.Create{Path: w.znode, Data: wanted.Data, ACL: acl})
		})
	}
	if !isSent {
		return Value{}, w.createParentsAfter(ctx, conn, err)
	}
	if err == nil {
		return wanted, nil
	}
	if len(results) == 0 {
		isRefusal := errors.As(err, new(wire.ErrorCode)) && !isTransient(err) || errors.Is(err, client.ErrNotSent)
		if !isRefusal {
			w.unanswered = &sentWrite{base: base, wanted: wanted, session: conn.session, seen: seen}
		}
		return Value{}, err
	}
	switch code := results[len(results)-1].Err; {
	case code == wire.NoNode && !base.Exists:
		return Value{}, w.createParentsAfter(ctx, conn, code)
	case code == wire.NoNode, code == wire.NodeExists, code == wire.BadVersion:
		return Value{}, errConflict
	}
	return Value{}, fmt.Errorf("%s: %w", w.znode, err)
}

// createParentsAfter creates the znode's parents if that is what a failure asks for.
func (w *conditionalWrite) createParentsAfter(ctx context.Context, conn *connection, failure error) error {
	if !errors.Is(failure, wire.NoNode) {
		return failure
	}
	if err := w.client.createParents(ctx, conn, w.znode, wire.ModePersistent); err != nil {
		return err
	}
	return errReadAgain
}
