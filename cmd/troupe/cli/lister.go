package cli

import (
	"errors"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
)

// maxPrefetch limits the number of znodes in one recursive list request. That bounds the shell's memory, and the time
// for which the request delays writes on the server.
const maxPrefetch = 1 << 21

// lister lists children for commands that walk a tree. If the server supports recursive lists, it prefetches whole
// subtrees. Its results, errors included, equal those of one getChildren per znode.
type lister struct {
	*invocation
	setsWatches bool
	conn        *client.Conn        // the connection whose server features are cached in the next field
	features    wire.Features       // without recursive lists, each znode is listed separately
	prefetched  map[string][]string // prefetched child names, by parent path
}

// newLister returns a lister, and asks the server whether it supports recursive lists. If the caller wants watches,
// recursive lists are not used, because they set none.
func (c *invocation) newLister(watch bool) *lister {
	l := &lister{invocation: c, setsWatches: watch, prefetched: map[string][]string{}}
	if watch {
		return l
	}
	if conn, err := c.Wait(c.ctx); err == nil {
		l.conn = conn
		l.features, _ = conn.Features(c.ctx) // on error, assume no features; later requests report the error
	}
	return l
}

// children returns the names of a znode's children, in no order.
func (l *lister) children(path string) ([]string, error) {
	if _, known := l.prefetched[path]; !known && l.features&wire.FeatureGetChildrenRecursive != 0 {
		if err := l.prefetch(path); errors.Is(err, client.ErrConnectionLost) {
			return nil, err
		}
	}
	if names, known := l.prefetched[path]; known {
		delete(l.prefetched, path)
		return names, nil
	}
	names, _, err := l.Children(l.ctx, path, l.setsWatches)
	return names, err
}

// prefetch caches the children of a znode and of all its descendants. A recursive list silently omits unreadable
// znodes, so it is used only if its length matches the descendant count. Otherwise each child's subtree is tried
// separately.
func (l *lister) prefetch(path string) error {
	count, err := l.conn.AllChildrenNumber(l.ctx, path)
	if err != nil || count > maxPrefetch {
		return err
	}
	var below []string
	if count > 0 {
		below, err = l.conn.ListRecursive(l.ctx, path, count+1)
		if err != nil || len(below) != count {
			return err
		}
	}
	l.prefetched[path] = nil
	for _, p := range below { // parents come before their children
		parent, name := wire.SplitPath(p)
		l.prefetched[parent], l.prefetched[p] = append(l.prefetched[parent], name), nil
	}
	return nil
}

// breadthFirst returns path and all paths below it, parents before their children.
func (l *lister) breadthFirst(path string) ([]string, error) {
	var tree []string
	err := treeedit.Walk(path, treeedit.BreadthFirst, 1, func(parents []string) (children []string, _ error) {
		parent := parents[0]
		tree = append(tree, parent)
		names, err := l.children(parent)
		for _, name := range names {
			children = append(children, childPath(parent, name))
		}
		return children, zkCliError(err, parent)
	})
	return tree, err
}
