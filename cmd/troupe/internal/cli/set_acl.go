package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
	"troupe/wire/treewalk"
)

func setACL(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	acl := c.parseACL(c.args[1])
	version, err := c.version()
	if err != nil {
		return err
	}
	if len(acl) == 0 {
		return zkCliError(wire.InvalidACL, path)
	}
	if !c.hasFlag('R') {
		st, err := c.SetACL(c.ctx, path, acl, version)
		return c.printChanged(path, st, err)
	}
	return setSubtreeACL(c, path, acl, version)
}

// aclOutcome is what has happened to one znode in a recursive setAcl.
type aclOutcome struct {
	list, set error
	isListed  bool
	names     []string
	cversion  int32      // as of that listing
	previous  []wire.ACL // nil if it was not read
	isStaged  bool       // the znode has the staging ACL
	// hasUnknownChildren means that children came or went after the listing, and before the ACL kept their creators out.
	hasUnknownChildren bool
}

// subtreeACL sets the ACL of a subtree. It lists a znode only after the change, because until then other clients may create
// children. If the new ACL keeps the caller from listing, a staging ACL comes first, which also has the previous permissions
// to read and administer.
type subtreeACL struct {
	*invocation
	conn    *client.Conn
	acl     []wire.ACL
	version int32

	mayList bool                        // the caller may list a znode that has the new ACL
	probed  *treewalk.Entry[aclOutcome] // the leaf that has got the new ACL before the walk; nil if there is none
}

func setSubtreeACL(c *invocation, path string, acl []wire.ACL, version int32) error {
	_, stat, err := c.Get(c.ctx, path, false)
	if err != nil {
		return zkCliError(err, path)
	}
	conn, err := c.Wait(c.ctx)
	if err != nil {
		return zkCliError(err, path)
	}
	if stat.NumChildren > 0 && !c.shell.asZkCli { // as zkCli.sh, the shell sends only the requests of zkCli.sh
		if features, _ := conn.Features(c.ctx); features&wire.FeatureCheckNotExists != 0 { // only Troupe; the walk meets any error too
			defer treeedit.MarkChange(c.ctx, conn, path)()
		}
	}
	s := &subtreeACL{invocation: c, conn: conn, acl: acl, version: version}
	s.mayList = wire.PermsOfAnybody(acl)&wire.PermRead != 0 ||
		slices.ContainsFunc(acl, func(entry wire.ACL) bool { return entry.ID.Scheme == "auth" && entry.Perms&wire.PermRead != 0 })
	if !s.mayList {
		if err := s.probe(path); err != nil {
			return zkCliError(err, path)
		}
	}
	refused := 0
	var unlisted error
	err = treewalk.Walk(&treewalk.Entry[aclOutcome]{Path: path}, walkBatchSize, s.change, func(e *treewalk.Entry[aclOutcome]) error {
		if e.Value.set != nil && (e.Path == path || !errors.Is(e.Value.set, wire.NoNode)) {
			c.warn(fmt.Sprint(zkCliError(e.Value.set, e.Path)))
			refused++
		}
		switch {
		case unlisted != nil, errors.Is(e.Value.list, wire.NoNode):
		case e.Value.list != nil:
			unlisted = zkCliError(e.Value.list, e.Path)
		case e.Value.hasUnknownChildren:
			unlisted = failedAtServer("%s has got children meanwhile, which keep their ACL, because the new one does not let you list them", e.Path)
		}
		return nil
	})
	switch {
	case err != nil:
		return zkCliError(err, path)
	case unlisted == nil && refused > 0:
		return failedAtServer("%d znode(s) kept their ACL", refused)
	}
	return unlisted
}

// probe sets the ACL of one leaf, to learn whether the caller can still list it. Only the server knows that, since the caller
// may be a super user, and staging without need would raise every ACL version twice.
func (s *subtreeACL) probe(root string) error {
	leaf := []*treewalk.Entry[aclOutcome]{{Path: root}}
	for {
		if err := s.list(leaf); err != nil || leaf[0].Value.list != nil {
			return err
		}
		if len(leaf[0].Value.names) == 0 {
			break
		}
		leaf[0] = &treewalk.Entry[aclOutcome]{Path: childPath(leaf[0].Path, slices.Max(leaf[0].Value.names))} // a queue's last is the least likely to go
	}
	if err := s.setFinal(leaf); err != nil || leaf[0].Value.set != nil {
		return err
	}
	s.probed = leaf[0]
	_, _, err := s.conn.Children(s.ctx, s.probed.Path, false)
	s.mayList = err == nil
	if errors.As(err, new(wire.ErrorCode)) {
		return nil
	}
	return err
}

