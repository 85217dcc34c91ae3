package responder

import (
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// FindExpiredNodes lists up to m.Max containers and TTL nodes that have to be deleted. Records may be applied during each
// call of pause.
func (ins *inspector) FindExpiredNodes(m *FindExpiredNodes, pause znode.YieldFunc) *ExpiredNodes {
	m.ContainerAgeBase = ins.containerAgeStart
	out, seen := new(ExpiredNodes), make(map[string]bool)
	expired := func(z *schema.Znode, children int) bool { return isExpired(z, children, m) }
	ins.tree.ScanContainersAndTTLNodes(pause, expired, func(path string, z *schema.Znode) bool {
		if !seen[path] {
			seen[path] = true
			out.Nodes = append(out.Nodes, wire.DeleteContainer{Path: path, Czxid: z.Czxid, Mtime: z.Mtime})
		}
		return len(out.Nodes) < m.Max
	})
	return out
}

// SetContainerAgeBase sets the earliest time, in Unix milliseconds, from which the age of a container that never had
// children is measured. Call it before any other method.
func (ins *inspector) SetContainerAgeBase(since int64) { ins.containerAgeStart = since }

// isExpired reports whether a childless znode must be deleted: a TTL node that was not modified within its TTL, a container
// that once had children, or a container that never had any and is older than m.NeverUsedMillis, counting from
// m.ContainerAgeBase at the earliest.
func isExpired(z *schema.Znode, children int, m *FindExpiredNodes) bool {
	if children > 0 {
		return false
	}
	if z.Kind == wire.TTL {
		return m.NowMillis-z.Mtime > z.OwnerOrTTL
	}
	return z.ChildrenCreated > 0 || m.NeverUsedMillis > 0 && m.NowMillis-max(z.Mtime, m.ContainerAgeBase) > m.NeverUsedMillis
}
