package history

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/data/backup"
	"troupe/cmd/troupe/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// lostWrites replays a log that has diverged from the ensemble's after a common zxid, and notes what the writes after that
// zxid have changed.
type lostWrites struct {
	tree    *znode.Tree
	root    string
	common  wire.Zxid
	history subtree.History
}

// extractLostWrites returns only the znodes that the writes after q.ChangedSince have created or changed, and their ancestors.
func (l *serverLog) extractLostWrites(q UndoQuery, result *RecoveredSubtree) error {
	w := &lostWrites{tree: l.tree, root: q.Path, common: q.ChangedSince,
		history: subtree.History{ACLVersions: map[string]int32{}, Fork: &subtree.Fork{
			Before: map[string]subtree.Children{}, After: map[string][]string{}}}}
	isComplete := l.tree.AppliedZxid() <= w.common
	err := l.scan(func(r *schema.Record) error {
		if r.Zxid > w.tree.AppliedZxid() && r.Zxid <= q.Target.Zxid {
			txn, _ := znode.Evaluate(w.tree, r)
			if isComplete && r.Zxid > w.common {
				w.noteBefore(&txn)
			}
			w.tree.ApplyTxn(r, &txn, nil)
		}
		return nil
	})
	if err != nil {
		return err
	}
	result.ExtractedSubtree = &backup.ExtractedSubtree{Nodes: w.changedNodes(isComplete), History: w.history}
	return nil
}

// noteBefore records the state of what a lost transaction changes, unless an earlier one has changed it.
func (w *lostWrites) noteBefore(txn *znode.Txn) {
	for _, c := range txn.Changes {
		if !subtree.IsWithin(c.Path, w.root) || subtree.IsSystemPath(c.Path) {
			continue
		}
		if _, noted := w.history.ACLVersions[c.Path]; !noted {
			if z, _ := w.tree.Lookup(c.Path); z != nil {
				w.history.ACLVersions[c.Path] = z.Aversion
			}
		}
		parent, _ := wire.SplitPath(c.Path)
		_, noted := w.history.Fork.Before[parent]
		if z, _ := w.tree.Lookup(parent); z != nil && !noted && (c.Kind == znode.ChangeCreate || c.Kind == znode.ChangeDelete) {
			names, _ := w.tree.Children(parent)
			w.history.Fork.Before[parent] = subtree.Children{Names: slices.Clone(names), Deleted: z.ChildrenCreated - int32(len(names))}
		}
	}
}

func (w *lostWrites) changedNodes(isComplete bool) (nodes []subtree.Node) {
	add := func(path string, z *schema.Znode, isAncestor bool) {
		n := subtree.Node{Path: path, Data: z.Data, ACL: *z.ACL, Kind: z.Kind, IsAboveSubtree: isAncestor}
		if z.Kind == wire.TTL {
			n.TTL = z.OwnerOrTTL
		}
		if z.Czxid > w.common {
			n.Version = z.Version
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
		hasOtherChildren := z.Pzxid > w.common && z.Czxid <= w.common
		names, _ := w.tree.Children(path)
		names = slices.Sorted(slices.Values(names))
		if hasOtherChildren {
			w.history.Fork.After[path] = names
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
