package livetree

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// These limit the multiRead of a cut.
const (
	maxCutOps          = 16_000
	maxCutRequestBytes = 512 << 10 // half of the default jute.maxbuffer
	maxCutDataBytes    = 32 << 20  // half of client.DefaultMaxFrame
	maxAuditOps        = 1000
)

// errMissedChange reports a change for which no event came.
var errMissedChange = errors.New("a znode has changed without an event")

// cut is a multiRead: first the data of hot znodes, then the children of audited ones.
type cut struct {
	hot, audited []string
	results      []wire.Result
	changed      pathSet // the znodes whose events came before the reply
}

// readAtCut brings the cache to the state at a new cut, except for the znodes that it returns, which have changed again since.
func (f *Follower) readAtCut(ctx context.Context, conn *client.Conn, hot pathSet) (overtaken []string, err error) {
	c, err := f.makeCut(ctx, conn, hot)
	if err != nil {
		return nil, err
	}
	if err := f.audit(c); err != nil {
		return nil, err
	}
	for i, path := range c.hot {
		var r reading
		switch result := c.results[i]; result.Err {
		case wire.MarshallingError: // the reply is full
			continue
		case wire.OK:
			r.record(result.Body, nil)
		default:
			r.err = result.Err
		}
		if err := f.store(path, r); err != nil {
			return nil, err
		}
		delete(c.changed, path)
	}
	for paths := range slices.Chunk(slices.Sorted(maps.Keys(c.changed)), readBatch) {
		batch := make([]*treewalk.Entry[reading], len(paths))
		for i, path := range paths {
			batch[i] = &treewalk.Entry[reading]{Path: path}
		}
		if err := f.read(ctx, conn, batch, func(path string) wire.Request { return &wire.Exists{Path: path} }); err != nil {
			return nil, err
		}
		for _, path := range paths {
			if f.events.has(path) {
				overtaken = append(overtaken, path)
			}
		}
	}
	return overtaken, nil
}

// makeCut sends the multiRead of a cut. It learns the servers' limits, multiRead.maxOps and jute.maxbuffer, from their refusals.
func (f *Follower) makeCut(ctx context.Context, conn *client.Conn, hot pathSet) (*cut, error) {
	for {
		c, ops := f.planCut(hot)
		err := f.send(ctx, conn, c, ops)
		switch {
		case err == nil:
			f.lostCuts = 0
			return c, nil
		case errors.Is(err, wire.BadArguments) && len(ops) > 0:
			f.maxCutOps = len(ops) / 2
			continue
		case errors.Is(err, client.ErrConnectionLost):
			f.lostCuts++
			if f.lostCuts > 2 {
				f.maxCutOps = max(len(ops)/2, 1)
			}
		}
		return nil, fmt.Errorf("read %s: %w", f.root, err)
	}
}

func (f *Follower) planCut(hot pathSet) (c *cut, ops []wire.Request) {
	c = new(cut)
	requestBytes, dataBytes := 0, 0
	fits := func(path string) bool {
		requestBytes += len(path) + opBytes/3
		return len(ops) < f.maxCutOps && requestBytes <= maxCutRequestBytes
	}
	for path := range hot {
		dataBytes += len(f.znodes[path].data)
		if !fits(path) || dataBytes > maxCutDataBytes {
			break
		}
		c.hot = append(c.hot, path)
		ops = append(ops, &wire.GetData{Path: path})
	}
	if len(f.unaudited) == 0 || len(f.znodes) <= min(maxAuditOps, f.maxCutOps) {
		f.unaudited = slices.AppendSeq([]string{}, maps.Keys(f.znodes))
	}
	if len(f.znodes) == 0 { // the root may come into being unreadable
		f.unaudited = []string{f.root}
	}
	for len(f.unaudited) > 0 && len(c.audited) < maxAuditOps && fits(f.unaudited[0]) {
		c.audited = append(c.audited, f.unaudited[0])
		ops = append(ops, &wire.GetChildren{Path: f.unaudited[0]})
		f.unaudited = f.unaudited[1:]
	}
	return c, ops
}

// send fills in the results of a cut. It takes the events in the reply's callback, before the connection delivers a later one.
func (f *Follower) send(ctx context.Context, conn *client.Conn, c *cut, ops []wire.Request) error {
	replies := make(chan client.Reply, 1)
	err := conn.Go(&wire.MultiRead{Ops: ops}, func(reply client.Reply) {
		if reply.Err() == nil {
			c.changed = f.events.take()
		}
		replies <- reply.Keep()
	})
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case reply := <-replies:
		body, err := reply.Body()
		if err != nil {
			return err
		}
		multi, ok := body.(*wire.MultiReply)
		if !ok || len(multi.Results) != len(ops) {
			return fmt.Errorf("%w: the reply to a multiRead lacks results", client.ErrProtocol)
		}
		c.results = multi.Results
		return nil
	}
}

// audit fails unless events explain each difference between the cache and the listings of a cut.
func (f *Follower) audit(c *cut) error {
	isExpected := func(path string, exists bool) bool {
		_, isCached := f.znodes[path]
		return isCached == exists || c.changed[path] || f.isSkipped(path)
	}
	for i, path := range c.audited {
		result := c.results[len(c.hot)+i]
		switch result.Err {
		case wire.MarshallingError: // the reply is full
		case wire.OK, wire.NoNode:
			if !isExpected(path, result.Err == wire.OK) {
				return errMissedChange
			}
		default:
			return f.refusal(path, result.Err)
		}
		listing, ok := result.Body.(*wire.NamesReply)
		if ok && slices.ContainsFunc(listing.Names, func(name string) bool { return !isExpected(childPath(path, name), true) }) {
			return errMissedChange
		}
	}
	return nil
}

// checkParents fails if an event has come for a znode, but none for its parent, which is unreadable.
func (f *Follower) checkParents() error {
	for _, c := range f.changes {
		_, exists := f.znodes[c.path]
		if _, hasParent := f.znodes[path.Dir(c.path)]; exists && !hasParent && c.path != f.root {
			return errMissedChange
		}
	}
	return nil
}
