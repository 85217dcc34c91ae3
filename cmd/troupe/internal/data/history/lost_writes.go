package history

import (
	"fmt"
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// lostWrites replays a log that has diverged from the ensemble's after a common zxid, and notes what the writes after that
// zxid have changed.
type lostWrites struct {
	tree    *compactTree
	root    string
	common  wire.Zxid
	history subtree.History
	// deleted has the paths of the znodes from before the fork that the lost writes have deleted.
	deleted map[string]bool
}

// extractLostWrites returns only the znodes that the writes after q.DivergedAt have created or changed, and their ancestors.
func (l *serverLog) extractLostWrites(q UndoQuery, tree *compactTree) (*backup.ExtractedSubtree, error) {
	w := &lostWrites{tree: tree, root: q.Path, common: q.DivergedAt, deleted: make(map[string]bool),
		history: subtree.History{ACLVersions: map[string]int32{}, Fork: &subtree.Fork{
			Before: map[string]subtree.Children{}, After: map[string][]string{}}}}
	isComplete := tree.AppliedZxid() <= w.common
	err := l.scanFrom(l.start+1, func(r *schema.Record) error {
		if r.Zxid <= q.Target.Zxid {
			txn, _ := znode.Evaluate(w.tree, r)
			if isComplete && r.Zxid > w.common {
				w.noteBefore(&txn)
			}
			w.tree.ApplyTxn(r, &txn, nil)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if z, _ := w.tree.Lookup(q.Path); z == nil {
		return nil, fmt.Errorf("%w: these files have no %s at zxid %v. To see a lost deletion of it, give its parent with --path",
			wire.NoNode, subtree.QuotePath(q.Path), q.Target.Zxid)
	}
	return &backup.ExtractedSubtree{Nodes: w.changedNodes(isComplete), History: w.history}, nil
}

// noteBefore records the state of what a lost transaction changes, unless an earlier one has changed it.
func (w *lostWrites) noteBefore(txn *znode.Txn) {
	for _, c := range txn.Changes {
		isAncestor := subtree.IsWithin(w.root, c.Path)
		if !isAncestor && !subtree.IsWithin(c.Path, w.root) || subtree.IsSystemPath(c.Path) {
			continue
		}
		z, _ := w.tree.Lookup(c.Path)
		if _, noted := w.history.ACLVersions[c.Path]; !noted && z != nil {
			w.history.ACLVersions[c.Path] = z.Aversion
		}
		if c.Kind == znode.ChangeDelete && z != nil && z.Czxid <= w.common {
			w.deleted[c.Path] = true
			w.noteChildren(c.Path) // before a lost write creates it again
		}
		if c.Kind == znode.ChangeCreate || c.Kind == znode.ChangeDelete {
			parent, _ := wire.SplitPath(c.Path)
			w.noteChildren(parent)
		}
	}
}

func (w *lostWrites) noteChildren(path string) {
	_, noted := w.history.Fork.Before[path]
	if z, _ := w.tree.Lookup(path); z != nil && !noted {
		names, _ := w.tree.Children(path)
		w.history.Fork.Before[path] = subtree.Children{Names: slices.Clone(names), Deleted: z.ChildrenCreated - int32(len(names))}
	}
}

func (w *lostWrites) changedNodes(isComplete bool) (nodes []subtree.Node) {
	add := func(path string, z *schema.Znode, isAncestor bool) {
		n := backup.NodeOf(path, z)
		n.IsAboveSubtree = isAncestor
		if z.Czxid > w.common {
			n.Version = z.Version
		}
		if z.Czxid > w.common && !w.deleted[path] {
			w.history.Fork.Created = append(w.history.Fork.Created, path)
		}
		nodes = append(nodes, n)
	}
	var visit func(path string) (hasChange bool)
	visit = func(path string) (hasChange bool) {
		z, _ := w.tree.Lookup(path)
		if z == nil || z.Kind == wire.Ephemeral || subtree.IsSystemPath(path) {
			return false
		}
		before, noted := w.history.ACLVersions[path]
		isChanged := z.Mzxid > w.common || (noted || !isComplete) && z.Aversion != before
		mayPredateFork := z.Czxid <= w.common || w.deleted[path] || !isComplete
		names, _ := w.tree.Children(path)
		names = slices.Sorted(slices.Values(names))
		if z.Pzxid > w.common && mayPredateFork {
			w.history.Fork.After[path] = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
				child, _ := w.tree.Lookup(subtree.ChildPath(path, name))
				return child != nil && child.Kind == wire.Ephemeral // it may have replaced a persistent znode
			})
		}
		for _, name := range names {
			hasChange = visit(subtree.ChildPath(path, name)) || hasChange
		}
		if z, _ = w.tree.Lookup(path); isChanged || hasChange {
			add(path, z, !isChanged)
		}
		return isChanged || hasChange
	}
	if visit(w.root) {
		for up, _ := wire.SplitPath(w.root); len(up) > 1; up, _ = wire.SplitPath(up) {
			z, _ := w.tree.Lookup(up)
			add(up, z, true)
		}
	}
	slices.Sort(w.history.Fork.Created)
	return nodes
}
