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

// Apply makes the planned changes, and updates the totals. It changes children before their parents, also for an ACL: what is
// left after a stop is then still reachable from the root, even if the new ACL locks its author out.
func (p *Plan) Apply(ctx context.Context) error {
	if p.deletes() {
		return p.deleteAll(ctx)
	}
	setACL := func(path string) wire.Request {
		return &wire.SetACL{Path: path, ACL: p.edit.ACL, Version: client.AnyVersion}
	}
	for batch := range slices.Chunk(reversed(p.pending), batchSize) {
		if err := p.edit.OnProgress(p.Totals); err != nil {
			return err
		}
		if err := p.changeEach(ctx, batch, setACL); err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) deleteAll(ctx context.Context) error {
	if err := p.edit.OnProgress(p.Totals); err != nil {
		return err
	}
	limits := BatchLimits{Deletes: batchSize, Bytes: p.edit.MaxBatchBytes}
	return DeleteAll(ctx, p.conn.API, p.pending, limits, func(batch []string, outcome error) (err error) {
		if _, refused := errors.AsType[wire.ErrorCode](outcome); refused {
			err = p.changeEach(ctx, batch, deleteRequest) // one znode has failed the whole multi
		} else {
			for _, path := range batch {
				err = p.record(path, outcome)
			}
		}
		if err != nil || p.Totals.Pending == 0 {
			return err
		}
		return p.edit.OnProgress(p.Totals)
	})
}

// changeEach sends a request for each znode, and records each outcome.
func (p *Plan) changeEach(ctx context.Context, paths []string, request func(path string) wire.Request) error {
	batch := make([]*treewalk.Entry[struct{}], len(paths))
	for i, path := range paths {
		batch[i] = &treewalk.Entry[struct{}]{Path: path}
	}
	var failure error
	err := treewalk.Pipeline(ctx, p.conn, batch,
		func(e *treewalk.Entry[struct{}]) []wire.Request { return []wire.Request{request(e.Path)} },
		func(e *treewalk.Entry[struct{}], reply client.Reply) {
			failure = cmp.Or(failure, p.record(e.Path, reply.Err()))
		})
	return cmp.Or(failure, err)
}

// record counts the outcome of one znode's change. It returns the error if that concerns more than this znode.
func (p *Plan) record(path string, outcome error) (err error) {
	switch {
	case outcome == nil:
		p.Totals.Changed++
	case errors.Is(outcome, wire.NoNode):
		p.Totals.Vanished++
	case errors.Is(outcome, wire.NoAuth):
		p.keep(path, Denied)
	case errors.Is(outcome, wire.NotEmpty):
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
