package importer

import (
	"troupe/actors/data/tree/znode"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// DataDigest returns the server's znode.Tree.DataDigest as of an exported snapshot. It is derived from the digest that
// the server computed in memory, not from the stored znodes, so comparing a backup with it is an end-to-end check.
func DataDigest(e snapshot.Reader) (uint64, error) {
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
