package recipe

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"troupe/wire"
)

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
	relisting := map[string]bool{} // the parents that are pending because a child was missing
	for len(pending) > 0 {
		batch := entriesOf(pending[:min(len(pending), readBatchSize)])
		pending = pending[len(batch):]
		if err := readBatch(ctx, conn, batch, true, func(znode string) bool { return t.levelOf(znode) < t.depth }); err != nil {
			return err
		}
		for _, e := range batch {
			delete(relisting, e.Path)
		}
		for _, e := range batch {
			switch znode, err := e.Path, e.Value.err; {
			case err == nil:
				slices.Sort(e.Value.children)
				pending = append(pending, t.store(znode, cachedZnode{e.Value.data, e.Value.stat.Version, e.Value.children})...)
			case errors.Is(err, wire.NoNode) && znode == t.root:
				t.forget(znode)
				if _, err := conn.Exists(ctx, znode, true); err == nil {
					pending = append(pending, znode)
				} else if !errors.Is(err, wire.NoNode) { // with NoNode, the watch reports the root's creation
					return err
				}
			case errors.Is(err, wire.NoNode):
				t.forget(znode)
				// The znode may have been created again before its parent was listed, and then no watch would report it.
				if parent := path.Dir(znode); t.isListed(znode) && !relisting[parent] {
					relisting[parent] = true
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
