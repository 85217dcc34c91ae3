package recipe

import (
	"context"
	"errors"
	"iter"
	"maps"
	"math"
	"slices"
	"sync"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// Change is the new state of a znode in a watched tree.
type Change struct {
	Path string
	Value
}

// WatchChanges yields the znodes of a subtree at once, and from then on those that were created, changed or deleted, sorted by
// path. A znode whose ACL forbids reading it counts as missing. The cost of a change does not depend on the size of the
// tree. See WatchValue for how the sequence ends.
//
// It needs a recursive watch, which Apache ZooKeeper has since 3.6. Before 3.9, an ordinary watch on the same path cancels
// a recursive one, so a Client's recursive watches share a second session.
func (c *Client) WatchChanges(ctx context.Context, root string) iter.Seq2[[]Change, error] {
	return func(yield func([]Change, error) bool) {
		watcher := c.recursive.join(c, root)
		defer c.recursive.leave(root)
		known := map[string]znodeState{}
		unchanged := func(_, changes []Change) bool { return len(changes) == 0 }
		watch(ctx, watcher, root, math.MaxInt, unchanged, func(conn *connection, changed []string) (changes []Change, err error) {
			current, err := readChanged(ctx, conn, root, changed)
			if err != nil {
				return nil, err
			}
			if changed == nil {
				changed = slices.AppendSeq(slices.Collect(maps.Keys(known)), maps.Keys(current))
				slices.Sort(changed)
			}
			for _, znode := range changed {
				before, now := known[znode], current[znode]
				if before.Exists == now.Exists && before.origin == now.origin && before.Version == now.Version {
					continue
				}
				changes = append(changes, Change{znode, now.Value})
				now.Data = nil // the caller keeps what it needs
				if known[znode] = now; !now.Exists {
					delete(known, znode)
				}
			}
			return changes, nil
		})(yield)
	}
}

// readChanged returns those of the changed znodes that exist. If changed is nil, it watches and reads the whole subtree.
func readChanged(ctx context.Context, conn *connection, root string, changed []string) (map[string]znodeState, error) {
	current := map[string]znodeState{}
	var failure error
	note := func(e *treewalk.Entry[struct{}], reply client.Reply) {
		body, err := reply.Body()
		switch body := body.(type) {
		case *wire.DataReply:
			current[e.Path] = znodeState{Value{Exists: true, Data: slices.Clone(body.Data), Version: body.Stat.Version}, body.Stat.Czxid}
		case *wire.NamesReply:
			for _, name := range body.Names {
				e.AddChild(name)
			}
		}
		isLeftOut := errors.Is(err, wire.NoNode) || errors.Is(err, wire.NoAuth) && e.Path != root
		if failure == nil && !isLeftOut {
			failure = err
		}
	}
	read := func(batch []*treewalk.Entry[struct{}]) error {
		// The replies come soon, and cancelling the wait would close the connection, which other watches share.
		err := treewalk.Pipeline(context.WithoutCancel(ctx), conn.Conn, batch, func(e *treewalk.Entry[struct{}]) []wire.Request {
			if changed != nil {
				return []wire.Request{&wire.GetData{Path: e.Path}}
			}
			return []wire.Request{&wire.GetData{Path: e.Path}, &wire.GetChildren{Path: e.Path}}
		}, note)
		return errors.Join(err, failure, context.Cause(ctx))
	}
	const batchSize = 500
	if changed == nil {
		if err := conn.AddWatch(ctx, root, wire.WatchPersistentRecursive); err != nil {
			return nil, err
		}
		return current, treewalk.Walk(&treewalk.Entry[struct{}]{Path: root}, batchSize, read, func(*treewalk.Entry[struct{}]) error { return nil })
	}
	for paths := range slices.Chunk(changed, batchSize) {
		batch := make([]*treewalk.Entry[struct{}], len(paths))
		for i, znode := range paths {
			batch[i] = &treewalk.Entry[struct{}]{Path: znode}
		}
		if err := read(batch); err != nil {
			return nil, err
		}
	}
	return current, nil
}

// recursiveWatches is the second session of a Client. It is open while a tree is watched.
type recursiveWatches struct {
	mu       sync.Mutex
	client   *Client
	watchers map[string]int // by root
}

func (r *recursiveWatches) join(owner *Client, root string) *Client {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.client == nil {
		r.client, r.watchers = &Client{options: owner.options, onRetry: func(error) {}}, map[string]int{}
		r.client.start(owner.lifetime)
	}
	r.watchers[root]++
	return r.client
}

func (r *recursiveWatches) leave(root string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watchers[root]--; r.watchers[root] > 0 {
		return
	}
	delete(r.watchers, root)
	last := r.client
	if len(r.watchers) > 0 {
		last.mu.Lock()
		defer last.mu.Unlock()
		if conn := last.current; conn != nil {
			// If this fails, the connection has ended, and the watch with it.
			_ = conn.Go(&wire.Watches{Kind: wire.OpRemoveWatches, Path: root, Type: wire.WatcherAny}, func(client.Reply) {})
		}
		return
	}
	r.client = nil
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), removalTimeout)
		defer cancel()
		_ = last.Close(ctx) // the session holds nothing, and may as well expire
	}()
}
