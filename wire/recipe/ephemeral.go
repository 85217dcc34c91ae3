package recipe

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// maxDataBytes limits the data of a contender or an instance. Servers close the connection on a request above their
// own limit, which could not be told from an outage.
const maxDataBytes = 64 << 10

func checkPath(p string) error {
	if !wire.ValidPath(p) {
		return fmt.Errorf("%q is not the path of a znode, such as /app/name", p)
	}
	return nil
}

// createWithParents creates a contender or an instance, and its missing ancestors as containers.
func (c *Client) createWithParents(ctx context.Context, conn *connection, p string, data []byte, mode wire.CreateMode) (string, error) {
	for { // the servers may delete an empty container at any time
		created, err := conn.Create(ctx, p, data, c.acl, mode)
		if !errors.Is(err, wire.NoNode) {
			return created, err
		}
		if err := c.createContainer(ctx, conn, path.Dir(p), false); err != nil {
			return "", err
		}
	}
}

// createContainer creates a container and its ancestors, unless they exist. A shared one is above the caller's path.
func (c *Client) createContainer(ctx context.Context, conn *connection, p string, shared bool) error {
	if p == "/" {
		return fmt.Errorf("the chroot %s does not exist: %w", c.options.Chroot, wire.NoNode)
	}
	for {
		acl, err := c.acl, error(nil)
		if shared {
			acl, err = c.sharedACL(ctx, conn, path.Dir(p))
		}
		if err == nil {
			_, err = conn.Create(ctx, p, []byte{}, acl, wire.ModeContainer)
		}
		if errors.Is(err, wire.NodeExists) {
			return nil
		}
		if !errors.Is(err, wire.NoNode) {
			return err
		}
		if err := c.createContainer(ctx, conn, path.Dir(p), true); err != nil {
			return err
		}
	}
}

// sharedACL returns the ACL for a shared child of parent. It admits this client and whoever may use parent, so it neither
// locks other applications out, nor opens a protected subtree.
func (c *Client) sharedACL(ctx context.Context, conn *connection, parent string) ([]wire.ACL, error) {
	open := wire.OpenACL[0]
	if slices.Contains(c.acl, open) {
		return c.acl, nil
	}
	inherited, _, err := conn.GetACL(ctx, parent)
	switch {
	case errors.Is(err, wire.NoAuth), slices.ContainsFunc(inherited, isMasked):
		// The parent's users are unknown. These permissions let them keep their own paths here, and touch no other's children.
		inherited = []wire.ACL{{Perms: wire.PermCreate | wire.PermDelete | wire.PermRead, ID: open.ID}}
	case err != nil:
		return nil, err
	case slices.Contains(inherited, open):
		return wire.OpenACL, nil
	}
	return slices.Concat(inherited, c.acl), nil
}

// isMasked reports whether a server has hidden an entry's password hash, as it does from clients without the permission admin.
func isMasked(entry wire.ACL) bool {
	return entry.ID.Scheme == "digest" && strings.HasSuffix(entry.ID.ID, ":x")
}

// deleteIfExists deletes a znode, which an earlier attempt or the end of its session may have deleted already.
func deleteIfExists(ctx context.Context, conn *connection, p string) error {
	if err := conn.Delete(ctx, p, client.AnyVersion); !errors.Is(err, wire.NoNode) {
		return err
	}
	return nil
}

// cleanup is the removal of an ephemeral znode. It continues through outages, whether or not anybody waits for it,
// because the znode would otherwise stay for as long as the session.
type cleanup struct {
	done chan struct{}
	err  error
}

// removalTimeout is how long a removal first waits before it tries another server. A partitioned server keeps its clients
// for syncLimit, and answers their pings. The time outlasts the replacement of a silent leader.
const removalTimeout = 1250 * time.Millisecond

func (c *Client) startCleanup(remove func(context.Context, *connection) error) *cleanup {
	u := &cleanup{done: make(chan struct{})}
	go func() {
		defer close(u.done)
		limit := removalTimeout
		u.err = c.retry(c.lifetime, func(conn *connection) error {
			began := time.Now()
			err := conn.dropIfSlower(limit, func() error { return remove(c.lifetime, conn) })
			if time.Since(began) >= limit {
				limit *= 2 // all servers may be that slow
			}
			return err
		})
	}()
	return u
}

func (u *cleanup) wait(ctx context.Context) error {
	select {
	case <-u.done:
		return u.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// waitBriefly is for a call that has failed or was cancelled. With healthy servers, the znode is gone when the call
// returns; during an outage, the call still returns promptly.
func (u *cleanup) waitBriefly() {
	select {
	case <-u.done:
	case <-time.After(250 * time.Millisecond):
	}
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails
	return b
}

func hostname() string {
	name, err := os.Hostname()
	if err != nil {
		return "unknown"
	}
	return name
}
