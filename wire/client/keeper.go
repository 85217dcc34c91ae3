package client

import (
	"context"
	"errors"

	"troupe/wire"
)

// Features returns the ClickHouse Keeper extensions that a Troupe server announces. Reading them also enables them on
// this connection, including Keeper's encoding of multiRead replies. For other servers it returns none: on ZooKeeper
// only a client could have created the feature znode, and Keeper lacks ZooKeeper operations that callers also need.
func (c *Conn) Features(ctx context.Context) (wire.Features, error) {
	flags, stat, err := c.Absolute().Get(ctx, wire.FeaturesPath, false)
	if errors.Is(err, wire.NoNode) || errors.Is(err, wire.NoAuth) {
		return 0, nil
	}
	if err != nil || stat.Czxid != 0 || stat.Ctime == 0 {
		return 0, err
	}
	// Reading the feature flags has made the server treat this connection as a ClickHouse client's, which gets fewer
	// distinct error codes. A whoAmI request, which ClickHouse never sends, undoes that.
	if _, err := c.WhoAmI(ctx); err != nil {
		return 0, err
	}
	return wire.ParseFeatures(flags), nil
}

// ListRecursive returns up to limit descendants of a znode, in breadth-first order. It omits znodes that the client may
// not read, and their descendants. It needs wire.FeatureGetChildrenRecursive.
func (c *Conn) ListRecursive(ctx context.Context, path string, limit int) ([]string, error) {
	r, err := callExpecting[*wire.NamesReply](ctx, c.API, &wire.ListRecursive{Path: path, Limit: uint32(limit)}, path)
	if err != nil {
		return nil, err
	}
	return r.Names, nil
}
