package recipe

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/ctxtime"
)

// Digest users who share a parent without the permission admin cannot see each other's ids. A lock's path that one of them
// creates there is therefore private. They still wait for each other: the creator deletes the path when it leaves, and
// the others, who cannot even watch it, try again at intervals.
const (
	privatePathInterval = 500 * time.Millisecond
	// maxPrivatePathMisses is how often in a row the lock's path may be missing. After that, a private ancestor is not on
	// its way to or from this lock, but holds something else.
	maxPrivatePathMisses = 4
)

// isSharedWithMaskedUsers reports whether the nearest readable ancestor of a znode lets this client and others create
// children, and hides their ids.
func (c *Client) isSharedWithMaskedUsers(ctx context.Context, conn *connection, znode string) (bool, error) {
	for c.acl == nil && znode != "/" {
		znode = path.Dir(znode)
		acl, _, err := conn.GetACL(ctx, znode)
		if !errors.Is(err, wire.NoAuth) && !errors.Is(err, wire.NoNode) {
			self, others := c.maskedCreators(acl)
			return self && others, err
		}
	}
	return false, nil
}

// awaitPrivatePath is called after a refusal to join the queue. It returns nil when another attempt is due.
func (a *acquisition) awaitPrivatePath(ctx context.Context, conn *connection, refusal error) error {
	shared, err := a.client.isSharedWithMaskedUsers(ctx, conn, a.dir)
	if err != nil {
		return err
	}
	if !shared {
		return refusal
	}
	switch _, _, err := conn.GetACL(ctx, a.dir); {
	case isTransient(err):
		return err
	case !errors.Is(err, wire.NoAuth):
		if a.privatePathMisses++; a.privatePathMisses > maxPrivatePathMisses {
			return fmt.Errorf("another user has created a parent of %s, which is private because the digest users above it cannot see "+
				"each other's ids; create the parents for all of them, or give them the permission a: %w", a.dir, refusal)
		}
	case !a.mayWait:
		return ErrLocked
	default:
		a.privatePathMisses = 0
		a.reportWait(1)
	}
	return ctxtime.Sleep(ctx, privatePathInterval)
}

// deletePrivatePath deletes the empty containers that keep the lock's other users out. The servers would take up to a minute.
func (a *acquisition) deletePrivatePath(ctx context.Context, conn *connection) error {
	for _, container := range slices.Backward(a.privatePath) {
		// Another contender of this user, or an ACL, may keep the container, which is then left to the servers.
		if err := conn.Delete(ctx, container, client.AnyVersion); isTransient(err) {
			return err
		}
	}
	return nil
}
