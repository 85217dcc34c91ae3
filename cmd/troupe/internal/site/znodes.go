package site

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/quota"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
)

// superSession is a session of the super user.
type superSession struct {
	*client.Conn
	user string
}

// asSuperUser calls use with a session from the super user's context.
func (d *Deployment) asSuperUser(ctx context.Context, use func(context.Context, superSession) error) error {
	if !d.site.has(superContextFile) {
		return output.Errorf(output.InvalidConfig, "this needs a secureClientPort in %s, and a superUser with a password in %s", configFile, jaasFile)
	}
	flags := remote.ForContext(d.site.path(superContextFile))
	if _, err := flags.Select("", io.Discard); err != nil {
		return err
	}
	options, err := flags.ClientOptions(io.Discard)
	if err != nil {
		return err
	}
	options.Servers = flags.Context().Addresses
	connecting, cancel := context.WithTimeout(ctx, d.options.Wait)
	defer cancel()
	conn, err := client.Dial(connecting, options)
	if err != nil {
		return fmt.Errorf("this machine must reach the servers' client ports: %w", err)
	}
	err = conn.Sync(ctx, "/")
	if err == nil {
		err = use(ctx, superSession{conn, d.site.config.superUsers()[0]})
	}
	if err != nil {
		conn.Abandon()
		return err
	}
	return conn.Close(ctx)
}

// closedACL keeps a team from deleting the znodes of the others, which the parent's ACL decides.
func (s superSession) closedACL() []wire.ACL {
	return []wire.ACL{{Perms: wire.PermAll, ID: saslID(s.user)}, {Perms: wire.PermRead, ID: wire.OpenACL[0].ID}}
}

func closeRoot(ctx context.Context, s superSession) error {
	for _, path := range []string{"/", "/zookeeper", quota.Root} {
		if _, err := s.SetACL(ctx, path, s.closedACL(), client.AnyVersion); err != nil {
			return err
		}
	}
	return nil
}

// entryOf returns the ACL entry that allows what a grant allows.
func entryOf(g grants.Grant) wire.ACL {
	if g.Access == grants.ReadOnly {
		return wire.ACL{Perms: wire.PermRead, ID: g.Identity}
	}
	return wire.ACL{Perms: wire.PermAll, ID: g.Identity}
}

// withOwners adds to the ACL of a new znode the teams in whose subtrees it lies, so that it locks none of them out.
func withOwners(acl []wire.ACL, path string, granted []grants.Grant) []wire.ACL {
	for _, g := range granted {
		isOwner := g.Access == grants.ReadWrite && g.Identity.Scheme == "sasl" && g.Path != "/" && isWithin(path, g.Path)
		if isOwner && !slices.Contains(acl, entryOf(g)) {
			acl = append(acl, entryOf(g))
		}
	}
	return acl
}

// ancestorsOf returns a znode's ancestors, beginning with "/".
func ancestorsOf(path string) []string {
	if path == "/" {
		return nil
	}
	parent, _ := wire.SplitPath(path)
	return append(ancestorsOf(parent), parent)
}

// prepareSubtree creates the root of a grant, and its missing ancestors. It reports whether the root is new.
func (s superSession) prepareSubtree(ctx context.Context, g grants.Grant, granted []grants.Grant, isEnforced bool) (isNew bool, err error) {
	for _, path := range ancestorsOf(g.Path) {
		if _, err := s.createIfMissing(ctx, path, withOwners(s.closedACL(), path, granted)); err != nil {
			return false, err
		}
	}
	if isEnforced {
		isNew, err = s.createIfMissing(ctx, g.Path, wire.OpenACL)
	} else if isNew, err = s.createIfMissing(ctx, g.Path, withOwners([]wire.ACL{entryOf(g)}, g.Path, granted)); err == nil {
		err = s.addToACL(ctx, g.Path, entryOf(g))
	}
	if err != nil || g.Access == grants.ReadOnly {
		return isNew, err
	}
	return isNew, s.admitToClosedZnodes(ctx, g, granted)
}

func (s superSession) createIfMissing(ctx context.Context, path string, acl []wire.ACL) (isNew bool, err error) {
	if path == "/" {
		return false, nil
	}
	if _, err = s.Create(ctx, path, nil, acl, wire.ModePersistent); errors.Is(err, wire.NodeExists) {
		return false, nil
	}
	return err == nil, err
}

// admitToClosedZnodes lets a team write to the znodes of its subtree that were closed before it came. For example,
// 'user add reports --read /shop/rates' has closed /shop, which 'user add shop --grant /shop' then gives away.
func (s superSession) admitToClosedZnodes(ctx context.Context, g grants.Grant, granted []grants.Grant) error {
	paths := []string{g.Path}
	for _, other := range granted {
		for _, path := range ancestorsOf(other.Path) {
			if isWithin(path, g.Path) && !slices.Contains(paths, path) {
				paths = append(paths, path)
			}
		}
	}
	closed := s.closedACL()
	for _, path := range paths {
		acl, _, err := s.GetACL(ctx, path)
		isClosed := len(acl) >= len(closed) && slices.Equal(acl[:len(closed)], closed)
		if isClosed && !isWithin(path, "/zookeeper") {
			err = s.addToACL(ctx, path, entryOf(g))
		}
		if err != nil && !errors.Is(err, wire.NoNode) {
			return err
		}
	}
	return nil
}

// otherWriters returns whom a znode's ACL allows a change, besides a user and the super user.
func (s superSession) otherWriters(ctx context.Context, path, user string) (others []wire.ID, err error) {
	acl, _, err := s.GetACL(ctx, path)
	if errors.Is(err, wire.NoNode) {
		return nil, nil
	}
	for _, entry := range acl {
		if entry.Perms&^wire.PermRead != 0 && !isIdentityOf(entry.ID, user) && !isIdentityOf(entry.ID, s.user) {
			others = append(others, entry.ID)
		}
	}
	return others, err
}

// addToACL gives an identity permissions on a znode, and takes none away.
func (s superSession) addToACL(ctx context.Context, path string, entry wire.ACL) error {
	acl, stat, err := s.GetACL(ctx, path)
	if err != nil || slices.Contains(acl, entry) {
		return err
	}
	_, err = s.SetACL(ctx, path, append(acl, entry), stat.Aversion)
	return err
}

func (s superSession) deleteSubtree(ctx context.Context, path string) error {
	edit := treeedit.Edit{
		Root:          path,
		Scope:         treeedit.Everything,
		MayDeleteRoot: true,
		Permits:       func(string, []wire.ACL, wire.Perm) (bool, error) { return true, nil },
		Excludes:      func(string) bool { return false },
		MaxPlanBytes:  1 << 30,
		MaxBatchBytes: 64 << 10,
		OnProgress:    func(treeedit.Totals) error { return nil },
	}
	plan, err := edit.Survey(ctx, s.Conn)
	if err == nil {
		err = plan.Apply(ctx)
	}
	if err != nil && !errors.Is(err, wire.NoNode) {
		return err
	}
	switch _, err := s.Exists(ctx, path, false); {
	case err == nil:
		return fmt.Errorf("%s still exists: somebody writes to it", path)
	case errors.Is(err, wire.NoNode):
		return nil
	default:
		return err
	}
}

// isWithin reports whether path is root or one of its descendants.
func isWithin(path, root string) bool {
	return root == "/" || path == root || strings.HasPrefix(path, root+"/")
}
