package responder

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// Stats returns the tree's statistics, without lists.
func (ins *inspector) Stats() *TreeStats {
	n := ins.tree.Counts()
	d := &TreeStats{Nodes: n.Nodes, Ephemerals: n.Ephemerals, Sessions: n.Sessions, DataSize: n.Bytes,
		AppliedZxid: ins.tree.AppliedZxid(), ClusterVersion: max(ins.tree.ClusterVersion(), schema.ClusterVersionFirst),
		Digest: ins.tree.Digest(), Features: ins.view.features()}
	if ins.chunker.incremental != nil { // a record is partly applied, so report the digest from before it
		d.Digest = ins.chunker.incremental.digestBefore
	}
	d.Watchers, d.WatchedPaths, d.Watches = ins.watches.Counts()
	d.AllWatches = ins.watches.TotalWatches()
	root, _ := ins.tree.Lookup("/")
	d.Reads, d.Writes = ins.opCounters.reads.snapshot(), ins.opCounters.writes.snapshot()
	d.Operations = ins.opCounters.operations
	d.TTLCreated, d.TTLDeleted = ins.tree.TTLChanges()
	d.WatchBytes, d.FiredWatches = ins.opCounters.watchBytes, make(map[wire.EventType]SizeStats)
	for event, v := range ins.opCounters.fired {
		d.FiredWatches[event] = *v
	}
	d.RootACL, d.SkipACL, d.Quotas, d.HasPrivateZnodes = *root.ACL, ins.view.skipACL, ins.tree.Quotas(), ins.tree.HasPrivateNodes()
	for namespace, q := range d.Quotas {
		q.RefusedWrites = ins.audit.refusals(namespace)
		d.Quotas[namespace] = q
	}
	ins.addLargeZnodes(d)
	d.HighSequenceCounters = ins.tree.NumHighCounters()
	return d
}

// WithoutNamespaces returns a copy without the statistics that are keyed by the names of top-level znodes. d may be nil.
func (d *TreeStats) WithoutNamespaces() *TreeStats {
	if d == nil {
		return nil
	}
	without := *d
	without.Quotas, without.Reads, without.Writes = nil, nil, nil
	return &without
}
