package subtree

import (
	"context"
	"fmt"
	"slices"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// readGrants returns the client's current grants, or nil if it needs none.
func (c *Conn) readGrants(ctx context.Context) (own *remote.Grants, err error) {
	err = c.retry(ctx, func() (err error) {
		own, err = remote.ReadGrants(ctx, c.conn.API, c.opts.Chroot)
		return err
	})
	return own, err
}

// checkGrant returns an error if the client's grants lack some rights on a path.
func (c *Conn) checkGrant(ctx context.Context, path string, needed grants.Rights) error {
	own, err := c.readGrants(ctx)
	if err != nil {
		return err
	}
	return own.Check(path, needed)
}

// confirmUnreadable returns an error unless each znode whose state is NoAuth exists. An ACL's refusal proves that, but a
// missing grant's does not. It reads the grants anew, because a reload may have narrowed them.
func (c *Conn) confirmUnreadable(ctx context.Context, paths []string, states []state) error {
	if !slices.ContainsFunc(states, func(s state) bool { return s.code == wire.NoAuth }) {
		return nil
	}
	own, err := c.readGrants(ctx)
	if own == nil {
		return err
	}
	for i, path := range paths {
		refusal := own.Check(path, grants.Read)
		if states[i].code != wire.NoAuth || refusal == nil {
			continue
		}
		if own.Check(path, grants.Stat) != nil {
			return refusal
		}
		replies, err := c.read(ctx, []wire.Request{&wire.Exists{Path: path}})
		if err != nil {
			return err
		}
		if replies[0].code == wire.NoNode {
			return fmt.Errorf("%w: %s is above your grants, and does not exist: create it first", wire.NoNode, QuotePath(path))
		}
		states[i].missingGrant = refusal
	}
	return nil
}
