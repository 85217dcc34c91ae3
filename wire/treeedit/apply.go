package treeedit

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// maxPasses limits how often a deletion with the scope Everything walks a subtree that keeps growing.
const maxPasses = 10

// Apply makes the planned changes, and updates the totals. It changes children before their parents, also for an ACL: what is
// left after a stop is then still reachable from the root, even if the new ACL locks its author out.
func (p *Plan) Apply(ctx context.Context) error {
	err := p.applyOnce(ctx)
	if err == nil && p.hasGrown && !p.deletes() && p.edit.Scope != Surveyed {
		return ErrChanged
	}
	for pass := 1; err == nil && p.hasGrown && p.edit.Scope == Everything && pass < maxPasses; pass++ {
		if err = p.surveyAgain(ctx); err == nil {
			err = p.applyOnce(ctx)
		}
	}
	return err
}

// surveyAgain plans what a pass has left, and carries the totals of the earlier passes over.
func (p *Plan) surveyAgain(ctx context.Context) error {
	edit := p.edit
	edit.OnProgress = func(Totals) error { return p.edit.OnProgress(p.Totals) }
	next, err := edit.Survey(ctx, p.conn)
	isRootGone := errors.Is(err, wire.NoNode) || err == nil && next.RootStat.Czxid != p.RootStat.Czxid
	switch {
	case isRootGone: // a new root of the same name is another subtree
		next = &Plan{Totals: Totals{Kept: map[Reason]int{}}}
		p.Totals.Vanished = p.Totals.Found - p.Totals.Changed
	case err != nil:
		return err
	}
	next.Totals.Changed = p.Totals.Changed
	next.Totals.Vanished = p.Totals.Vanished
	next.Totals.Ephemeral += p.Totals.Ephemeral
	next.Totals.Found += p.Totals.Changed + p.Totals.Vanished
	p.Totals = next.Totals
	p.pending = next.pending
	p.hasGrown = false
	p.wasDenied = false
	return nil
}

