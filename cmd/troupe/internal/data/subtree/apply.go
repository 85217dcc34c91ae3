package subtree

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"troupe/wire"
)

// These limits keep each multi request small, so that it delays other clients' writes by only about a millisecond.
const (
	maxBatchBytes = 64 << 10
	maxBatchSteps = readBatch
)

// Result counts the writes that Apply has made, even if it then failed.
type Result struct {
	Created     int `json:"created"`
	Overwritten int `json:"overwritten"`
	Deleted     int `json:"deleted"`
	// IsRefused means that the plan was refused as a whole, so that nothing was written.
	IsRefused bool `json:"refused"`
	// Conflicts are the paths that were skipped because a client has changed them, or deleted their parent, since
	// planning.
	Conflicts []string `json:"conflicts"`
}

type applier struct {
	*Plan
	operator         wire.ID
	result           Result
	hasWritten       bool
	marks            changeMarks
	stopsAtConflict  bool            // the request that is being sent is the whole plan, and Options.AllOrNothing is set
	deletedParents   map[string]bool // paths below which nothing can be created, because a client has deleted them
	conflicts        map[string]bool
	withTemporaryACL table[planStep, *planStep] // znodes created with a temporary ACL that lets the operator create their children
}

// Apply carries out the plan, once. It continues after a lost connection, and stops at any other error. For conflicts, see
// Options.AllOrNothing.
func (p *Plan) Apply(ctx context.Context) (Result, error) {
	if p.IsBlocked() {
		return Result{IsRefused: true}, nil
	}
	if onWrite := p.conn.opts.OnWrite; onWrite != nil && !p.Empty() {
		onWrite()
	}
	a := &applier{Plan: p, deletedParents: make(map[string]bool), conflicts: make(map[string]bool), withTemporaryACL: table[planStep, *planStep]{spool: p.spool}}
	err := a.run(ctx)
	a.endChange(ctx)
	a.result.Conflicts = slices.SortedFunc(maps.Keys(a.conflicts), ComparePaths)
	return a.result, err
}

func (a *applier) run(ctx context.Context) (err error) {
	if a.needsStaging {
		a.operator, err = a.conn.ownACLID(ctx)
		if err != nil {
			return err
		}
	}
	defer a.opts.Progress.Stop()
	if a.fitsOneRequest {
		err = a.writeAtOnce(ctx)
	} else if err = a.write(ctx, "Writing", &a.writes); err == nil { // first, so that clients never lack both an old znode and its successor
		err = a.write(ctx, "Deleting", &a.deletions)
	}
	if err != nil || a.result.IsRefused {
		return err
	}
	acls, err := a.aclSteps(ctx)
	if err != nil {
		return err
	}
	return a.write(ctx, "Setting ACLs", acls)
}

// aclSteps returns the ACL changes. Those of znodes that this run has written get their conditions from a new reading,
// provided that it shows what the run has written.
func (a *applier) aclSteps(ctx context.Context) (*table[planStep, *planStep], error) {
	acls, written := &table[planStep, *planStep]{spool: a.spool}, &a.withTemporaryACL
	for s := range a.finalACLChanges.all {
		switch {
		case a.setsACLsInline():
		case !s.followsSetData:
			acls.add(s)
		case !a.conflicts[s.Path]:
			written.add(s)
		}
	}
	for steps := range batches(written.all) {
		states, err := a.readStates(ctx, steps)
		if err != nil {
			return nil, err
		}
		for i, s := range steps {
			live := &states[i]
			untouched := isStaging(live.acl, s.ACL)
			if s.kind == setACL {
				untouched = live.stat.Czxid == s.plannedStat.Czxid && live.stat.Aversion == s.plannedStat.Aversion && live.hasWantedData
			}
			if untouched {
				s.plannedStat = live.stat
				acls.add(s)
			} else if s.kind == setACL || !sameACL(live.acl, s.ACL) {
				a.conflicts[s.Path] = true
			}
		}
	}
	return acls, nil
}

