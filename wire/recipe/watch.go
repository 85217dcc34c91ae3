package recipe

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"maps"
	"math"
	"slices"

	"troupe/wire"
)

// Value is the state of a znode.
type Value struct {
	Exists  bool
	Data    []byte
	Version int32 // of the data, for Client.Set
}

// WatchValue yields a znode's value at once, and again after each change. The znode need not exist.
//
// Changes in quick succession may be yielded as one, but the latest state always follows, also after an outage or a
// session expiry. The sequence ends with an error: the cause of ctx, ErrClosed, or a server's refusal such as
// wire.NoAuth. The caller must not modify the yielded data.
func (c *Client) WatchValue(ctx context.Context, znode string) iter.Seq2[Value, error] {
	return func(yield func(Value, error) bool) {
		same := func(a, b Value) bool {
			return a.Exists == b.Exists && a.Version == b.Version && bytes.Equal(a.Data, b.Data)
		}
		cache := &treeCache{root: znode}
		watch(ctx, c, znode, cache.depth, same, func(conn *connection, changed []string) (Value, error) {
			err := cache.refresh(ctx, conn, changed)
			cached, exists := cache.znodes[znode]
			return Value{Exists: exists, Data: cached.data, Version: cached.version}, err
		})(yield)
	}
}

// WatchChildren is like WatchValue for the sorted names of a znode's children. A missing znode has none. Each change lists
// all children again, so use WatchChanges for very many.
func (c *Client) WatchChildren(ctx context.Context, znode string) iter.Seq2[[]string, error] {
	return watch(ctx, c, znode, 0, slices.Equal, func(conn *connection, _ []string) ([]string, error) {
		names, err := watchChildren(ctx, conn, znode)
		if errors.Is(err, wire.NoNode) {
			return nil, nil
		}
		slices.Sort(names)
		return names, err
	})
}

// WatchTree is like WatchValue for a znode and all its descendants. It yields their data by path; the map is empty if
// the znode does not exist. The znodes are read one by one, so a map may show a part of a multi, and the next map the rest.
// Each change copies the map, so use WatchChanges for a large tree.
func (c *Client) WatchTree(ctx context.Context, root string) iter.Seq2[map[string][]byte, error] {
	return func(yield func(map[string][]byte, error) bool) {
		same := func(a, b map[string][]byte) bool { return maps.EqualFunc(a, b, bytes.Equal) }
		cache := &treeCache{root: root, depth: math.MaxInt}
		watch(ctx, c, root, cache.depth, same, func(conn *connection, changed []string) (map[string][]byte, error) {
			err := cache.refresh(ctx, conn, changed)
			tree := make(map[string][]byte, len(cache.znodes))
			for znode, cached := range cache.znodes {
				tree[znode] = cached.data
			}
			return tree, err
		})(yield)
	}
}

// errStopIteration reports that the consumer of a sequence has left its loop.
var errStopIteration = errors.New("the iteration was stopped")

// watch returns the sequence of the distinct results of read, which must set a watch on whatever it reads, at most depth
// levels below root. It gets the paths whose watches have fired, or nil if it has to read everything again.
func watch[T any](ctx context.Context, c *Client, root string, depth int, same func(a, b T) bool,
	read func(conn *connection, changed []string) (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var last, none T
		if err := checkPath(root); err != nil {
			yield(none, err)
			return
		}
		changes := c.events.subscribe(root, depth)
		defer changes.cancel()
		yielded := false
		err := c.retry(ctx, func(conn *connection) error {
			var changed []string
			for {
				current, err := read(conn, changed)
				if err != nil {
					return err
				}
				if !yielded || !same(last, current) {
					last, yielded = current, true
					if !yield(current, nil) {
						return errStopIteration
					}
				}
				for changed = nil; len(changed) == 0; {
					changed, err = changes.next(ctx, conn)
					if err != nil {
						return err
					}
				}
			}
		})
		if !errors.Is(err, errStopIteration) {
			yield(none, err)
		}
	}
}
