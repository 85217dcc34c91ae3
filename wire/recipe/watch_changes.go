package recipe

import (
	"context"
	"errors"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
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
		known := map[string]revision{}
		unchanged := func(_, changes []Change) bool { return len(changes) == 0 }
		watch(ctx, watcher, root, math.MaxInt, unchanged, func(conn *connection, changed []string) (changes []Change, err error) {
			current := map[string]revision{}
			err = readChanged(ctx, conn, root, changed, func(znode string, r *reading) {
				now := revision{r.stat.Mzxid, r.stat.Version}
				if before, exists := known[znode]; !exists || before != now {
					changes = append(changes, Change{znode, Value{Exists: true, Data: r.data, Version: now.version}})
				}
				current[znode] = now
			})
			if err != nil {
				return nil, err
			}
			mayBeDeleted := slices.Values(changed)
			if changed == nil {
				mayBeDeleted = maps.Keys(known)
			}
			for znode := range mayBeDeleted {
				_, existed := known[znode]
				if _, exists := current[znode]; existed && !exists {
					changes = append(changes, Change{Path: znode})
					delete(known, znode)
				}
			}
			if changed == nil {
				known = current
			} else {
				maps.Copy(known, current)
			}
			slices.SortFunc(changes, func(a, b Change) int { return strings.Compare(a.Path, b.Path) })
			return changes, nil
		})(yield)
	}
}

// revision tells a znode's value from every other that the znode has had. The version alone repeats after a restore.
type revision struct {
	modified wire.Zxid
	version  int32
}

// readChanged visits those of the changed znodes that exist. If changed is nil, it watches and reads the whole subtree.
func readChanged(ctx context.Context, conn *connection, root string, changed []string, visit func(string, *reading)) error {
	read := func(batch []*treewalk.Entry[*reading]) error {
		if err := readBatch(ctx, conn, batch, false, func(string) bool { return changed == nil }); err != nil {
			return err
		}
		for _, e := range batch {
			switch err := e.Value.err; {
			case err == nil:
				visit(e.Path, e.Value)
				for _, name := range e.Value.children {
					e.AddChild(name)
				}
			case errors.Is(err, wire.NoNode), errors.Is(err, wire.NoAuth) && e.Path != root:
			default:
				return err
			}
			e.Value = nil
		}
		return nil
	}
	if changed == nil {
		if err := conn.AddWatch(ctx, root, wire.WatchPersistentRecursive); err != nil {
			return err
		}
		return treewalk.Walk(&treewalk.Entry[*reading]{Path: root}, readBatchSize, read, func(*treewalk.Entry[*reading]) error { return nil })
	}
	for paths := range slices.Chunk(changed, readBatchSize) {
		if err := read(entriesOf(paths)); err != nil {
			return err
		}
	}
	return nil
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
		r.client, r.watchers = &Client{options: owner.options, onRetry: func(error) {}, acceptsOlderData: owner.acceptsOlderData}, map[string]int{}
		r.client.options.LastZxidSeen = owner.lastZxid()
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