// readStates reads the znodes of steps. It compares their data instead of keeping them, because a request can have many steps.
func (a *applier) readStates(ctx context.Context, steps []*planStep) (all []state, err error) {
	for steps := range slices.Chunk(steps, readBatch) {
		paths := make([]string, len(steps))
		for i, s := range steps {
			paths[i] = s.Path
		}
		states, err := a.conn.readZnodes(ctx, paths)
		if err != nil {
			return nil, err
		}
		for i, live := range states {
			all = append(all, state{code: live.code, acl: slices.Clone(live.acl), stat: live.stat, hasWantedData: steps[i].hasData(live.data)})
		}
	}
	return all, nil
}

func (a *applier) write(ctx context.Context, stage string, steps *table[planStep, *planStep]) error {
	a.opts.Progress.Start(stage, int64(steps.count), "znodes")
	for batch := range a.multis(steps) {
		if err := a.commit(ctx, batch); err != nil {
			return err
		}
		a.opts.Progress.Add(len(batch))
	}
	return a.spool.err
}

// multis groups steps into the batches that are sent as one request.
func (a *applier) multis(steps *table[planStep, *planStep]) iter.Seq[[]*planStep] {
	return func(yield func([]*planStep) bool) {
		var window []*planStep
		read := 0
		for more := range batches(steps.all) {
			for _, s := range more {
				s.oversized = a.isOversized(s)
			}
			window, read = append(window, more...), read+len(more)
			for len(window) > 0 {
				n := a.batchLength(window)
				if n == len(window) && read < steps.count { // the next step may belong to this batch
					break
				}
				if !yield(window[:n:n]) {
					return
				}
				window = window[n:]
			}
		}
	}
}

// batchLength returns how many of the next steps go into one multi.
func (a *applier) batchLength(steps []*planStep) int {
	if steps[0].writesACL() && !a.PreservesVersions {
		return 1 // ZooKeeper has no setACL in a multi
	}
	n, size, limit := 1, steps[0].size(), maxBatchBytes
	if a.maxRequest > 0 {
		limit = min(limit, a.maxRequest/2) // a step's size is only an estimate
	}
	for n < len(steps) && n < maxBatchSteps && !steps[0].oversized && !steps[n].oversized && size+steps[n].size() <= limit {
		n, size = n+1, size+steps[n].size()
	}
	// The server deletes an empty container znode whose sequence counter is above 0, so a container must be created in
	// the same multi as its first child.
	splitsContainer := func(n int) bool {
		return n < len(steps) && steps[n-1].Kind == wire.Container && steps[n-1].Path == parentOf(steps[n].Path)
	}
	for n > 1 && splitsContainer(n) {
		n--
	}
	for splitsContainer(n) {
		n++
	}
	return n
}

// commit sends a batch until each of its steps is done or in conflict.
func (a *applier) commit(ctx context.Context, batch []*planStep) (err error) {
	replyLost := false // a multi whose reply was lost may have been committed
	if !a.PreservesVersions && slices.ContainsFunc(batch, func(s *planStep) bool { return s.kind != createNode }) {
		batch, err = a.recheck(ctx, batch, nil, false)
		if err != nil { // this server cannot check for conflicts inside the multi, so read the znodes first
			return err
		}
	}
	for attempts := 0; ; {
		batch = a.withoutOrphans(batch)
		switch isStopped := a.stopsAtConflict && len(a.conflicts) > 0; {
		case isStopped && replyLost:
			return ErrOutcomeUnknown
		case isStopped:
			a.result.IsRefused = true
			return nil
		case !slices.ContainsFunc(batch, func(s *planStep) bool { return s.kind != checkUnchanged }):
			return nil
		}
		if a.opts.Action != 0 && !a.hasWritten {
			_, _ = a.conn.conn.Do(ctx, a.opts.Action.Declare(a.root)) // every server answers NoNode, and send notices a lost connection
		}
		failed, err := a.send(ctx, batch)
		switch {
		case err == nil:
			a.hasWritten = true
			for _, s := range batch {
				a.done(s)
			}
			return nil
		case needsResend(err):
			attempts++
			if attempts == maxAttempts {
				return fmt.Errorf("cannot write %s: %w; check whether the znode exceeds the server's jute.maxbuffer", QuotePath(batch[0].Path), err)
			}
			if err := a.conn.reconnect(ctx); err != nil {
				return fmt.Errorf("the connection was lost, and reconnecting to the server failed: %w", err)
			}
			failed, replyLost = nil, true
		case failed != nil && errors.Is(err, wire.NoAuth) && a.wasChanged(ctx, failed):
		case failed == nil || !isConflict(err):
			_, isAnswered := errors.AsType[wire.ErrorCode](err)
			a.result.IsRefused = isAnswered && a.fitsOneRequest && !a.hasWritten && !replyLost
			return explainBatchError(err, failed, batch)
		case failed.kind == createNode && !errors.Is(err, wire.NodeExists):
			a.deletedParents[parentOf(failed.Path)] = true
		}
		batch, err = a.recheck(ctx, batch, failed, replyLost)
		if err != nil {
			return err
		}
	}
}

