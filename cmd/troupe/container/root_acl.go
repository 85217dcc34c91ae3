package container

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// ownersFile names a file in the data directory that lists the users who get all permissions on a new tree, one per
// line. It exists only until the root ACL has been restricted.
const ownersFile = "owners"

// RootACLPending reports whether RestrictRootACL still has to run.
func (s *Setup) RootACLPending() bool { return exists(filepath.Join(s.DataDir, ownersFile)) }

// initialZnodes are the znodes of a new tree.
var initialZnodes = []string{"/", "/zookeeper", "/zookeeper/quota"}

// RestrictRootACL gives the configured SASL users all permissions on a new tree, and others none, as Bitnami's image
// does. It waits until the server is serving. An ACL that has already been changed is left alone.
func RestrictRootACL(ctx context.Context, dataDir, port string) error {
	path := filepath.Join(dataDir, ownersFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var acl []wire.ACL
	for _, owner := range strings.Fields(string(text)) {
		acl = append(acl, wire.ACL{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: owner}})
	}
	for {
		err := setInitialACLs(ctx, port, acl)
		if err == nil {
			return os.Remove(path)
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(time.Second / 4):
		}
	}
}

func setInitialACLs(ctx context.Context, port string, acl []wire.ACL) error {
	c, err := client.Dial(ctx, client.Options{Servers: []string{"localhost:" + port}})
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	for _, path := range initialZnodes {
		_, err := c.SetACL(ctx, path, acl, 0)
		if errors.Is(err, wire.BadVersion) || errors.Is(err, wire.NoAuth) {
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}
