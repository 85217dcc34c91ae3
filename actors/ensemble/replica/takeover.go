package replica

import (
	"strings"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// listed returns the content of /zookeeper/config: the membership from the configuration file, with the config version
// that an import has left in the tree, if any. That version exceeds the old ensemble's last one. With a lower version,
// clients that track the membership would go back to the old servers.
func listed(list string, t *znode.Tree) string {
	z, _ := t.Lookup(znode.ConfigPath)
	servers, _, ok := strings.Cut(list, "version=")
	if !ok || !t.IsImported() || znode.MembershipVersion(string(z.Data)) < znode.MembershipVersion(list) {
		return list
	}
	return servers + string(z.Data)
}

// passwords returns the function that computes the passwords of new sessions as Apache ZooKeeper does, or nil if the
// configuration does not ask for that.
func passwords(cfg *config.Config) func(wire.SessionID) []byte {
	if cfg.OldPasswords {
		return zookeeper.SessionPassword
	}
	return nil
}