// change gives a batch of znodes the new ACL, and adds their children to the walk.
func (s *subtreeACL) change(batch []*treewalk.Entry[aclOutcome]) error {
	pending := slices.DeleteFunc(slices.Clone(batch), func(e *treewalk.Entry[aclOutcome]) bool {
		isProbed := s.probed != nil && e.Path == s.probed.Path
		if isProbed && !s.mayList {
			e.Value = s.probed.Value
		}
		return isProbed
	})
	var err error
	if s.mayList { // after an error, the connection or the context has ended, so the later steps send nothing
		err = cmp.Or(s.setFinal(pending), s.list(batch))
	} else {
		err = cmp.Or(s.stage(pending), s.list(pending), s.setFinal(pending))
	}
	for _, e := range batch {
		for _, name := range slices.Sorted(slices.Values(e.Value.names)) {
			e.AddChild(name)
		}
		e.Value.names = nil
	}
	return err
}

func (s *subtreeACL) list(batch []*treewalk.Entry[aclOutcome]) error {
	return treewalk.Pipeline(s.ctx, s.conn, batch, func(e *treewalk.Entry[aclOutcome]) []wire.Request {
		return []wire.Request{&wire.GetChildren{Path: e.Path, WithStat: true}}
	}, func(e *treewalk.Entry[aclOutcome], reply client.Reply) {
		var body wire.Body
		body, e.Value.list = reply.Body()
		if children, ok := body.(*wire.NamesStatReply); ok {
			e.Value.names = children.Names
			e.Value.cversion = children.Stat.Cversion
			e.Value.isListed = true
		}
	})
}

// stage ignores refusals. The final change meets them too, or notices the children that were created for lack of staging.
func (s *subtreeACL) stage(batch []*treewalk.Entry[aclOutcome]) error {
	err := treewalk.Pipeline(s.ctx, s.conn, batch, func(e *treewalk.Entry[aclOutcome]) []wire.Request {
		return []wire.Request{&wire.GetACL{Path: e.Path}}
	}, func(e *treewalk.Entry[aclOutcome], reply client.Reply) {
		body, _ := reply.Body()
		if previous, ok := body.(*wire.ACLReply); ok {
			e.Value.previous = previous.ACL
			if len(previous.ACL) == 0 { // ClickHouse Keeper's reply for an open znode
				e.Value.previous = wire.OpenACL
			}
		}
	})
	if err != nil {
		return err
	}
	return treewalk.Pipeline(s.ctx, s.conn, batch, func(e *treewalk.Entry[aclOutcome]) []wire.Request {
		staging := slices.Clone(s.acl)
		for _, entry := range e.Value.previous {
			if entry.Perms &= wire.PermRead | wire.PermAdmin; entry.Perms != 0 {
				staging = append(staging, entry)
			}
		}
		if len(staging) == len(s.acl) {
			return nil
		}
		return []wire.Request{&wire.SetACL{Path: e.Path, ACL: staging, Version: s.version}}
	}, func(e *treewalk.Entry[aclOutcome], reply client.Reply) { e.Value.isStaged = reply.Err() == nil })
}

func (s *subtreeACL) setFinal(batch []*treewalk.Entry[aclOutcome]) error {
	return treewalk.Pipeline(s.ctx, s.conn, batch, func(e *treewalk.Entry[aclOutcome]) []wire.Request {
		version := s.version
		if e.Value.isStaged && version != client.AnyVersion {
			version++
		}
		return []wire.Request{&wire.SetACL{Path: e.Path, ACL: s.acl, Version: version}}
	}, func(e *treewalk.Entry[aclOutcome], reply client.Reply) {
		var body wire.Body
		body, e.Value.set = reply.Body()
		if changed, ok := body.(*wire.StatReply); ok && e.Value.isListed && !e.Value.isStaged {
			e.Value.hasUnknownChildren = changed.Stat.Cversion != e.Value.cversion
		}
	})
}
