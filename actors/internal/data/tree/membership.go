package tree

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// Messages that the tree accepts about the membership.
type (
	// GetMembership asks for the ensemble's membership, and whether a client with these identities may reconfigure it.
	// Sent by the leader; answered by MembershipInfo.
	GetMembership struct{ Auth []wire.ID }
)

// The tree's answers to membership queries.
type (
	// MembershipInfo is the reply to GetMembership. Membership is "" until the first reconfig, because the
	// configuration file applies until then. Version is the configuration version that clients see in
	// /zookeeper/config.
	MembershipInfo struct {
		Membership     string
		Version        wire.Zxid
		CanReconfigure bool
	}
)

func (t *Tree) onServers(c actor.Context, m *GetMembership) {
	z, _ := t.o.Tree.Lookup(znode.ConfigPath)
	list, version := t.o.Tree.Membership()
	if list == "" {
		version = znode.MembershipVersion(t.o.InitialConfigData)
	}
	t.respond(c, &MembershipInfo{list, version, znode.Permitted(*z.ACL, wire.PermWrite, m.Auth)})
}
