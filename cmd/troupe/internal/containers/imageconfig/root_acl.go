package imageconfig

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"troupe/persistence/durable"
	"troupe/wire"
	"troupe/wire/client"
)

// ownersFile names a file in the data directory that lists the users who get all permissions on a new tree, one per
// line. It exists only until the root ACL has been restricted.
const ownersFile = "owners"

// RestrictsRootVariable tells the server's process that the container's variables ask for a restricted root ACL.
const RestrictsRootVariable = "TROUPE_RESTRICTS_ROOT"

// RestrictsRoot reports whether this process was started by a container with ZOO_ENABLE_AUTH.
func RestrictsRoot() bool { return os.Getenv(RestrictsRootVariable) != "" }

// ErrRootACLPending says why a server is unavailable until RestrictRootACL has succeeded.
var ErrRootACLPending = errors.New("ZOO_ENABLE_AUTH is set, and the root ACL is not restricted yet")

// RootACLPending reports whether RestrictRootACL still has to run.
func RootACLPending(dataDir string) bool { return exists(filepath.Join(dataDir, ownersFile)) }

// recordRootACL records whether the root ACL has to be restricted, and to which users. A tree that existed before
// ZOO_ENABLE_AUTH was set is left alone, because its clients may have no credentials yet.
func (s *Setup) recordRootACL() error {
	dir := s.Config.DataDir
	path := filepath.Join(dir, ownersFile)
	if len(s.RootACLUsers) == 0 {
		return removeIfExists(path) // nobody could authenticate as its users
	}
	hasFiles := len(glob(filepath.Join(dir, troupeFiles, "*")))+len(glob(filepath.Join(dir, apacheFiles, "*"))) > 0
	isNew := !hasFiles && len(s.Config.Follow) == 0 // a live migration copies an existing tree
	if !isNew && !exists(path) {
		return nil
	}
	return s.writeDataFile(path, strings.Join(s.RootACLUsers, "\n"))
}

func removeIfExists(path string) error {
	if !exists(path) {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

// initialZnodes are the znodes of a new tree.
var initialZnodes = []string{"/", "/zookeeper", "/zookeeper/quota"}

// RestrictRootACL gives the recorded SASL users all permissions on a new tree, and others none, as Bitnami's image does.
// An ACL that has already been changed is left alone.
func RestrictRootACL(ctx context.Context, dataDir string, server client.Options) error {
	path := filepath.Join(dataDir, ownersFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var acl []wire.ACL
	for owner := range strings.FieldsSeq(string(text)) {
		acl = append(acl, wire.ACL{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: owner}})
	}
	c, err := client.Dial(ctx, server)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	for _, znode := range initialZnodes {
		_, err := c.SetACL(ctx, znode, acl, 0)
		if err != nil && !errors.Is(err, wire.BadVersion) && !errors.Is(err, wire.NoAuth) && !errors.Is(err, wire.NoNode) {
			return err
		}
	}
	return removeIfExists(path)
}