// wasChanged reports whether a client has changed the existing znode of a step since planning. A new ACL makes the step
// fail with NoAuth before its condition is checked.
func (a *applier) wasChanged(ctx context.Context, s *planStep) bool {
	if s.kind == createNode || s.oversized {
		return false
	}
	states, err := a.readStates(ctx, []*planStep{s})
	return err == nil && s.isOutdated(&states[0]) // after an error, the caller reports that of the step
}

func isConflict(err error) bool {
	code, _ := errors.AsType[wire.ErrorCode](err)
	return slices.Contains([]wire.ErrorCode{wire.NodeExists, wire.NoNode, wire.BadVersion, wire.NoChildrenForEphemerals, wire.NotEmpty}, code)
}

// explainBatchError adds the path and the usual remedy to the error of a batch.
func explainBatchError(err error, failed *planStep, batch []*planStep) error {
	if failed == nil {
		failed = batch[0]
	}
	return fmt.Errorf("write %s: %w", QuotePath(failed.Path), withHint(err, failed))
}

func withHint(err error, failed *planStep) error {
	hint := ""
	switch {
	case errors.Is(err, wire.NoAuth) && failed.oversized:
		hint = "; data of this size need the WRITE permission on the znode: authenticate with --auth as the super user, and add --overwrite"
	case errors.Is(err, wire.NoAuth):
		hint = "; authenticate with --auth as a user who may write there, for example the super user"
	case errors.Is(err, wire.InvalidACL):
		hint = "; check the ACL's ids, and that its scheme is enabled on the server"
	case errors.Is(err, wire.Unimplemented) && failed.Kind == wire.TTL:
		hint = "; TTL znodes need extendedTypesEnabled=true on the servers"
	case errors.Is(err, wire.SystemError):
		hint = "; the ensemble's memory may be full"
	}
	return fmt.Errorf("%w%s", err, hint)
}

// multi returns the operations of a batch, the step of each, and the writes that have to follow.
func (a *applier) multi(batch []*planStep) (ops []wire.Request, of []*planStep, after map[*planStep]*wire.SetData) {
	after = make(map[*planStep]*wire.SetData)
	for _, s := range batch {
		own, data := a.requests(s)
		for _, op := range own {
			ops, of = append(ops, op), append(of, s)
		}
		if data != nil {
			after[s] = data
		}
	}
	for _, s := range batch {
		if s.staged() && a.setsACLsInline() {
			ops, of = append(ops, &wire.SetACL{Path: s.Path, ACL: s.ACL, Version: -1, InMulti: true}), append(of, s)
		}
	}
	return ops, of, after
}

