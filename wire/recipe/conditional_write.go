package recipe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"

	"troupe/wire"
	"troupe/wire/client"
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

	unanswered *sentWrite // nil unless a write may have been applied
}

type sentWrite struct {
	base   znodeState
	wanted Value
}

// errConflict reports that the znode or its parent has changed since the read.
var errConflict = errors.New("the znode has changed")

func (c *Client) write(ctx context.Context, znode string, checks []*wire.Check, decide func(Value) (Value, error)) (result Value, err error) {
	if err := checkPath(znode); err != nil {
		return Value{}, err
	}
	w := &conditionalWrite{client: c, znode: znode, checks: checks, decide: decide}
	var refusal error // is kept from retry, because it is the caller's, and may look transient
	err = c.retry(ctx, func(conn *connection) (err error) {
		for err = errConflict; errors.Is(err, errConflict); {
			result, refusal, err = w.attempt(ctx, conn)
		}
		return err
	})
	switch {
	case err == nil && refusal == nil:
		return result, nil
	case w.unanswered != nil: // %v, because the cause must not pass for proof that nothing was written
		return Value{}, errors.Join(fmt.Errorf("%s: %w: %v", znode, ErrOutcomeUnknown, errors.Join(err, refusal)), ctx.Err())
	case refusal != nil:
		return Value{}, refusal
	}
	return Value{}, err
}

func (w *conditionalWrite) attempt(ctx context.Context, conn *connection) (result Value, refusal, err error) {
	current, err := w.read(ctx, conn)
	if err != nil {
		return Value{}, nil, err
	}
	if w.unanswered != nil && w.unanswered.wasNotApplied(current) {
		w.unanswered = nil
	}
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
		return Value{}, errors.New("its reply was lost, and the znode has changed"), nil
	}
	result, err = w.send(ctx, conn, current, wanted)
	return result, nil, err
}

// maxValueBytes keeps a write below the servers' default limit, at which they close the connection, so that it would be sent
// again without end.
const maxValueBytes = 1<<20 - 8<<10

// read reads the znode. If it is missing, the parent's pzxid shows whether it has existed between two reads.
func (w *conditionalWrite) read(ctx context.Context, conn *connection) (znodeState, error) {
	state, err := readLatest(ctx, conn, w.znode)
	if err != nil || state.Exists {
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

// wasNotApplied reports whether a later state proves that. The write cannot be applied after the read either: the read
// follows it on its connection, or follows a sync on the session's next connection.
func (s *sentWrite) wasNotApplied(now znodeState) bool {
	switch {
	case now.origin != s.base.origin, now.origin == noOrigin, now.Exists != s.base.Exists:
		return false
	case !s.wanted.Exists: // the same znode is still there
		return true
	}
	anotherHasWon := now.Version == s.base.Version+1 && !bytes.Equal(now.Data, s.wanted.Data)
	return now.Version == s.base.Version || anotherHasWon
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
	submit := func(request wire.Request) (err error) {
		isSent = true
		results, err = conn.Multi(ctx, w.withChecks(request)...)
		return err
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
			w.unanswered = &sentWrite{base, wanted}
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
	return errConflict
}
