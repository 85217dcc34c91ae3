package subtree

import (
	"context"

	"troupe/wire"
	"troupe/wire/client"
)

// DialKeeper is like Dial for a server that is known to be a ClickHouse Keeper. It sends only requests that every release of Keeper has.
func DialKeeper(ctx context.Context, opts client.Options, auth []string) (*Conn, error) {
	c := &Conn{opts: opts, auth: auth, serverIsKeeper: true}
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	return c, nil
}

// keeperACL returns the ACL in ClickHouse Keeper's reply to getACL. Keeper stores the open ACL as an empty list, which
// is invalid in ZooKeeper, so it is converted. A Keeper that does not implement getACL has only open znodes.
func keeperACL(r reply) (*wire.ACLReply, bool) {
	acl, ok := r.body.(*wire.ACLReply)
	if ok && len(acl.ACL) == 0 || r.code == wire.Unimplemented {
		return &wire.ACLReply{ACL: wire.OpenACL}, true
	}
	return acl, ok
}

// validPath reports whether the server accepts a path.
func (c *Conn) validPath(path string) bool {
	return wire.ValidPath(path) || (c.serverIsTroupe || c.serverIsKeeper) && wire.ValidKeeperPath(path)
}
