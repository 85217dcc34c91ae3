package responder

import (
	"bytes"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/schema"
)

// clientView is the tree as clients see it: with ACL checks, the virtual znodes under /keeper, and /zookeeper/config.
type clientView struct {
	tree           *znode.Tree
	flags          schema.RecordFlags  // flags of the last record, which come from the leader's configuration
	configSkipsACL bool                // zoo.cfg has skipACL, which applies only if the leader has it too
	skipACL        bool                // this server does not check ACLs
	config         string              // data of /zookeeper/config until a client writes it; "" to use the tree's data
	filterConfig   func(string) string // turns a membership into what clients read; may be nil
	servingSince   int64               // when this server started serving, in Unix milliseconds
	keeper         KeeperInfo
	currentGrants  func() *grants.Table // nil without grants
}

// maxCopiedDataBytes is the length up to which data is copied for a reply. Small data shares a page of memory
// with other znodes, and a client that is slow to read would keep the whole page in memory.
const maxCopiedDataBytes = 256

// copyIfSmall returns a copy of data if it has at most maxCopiedDataBytes bytes, and otherwise data itself.
func copyIfSmall(data []byte) []byte {
	if len(data) > maxCopiedDataBytes {
		return data
	}
	return bytes.Clone(data)
}

// adoptFlags updates the view with the leader's configuration flags, which each record carries.
func (vw *clientView) adoptFlags(r *schema.Record) {
	vw.flags = r.Flags &^ schema.PerConnectionFlags(r.ClusterVersion)
	vw.skipACL = vw.configSkipsACL && r.Flags&(schema.FlagSkipACL|schema.FlagFromZooKeeper) != 0
}

func (vw *clientView) mayRead(acl *[]wire.ACL, auth []wire.ID) bool {
	return vw.skipACL || znode.Permitted(*acl, wire.PermRead, auth)
}

// lookupReadable looks up a znode, checks that auth has at least one of the permissions in perms, and stores the value in z.
func (vw *clientView) lookupReadable(path string, perms wire.Perm, auth []wire.ID, z *schema.Znode) (children int, code wire.ErrorCode) {
	if znode.IsKeeperVirtualPath(path) {
		own := vw.lookup(path)
		if own == nil {
			return 0, wire.NoNode
		}
		*z = *own
		return 0, wire.OK
	}
	children, code = vw.lookupStored(path, perms, auth, z)
	if code == wire.OK && children > 0 {
		_, covered := vw.tree.CountHiddenByVirtualPaths(path)
		children -= covered
	}
	return children, code
}

// lookupStored is like readable, but returns what the tree stores even at the paths of Keeper's virtual znodes.
func (vw *clientView) lookupStored(path string, perms wire.Perm, auth []wire.ID, z *schema.Znode) (children int, code wire.ErrorCode) {
	children, there := vw.tree.Read(path, z)
	if !there {
		return 0, wire.NoNode
	}
	if !vw.skipACL && !znode.Permitted(*z.ACL, perms, auth) {
		return 0, wire.NoAuth
	}
	return children, wire.OK
}

// data returns a znode's data as clients see it.
func (vw *clientView) data(path string, z *schema.Znode) []byte {
	if text, generated := vw.generatedConfig(path, z); generated {
		return []byte(text)
	}
	return copyIfSmall(z.Data)
}

// generatedConfig returns the data of /zookeeper/config if clients read something else than the tree stores.
func (vw *clientView) generatedConfig(path string, z *schema.Znode) (text string, generated bool) {
	switch {
	case path != znode.ConfigPath:
		return "", false
	case vw.filterConfig == nil:
		return vw.config, vw.showsStaticConfig(path, z)
	case vw.showsStaticConfig(path, z):
		return vw.filterConfig(vw.config), true
	}
	if list, _ := vw.tree.Membership(); list == "" { // a client has written the data
		return "", false
	}
	return vw.filterConfig(string(z.Data)), true
}

// showsStaticConfig reports whether the znode is /zookeeper/config and has never been written. Clients then see the membership from
// this server's configuration file, whose addresses may differ between servers.
func (vw *clientView) showsStaticConfig(path string, z *schema.Znode) bool {
	return vw.config != "" && path == znode.ConfigPath && z.Mzxid == 0
}

// stat returns the Stat of a node as clients see it.
func (vw *clientView) stat(path string, z *schema.Znode, children int) wire.Stat {
	s := z.Stat(children)
	if text, generated := vw.generatedConfig(path, z); generated {
		s.DataLength = int32(len(text))
	}
	if vw.showsStaticConfig(path, z) {
		s.Version = -1
		s.Mzxid, s.Mtime = znode.MembershipVersion(vw.config), vw.servingSince
	}
	return s
}
