package takeover

import (
	"troupe/actors/data/tree/znode"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// DataDigest returns the znode.Tree.DataDigest that the server had at the zxid of an exported state. It derives from the digest of
// the tree in memory, not from the stored znodes, so a backup that matches it has been checked end to end.
func DataDigest(e *snapshot.Export) (uint64, error) {
	empty := znode.New()
	if e.Zxid() == 0 {
		return empty.DataDigest(), nil
	}
	config, _ := empty.Lookup(znode.ConfigPath) // a checkpoint contains /zookeeper/config only if that znode has changed
	stored, err := e.Node(znode.ConfigPath)
	if stored != nil {
		config, err = schema.UnpackZnode(stored)
	}
	if err != nil {
		return 0, err
	}
	sum := e.Digest() - znode.Digest(znode.ConfigPath, config)
	err = e.Sessions(func(id int64, value []byte) error {
		s, err := schema.UnpackSession(value)
		if err == nil {
			sum -= znode.SessionDigest(wire.SessionID(id), s)
		}
		return err
	})
	return sum, err
}
