package tree

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// Messages that the tree accepts about the membership.
type (
	// Servers asks for the ensemble's membership, and whether a client with these identities may reconfigure it. Sent
	// by the leader; answered by ServerList.
	Servers struct{ Auth []wire.ID }
)

// The tree's answers to membership queries.
type (
	// ServerList answers Servers. List is "" while the membership is still that of the configuration file. Version is
	// the one that clients see in /zookeeper/config.
	ServerList struct {
		List      string
		Version   wire.Zxid
		MayChange bool
	}
)

func (t *Tree) onServers(c actor.Context, m *Servers) {
	z, _ := t.o.Tree.Lookup(znode.ConfigPath)
	list, version := t.o.Tree.Membership()
	if list == "" {
		version = znode.MembershipVersion(t.o.Config)
	}
	t.respond(c, &ServerList{list, version, znode.Permitted(*z.ACL, wire.PermWrite, m.Auth)})
}
