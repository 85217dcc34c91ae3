package recipe

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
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

// createWithParents creates a znode, and its missing parents as containers.
func (c *Client) createWithParents(ctx context.Context, conn *connection, p string, data []byte, mode wire.CreateMode) (string, error) {
	for { // the servers may delete an empty container at any time
		created, err := conn.Create(ctx, p, data, c.acl, mode)
		if !errors.Is(err, wire.NoNode) {
			return created, err
		}
		if path.Dir(p) == "/" {
			return "", fmt.Errorf("the chroot %s does not exist: %w", c.options.Chroot, err)
		}
		_, err = c.createWithParents(ctx, conn, path.Dir(p), []byte{}, wire.ModeContainer)
		if err != nil && !errors.Is(err, wire.NodeExists) {
			return "", err
		}
	}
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

func (c *Client) startCleanup(remove func(context.Context, *connection) error) *cleanup {
	u := &cleanup{done: make(chan struct{})}
	go func() {
		defer close(u.done)
		u.err = c.retry(c.lifetime, func(conn *connection) error { return remove(c.lifetime, conn) })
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
