package subtree

import (
	"context"
	"errors"
	"fmt"

	"troupe/wire"
	"troupe/wire/client"
)

// inheritACL gives a node without an ACL the one that its znode gets if the plan creates it. An existing znode needs that
// only to recognize the staging ACL of an interrupted run.
func (p *planPass) inheritACL(ctx context.Context, n *Node, live *state, up *parent) error {
	const maxCached = 1000
	n.inheritsACL = len(n.ACL) == 0
	mayBeStaged := up.acl != nil && len(withoutStaging(live.acl, nil)) < len(live.acl)
	if !n.inheritsACL || up.blocked || n.Kind == wire.Ephemeral || live.code != wire.NoNode && !mayBeStaged {
		return nil
	}
	if up.childACL == nil {
		key := fmt.Sprintf("%q", up.acl)
		if p.inherited[key] == nil || up.acl == nil {
			acl, err := p.conn.childACL(ctx, n.Path, up.acl)
			if errors.Is(err, client.ErrACLNotCopied) {
				err = fmt.Errorf("%w. Authenticate with --auth as a user who may administer the parent, or import YAML with an acl", err)
			}
			if err != nil {
				if err := p.forbid(fmt.Errorf("cannot create %s: %w", QuotePath(n.Path), err)); err != nil {
					return fmt.Errorf("%w. Nothing was written", err)
				}
				acl = wire.ReadACL // a stand-in, since the plan is never applied
			}
			if len(p.inherited) == maxCached {
				clear(p.inherited)
			}
			p.inherited[key] = acl
		}
		up.childACL = p.inherited[key]
	}
	n.ACL = up.childACL
	return nil
}

// childACL returns the ACL for a new znode, in a form that the server accepts. It reads the parent's ACL if that is nil.
func (c *Conn) childACL(ctx context.Context, path string, parentACL []wire.ACL) (chosen []wire.ACL, err error) {
	own, err := c.readGrants(ctx)
	if err != nil {
		return nil, err
	}
	probe := func(acl []wire.ACL) error {
		if chosen = acl; c.serverIsKeeper || sameACL(acl, wire.OpenACL) {
			return nil
		}
		code, err := c.probeWithMulti(ctx, &wire.Create{Kind: wire.OpCreate, Path: probePath(path, own), ACL: acl})
		if code == wire.InvalidACL {
			return code
		}
		return err
	}
	err = c.retry(ctx, func() error {
		if parentACL == nil {
			return c.conn.CreateInheriting(ctx, parentOf(path), client.Inheritance{}, probe)
		}
		return c.conn.CreateInheritingFrom(ctx, parentOf(path), parentACL, probe)
	})
	return chosen, err
}