func (p *Plan) applyOnce(ctx context.Context) error {
	batches, change := slices.Collect(slices.Chunk(reversed(p.pending), batchSize)), p.changeEach
	if p.deletes() {
		batches = splitBatches(reversed(p.pending), BatchLimits{Deletes: batchSize, Bytes: p.edit.MaxBatchBytes}, p.deletionBytes)
		change = p.deleteBatch
	}
	for _, batch := range batches {
		if err := p.edit.OnProgress(p.Totals); err != nil {
			return err
		}
		if err := change(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// checksStat reports whether a znode's change is sent in one multi with a check of its Stat. Its version alone would not do:
// a lock that was released and taken again has version 0 both times.
func (p *Plan) checksStat(z *znode) bool {
	return p.edit.Scope == Unchanged && p.edit.CanCheckStat && z.readable
}

// requests returns the operations that change a znode. The server must carry them out atomically.
func (p *Plan) requests(z *znode) []wire.Request {
	version, aversion, mzxid := int32(client.AnyVersion), int32(client.AnyVersion), z.mzxid
	if p.edit.Scope == Unchanged {
		version, aversion = z.version, z.aversion
	}
	var change wire.Request = &wire.Delete{Path: z.path, Version: version}
	if !p.deletes() {
		change = &wire.SetACL{Path: z.path, ACL: p.edit.ACL, Version: aversion, InMulti: p.checksStat(z)}
		mzxid = AnyZxid
	}
	if !p.checksStat(z) {
		return []wire.Request{change}
	}
	return []wire.Request{CheckUnchanged(z.path, z.czxid, mzxid, z.aversion), change}
}

// AnyZxid matches every zxid in CheckUnchanged.
const AnyZxid = ^wire.Zxid(0)

// CheckUnchanged returns an operation that fails its multi with BadVersion if a znode was replaced, or its data or ACL were set.
func CheckUnchanged(path string, czxid, mzxid wire.Zxid, aversion int32) wire.Request {
	return &wire.CheckStat{Path: path, Version: -1, Stat: wire.Stat{Czxid: czxid, Mzxid: mzxid, Aversion: aversion,
		Pzxid: AnyZxid, Ctime: -1, Mtime: -1, Version: -1, Cversion: -1, EphemeralOwner: -1, DataLength: -1, NumChildren: -1}}
}

// IsCheckUnchanged reports whether an operation is a result of CheckUnchanged for a path.
func IsCheckUnchanged(op wire.Request, path string) bool {
	check, is := op.(*wire.CheckStat)
	return is && *check == *CheckUnchanged(path, check.Stat.Czxid, check.Stat.Mzxid, check.Stat.Aversion).(*wire.CheckStat)
}

func (p *Plan) deletionBytes(z *znode) int {
	if p.checksStat(z) {
		return 2*deleteBytes(z.path) + wire.StatSize
	}
	return deleteBytes(z.path)
}

// deleteBatch deletes znodes with one multi or, if one of them fails that, one by one.
func (p *Plan) deleteBatch(ctx context.Context, batch []*znode) (err error) {
	var ops []wire.Request
	for _, z := range batch {
		ops = append(ops, p.requests(z)...)
	}
	_, outcome := p.conn.Multi(ctx, ops...)
	if p.isConflict(outcome) {
		return ErrChanged
	}
	if _, refused := errors.AsType[wire.ErrorCode](outcome); refused {
		return p.changeEach(ctx, batch)
	}
	for _, z := range batch {
		err = p.record(z.path, outcome)
	}
	return err
}

// changeEach sends a request for each znode, and records each outcome.
func (p *Plan) changeEach(ctx context.Context, znodes []*znode) error {
	batch := make([]*treewalk.Entry[*znode], len(znodes))
	for i, z := range znodes {
		batch[i] = &treewalk.Entry[*znode]{Path: z.path, Value: z}
	}
	var failure error
	defer context.AfterFunc(ctx, p.conn.Abandon)() // fails the outstanding requests, which then count as unknown
	err := treewalk.Pipeline(context.WithoutCancel(ctx), p.conn, batch,
		func(e *treewalk.Entry[*znode]) []wire.Request {
			ops := p.requests(e.Value)
			if len(ops) > 1 {
				return []wire.Request{&wire.Multi{Ops: ops}}
			}
			return ops
		},
		func(e *treewalk.Entry[*znode], reply client.Reply) {
			stat, outcome := outcomeOf(reply)
			if stat != nil && countCreated(*stat) != e.Value.childrenCreated {
				p.hasGrown = true
			}
			failure = cmp.Or(failure, p.record(e.Path, outcome))
		})
	return cmp.Or(failure, err, context.Cause(ctx))
}

// outcomeOf returns the Stat after a new ACL, or a request's error. A multi has them in the results of its operations.
func outcomeOf(reply client.Reply) (*wire.Stat, error) {
	body, err := reply.Body()
	if multi, is := body.(*wire.MultiReply); is && err == nil {
		for _, result := range multi.Results {
			if result.Err != wire.OK {
				return nil, result.Err
			}
			body = result.Body
		}
	}
	if changed, is := body.(*wire.StatReply); is && err == nil {
		return &changed.Stat, nil
	}
	return nil, err
}

// isConflict reports whether an outcome shows a write by somebody else, which ends an edit with the scope Unchanged.
func (p *Plan) isConflict(outcome error) bool {
	hasNewChild := errors.Is(outcome, wire.NotEmpty) && !p.wasDenied // otherwise the child may be the one that was denied
	return p.edit.Scope == Unchanged && (hasNewChild || errors.Is(outcome, wire.BadVersion))
}

// record counts the outcome of one znode's change. It returns the error if that concerns more than this znode.
func (p *Plan) record(path string, outcome error) (err error) {
	switch {
	case outcome == nil:
		p.Totals.Changed++
	case p.isConflict(outcome):
		return ErrChanged
	case errors.Is(outcome, wire.NoNode):
		p.Totals.Vanished++
	case errors.Is(outcome, wire.NoAuth):
		p.wasDenied = true
		p.keep(path, Denied)
	case errors.Is(outcome, wire.NotEmpty):
		p.hasGrown = true
		p.keep(path, NotEmpty)
	case client.OutcomeUnknown(outcome):
		p.Totals.Unknown++
		err = outcome
	default:
		return outcome // the znode is unchanged, so it is still pending
	}
	p.Totals.Pending--
	return err
}
