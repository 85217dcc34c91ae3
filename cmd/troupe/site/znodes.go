package site

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"troupe/cmd/troupe/cmdutil/output"
	"troupe/cmd/troupe/cmdutil/quota"
	"troupe/cmd/troupe/cmdutil/remote"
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

// createRoot creates the root of a team's subtree, and its missing ancestors. It reports whether the root is new.
func (s superSession) createRoot(ctx context.Context, path string, acl []wire.ACL) (isNew bool, err error) {
	if path == "/" {
		return false, nil
	}
	parent, _ := wire.SplitPath(path)
	if _, err := s.createRoot(ctx, parent, s.closedACL()); err != nil {
		return false, err
	}
	if _, err = s.Create(ctx, path, nil, acl, wire.ModePersistent); errors.Is(err, wire.NodeExists) {
		return false, nil
	}
	return err == nil, err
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
