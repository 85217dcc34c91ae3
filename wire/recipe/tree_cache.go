package recipe

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"

	"troupe/wire"
)

// maxParallelReads is the number of znodes that a treeCache reads at a time.
const maxParallelReads = 64

// treeCache is a copy of a subtree, with a watch on every znode in it.
type treeCache struct {
	root           string
	depth          int  // how many levels below the root are included
	skipUnreadable bool // a descendant whose ACL forbids reading it counts as missing
	znodes         map[string]cachedZnode
}

type cachedZnode struct {
	data     []byte
	version  int32
	children []string // sorted
}

// refresh reads the changed znodes again, and the descendants that are new. If changed is nil, it reads the whole subtree.
func (t *treeCache) refresh(ctx context.Context, conn *connection, changed []string) error {
	pending := []string{t.root}
	if changed == nil {
		t.znodes = map[string]cachedZnode{}
	} else {
		// Other users of the connection set watches too. A znode that is new here is found through its parent.
		pending = slices.DeleteFunc(changed, func(znode string) bool {
			_, cached := t.znodes[znode]
			return !cached && znode != t.root
		})
	}
	for len(pending) > 0 {
		batch := pending[:min(len(pending), maxParallelReads)]
		pending = pending[len(batch):]
		results, errs := make([]cachedZnode, len(batch)), make([]error, len(batch))
		var reads sync.WaitGroup
		for i, znode := range batch {
			reads.Go(func() { results[i], errs[i] = t.read(ctx, conn, znode) })
		}
		reads.Wait()
		for i, znode := range batch {
			switch err := errs[i]; {
			case err == nil:
				pending = append(pending, t.store(znode, results[i])...)
			case errors.Is(err, wire.NoNode):
				t.forget(znode)
				// The znode may have been created again before its parent was listed, and then no watch would report it.
				if parent := path.Dir(znode); t.isListed(znode) && !slices.Contains(pending, parent) {
					pending = append(pending, parent)
				}
			case errors.Is(err, wire.NoAuth) && t.skipUnreadable && znode != t.root:
				t.forget(znode)
			default:
				return err
			}
		}
	}
	return nil
}

// read reads and watches one znode. If the root is missing, it watches for the root's creation.
func (t *treeCache) read(ctx context.Context, conn *connection, znode string) (result cachedZnode, err error) {
	for {
		var stat wire.Stat
		result.data, stat, err = conn.Get(ctx, znode, true)
		result.version = stat.Version
		if err == nil && t.levelOf(znode) < t.depth {
			result.children, _, err = conn.Children(ctx, znode, true)
			slices.Sort(result.children)
		}
		if znode != t.root || !errors.Is(err, wire.NoNode) {
			return result, err
		}
		if _, err := conn.Exists(ctx, znode, true); err != nil {
			return result, err
		}
	}
}

func (t *treeCache) levelOf(znode string) int {
	if znode == t.root {
		return 0
	}
	return strings.Count(znode[len(strings.TrimSuffix(t.root, "/")):], "/")
}

// isListed reports whether a znode is among the cached children of its parent.
func (t *treeCache) isListed(znode string) bool {
	_, found := slices.BinarySearch(t.znodes[path.Dir(znode)].children, path.Base(znode))
	return found
}

// store records a znode, forgets the children that it has lost, and returns the paths of those that have to be read.
func (t *treeCache) store(znode string, current cachedZnode) (unread []string) {
	if znode != t.root && !t.isListed(znode) {
		return nil // if the parent's list is out of date, its watch reports that
	}
	for _, name := range t.znodes[znode].children {
		if _, found := slices.BinarySearch(current.children, name); !found {
			t.forget(path.Join(znode, name))
		}
	}
	t.znodes[znode] = current
	for _, name := range current.children {
		child := path.Join(znode, name)
		if _, cached := t.znodes[child]; !cached {
			unread = append(unread, child)
		}
	}
	return unread
}

func (t *treeCache) forget(znode string) {
	for _, name := range t.znodes[znode].children {
		t.forget(path.Join(znode, name))
	}
	delete(t.znodes, znode)
}