// send sends a batch as one request, and then any data that are too large for a multi. If the server's reply identifies
// the step that it has refused, send returns that step.
func (a *applier) send(ctx context.Context, batch []*planStep) (failed *planStep, err error) {
	if err := a.beginChange(ctx, batch[0].Path); err != nil {
		return nil, err
	}
	ops, of, after := a.multi(batch)
	switch {
	case len(ops) == 0:
	case ops[0].Op() == wire.OpSetACL:
		_, err := a.conn.conn.Do(ctx, ops[0])
		return batch[0], err
	default:
		results, err := a.conn.conn.Multi(ctx, ops...)
		for i, r := range results[:min(len(results), len(of))] {
			if r.Err != wire.OK && r.Err != wire.RuntimeInconsistency {
				return of[i], r.Err
			}
		}
		if err != nil {
			return nil, err
		}
	}
	for s, data := range after {
		_, err := a.conn.conn.Do(ctx, data)
		if isConflict(err) { // the multi is committed, so the batch must not be sent again
			a.conflicts[s.Path] = true
		} else if err != nil {
			return s, err
		}
	}
	return nil, nil
}

// recheck reads the znodes of a batch again, and returns the steps that still have to be sent. The step that has failed
// is never among them: it counts as done or as a conflict.
func (a *applier) recheck(ctx context.Context, batch []*planStep, failed *planStep, replyLost bool) (rest []*planStep, err error) {
	states, err := a.readStates(ctx, batch)
	if err != nil {
		return nil, err
	}
	// A multi is atomic. If one of its steps shows, a client has reverted those that do not, and they must not be repeated.
	committed := false
	for i, s := range batch {
		committed = committed || s.looksApplied(&states[i])
	}
	committed = committed && replyLost
	for i, s := range batch {
		reverted := committed && s.kind != raiseSequence
		switch live := &states[i]; {
		case replyLost && s.looksApplied(live):
			a.done(s)
		case committed && s.kind == checkUnchanged:
		case s != failed && !s.isOutdated(live) && !reverted:
			rest = append(rest, s)
		default:
			if !a.isHarmless(s, live) {
				a.conflicts[s.Path] = true
			} else if s.kind == createNode && isStaging(live.acl, s.ACL) {
				a.withTemporaryACL.add(&planStep{Node: s.Node, kind: finishACL})
			}
			if live.code == wire.NoNode {
				a.deletedParents[s.Path] = true
			} else if s.kind == createNode && s.children > 0 && s.NextSequence > 0 && a.PreservesVersions {
				// Somebody else has created the parent. New sequential children must not collide with the restored ones.
				rest = append(rest, &planStep{Node: s.Node, kind: raiseSequence, children: s.children})
			}
		}
	}
	return rest, nil
}

// isHarmless reports whether the write of a client, which has invalidated a step, leaves the znode as good as the step would.
func (a *applier) isHarmless(s *planStep, live *state) bool {
	switch {
	case a.stopsAtConflict && a.opts.Prune: // the client may be another deployment, whose other znodes this plan does not know
		return false
	case s.kind == deleteNode:
		return live.code == wire.NoNode
	case s.kind == createNode && a.opts.KeepExisting && live.code != wire.NoNode:
		return s.children == 0 || !s.inheritsACL || sameACL(live.acl, s.ACL) // the children's ACLs were planned with this one
	}
	return s.createdAlready(live)
}

// withoutOrphans drops the creates whose parent a client has deleted since the plan was made.
func (a *applier) withoutOrphans(batch []*planStep) (rest []*planStep) {
	for _, s := range batch {
		if s.kind == createNode && a.deletedParents[parentOf(s.Path)] {
			a.deletedParents[s.Path], a.conflicts[s.Path] = true, true
		} else {
			rest = append(rest, s)
		}
	}
	return rest
}

func (a *applier) done(s *planStep) {
	switch s.kind {
	case createNode:
		a.result.Created++
		if s.staged() && !a.setsACLsInline() {
			a.withTemporaryACL.add(&planStep{Node: s.Node, kind: finishACL})
		}
	case deleteNode:
		a.result.Deleted++
	case setData, setACL:
		if !s.followsSetData {
			a.result.Overwritten++
		}
	}
}
