package subtree

import (
	"context"
	"errors"
	"slices"

	"troupe/wire"
)

// maxAtomicBytes limits a plan's one request whatever jute.maxbuffer is. Its reply can be three times as large, and must stay
// below client.DefaultMaxFrame. It is a variable for tests.
var maxAtomicBytes = 16 << 20

// ErrOutcomeUnknown means that the reply to a plan's one request was lost, and the znodes no longer show what it was.
var ErrOutcomeUnknown = errors.New("the connection was lost, and clients have changed the znodes, so it is unknown whether the plan was applied. " +
	"It was applied either completely or not at all: print a new plan to see what differs now")

// IsAtomic reports whether Apply makes all of its writes in one request.
func (p *Plan) IsAtomic() bool {
	switch {
	case p.Empty():
		return true
	case !p.fitsOneRequest:
		return false
	case p.setsACLsInline():
		return true
	case p.writes.count+p.deletions.count == 0:
		return p.finalACLChanges.count == 1
	}
	return p.finalACLChanges.count == 0 && !p.needsStaging
}

// IsBlocked reports whether Apply will write nothing, because of the plan's conflicts.
func (p *Plan) IsBlocked() bool { return p.opts.AllOrNothing && p.Count(Conflict) > 0 }

// setsACLsInline reports whether the plan's one request also has its ACL changes. ZooKeeper has no setACL in a multi.
func (p *Plan) setsACLsInline() bool { return p.fitsOneRequest && p.PreservesVersions }

// requestTables returns the tables of the writes in the plan's one request.
func (p *Plan) requestTables() []*table[planStep, *planStep] {
	return slices.DeleteFunc(p.stepTables(), func(t *table[planStep, *planStep]) bool { return t == &p.finalACLChanges && !p.setsACLsInline() })
}

// planOneRequest sets fitsOneRequest and sendsChecks.
func (p *Plan) planOneRequest(ctx context.Context, limit *requestLimit) (err error) {
	const emptyMultiBytes = wire.RequestHeaderSize + multiHeaderBytes
	most := maxAtomicBytes
	if limit.isPublished {
		most = min(most, limit.accepted)
	}
	p.fitsOneRequest = true // to measure the request as it would be sent
	size := emptyMultiBytes + p.measure(p.requestTables(), most)
	if p.fitsOneRequest = size <= most; p.fitsOneRequest {
		p.fitsOneRequest, err = limit.accepts(ctx, size)
	}
	if err != nil || !p.fitsOneRequest {
		return err
	}
	most = min(most, max(limit.accepted, defaultMaxRequest))
	if size += p.measure([]*table[planStep, *planStep]{&p.checks}, most); size <= most {
		p.sendsChecks, err = limit.accepts(ctx, size)
	}
	return err
}

// multiHeaderBytes precede each operation of a multi, and end it.
const multiHeaderBytes = 9

// measure returns the bytes that steps add to a multi. It stops counting above a limit.
func (p *Plan) measure(tables []*table[planStep, *planStep], limit int) (size int) {
	// The server replaces the scheme auth by the client's identities. ZooKeeper cannot read a transaction from its log that
	// has thus outgrown jute.maxbuffer by much.
	const expandedAuthBytes = 128
	a := &applier{Plan: p, operator: wire.ID{Scheme: "ip", ID: "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"}} // the longest
	var e wire.Encoder
	for _, steps := range tables {
		for s := range steps.all {
			ops, _, _ := a.multi([]*planStep{s})
			for _, op := range ops {
				e.Reset()
				e.EncodeRequest(op)
				size += multiHeaderBytes + e.Len() + len(p.conn.opts.Chroot)
			}
			if !p.conn.serverIsTroupe && (s.staged() || slices.ContainsFunc(s.ACL, func(a wire.ACL) bool { return a.ID.Scheme == "auth" })) {
				size += expandedAuthBytes
			}
			if size > limit {
				return size
			}
		}
	}
	return size
}

// writeAtOnce sends the plan's one request.
func (a *applier) writeAtOnce(ctx context.Context) error {
	var steps []*planStep
	if a.sendsChecks {
		steps = slices.Collect(a.checks.all)
	}
	for _, t := range a.requestTables() {
		steps = slices.AppendSeq(steps, t.all)
	}
	if a.spool.err != nil {
		return a.spool.err
	}
	a.stopsAtConflict = a.opts.AllOrNothing
	defer func() { a.stopsAtConflict = false }()
	if a.stopsAtConflict && !a.setsACLsInline() { // find the conflicts of the later requests before anything is written
		for acls := range batches(a.finalACLChanges.all) {
			if _, err := a.recheck(ctx, acls, nil, false); err != nil {
				return err
			}
		}
	}
	return a.commit(ctx, steps)
}
