package importer

import (
	"bytes"
	"iter"

	"troupe/actors/data/tree/znode"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// ExportResult describes what Export has written, and what Apache ZooKeeper may treat differently.
type ExportResult struct {
	SnapshotPath string
	Zxid         wire.Zxid
	Nodes        int
	Sessions     int
	// UnresumableSessions is the number of sessions that cannot be resumed on ZooKeeper, which derives session
	// passwords differently.
	UnresumableSessions int
	// TTLNodes counts the TTL znodes, which ZooKeeper deletes at startup unless extendedTypesEnabled is set. Containers
	// counts the container znodes, which ZooKeeper 3.4 does not support.
	TTLNodes, Containers int
}

// Export writes a tree as the data directory of an Apache ZooKeeper server.
func Export(dir string, t *znode.Tree, accepted, current wire.Epoch) (*ExportResult, error) {
	e := &ExportResult{Zxid: t.AppliedZxid(), Nodes: t.Counts().Nodes}
	c := &zookeeper.SnapshotContent{Zxid: t.AppliedZxid(), Sessions: make(map[wire.SessionID]int32), Nodes: exportedZnodes(t)}
	t.Sessions(func(id wire.SessionID, s schema.Session, _ int) {
		c.Sessions[id] = s.Timeout
		e.Sessions++
		if !bytes.Equal(s.Password, zookeeper.SessionPassword(id)) {
			e.UnresumableSessions++
		}
	})
	t.EachContainerOrTTLNode(func(_ string, z *schema.Znode, _ int) bool {
		if z.Kind == wire.TTL {
			e.TTLNodes++
		} else {
			e.Containers++
		}
		return true
	})
	var err error
	e.SnapshotPath, err = zookeeper.WriteFiles(dir, accepted, current, c)
	return e, err
}

// exportedZnodes returns all znodes for the export. It omits the membership, because the target server has its own.
func exportedZnodes(t *znode.Tree) iter.Seq2[string, *schema.Znode] {
	return func(yield func(string, *schema.Znode) bool) {
		for path, z := range t.All() {
			if path == znode.ConfigPath {
				emptied := *z
				emptied.Data = []byte{}
				z = &emptied
			}
			if !yield(path, z) {
				return
			}
		}
	}
}
