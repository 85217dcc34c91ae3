package cli

import (
	"errors"
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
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

// aclOutcome has the errors of one znode in a recursive setAcl.
type aclOutcome struct{ list, set error }

// setSubtreeACL lists each znode before it sets the ACL, which may take the caller's access away, and if need be
// afterwards, because the ACL may also grant it.
func setSubtreeACL(c *invocation, path string, acl []wire.ACL, version int32) error {
	if _, _, err := c.Get(c.ctx, path, false); err != nil {
		return zkCliError(err, path)
	}
	conn, err := c.Wait(c.ctx)
	if err != nil {
		return zkCliError(err, path)
	}
	list := func(e *treewalk.Entry[aclOutcome]) []wire.Request {
		return []wire.Request{&wire.GetChildren{Path: e.Path, WithStat: true}}
	}
	onList := func(e *treewalk.Entry[aclOutcome], reply client.Reply) {
		var body wire.Body
		body, e.Value.list = reply.Body()
		if children, ok := body.(*wire.NamesStatReply); ok {
			for _, name := range slices.Sorted(slices.Values(children.Names)) {
				e.AddChild(name)
			}
		}
	}
	set := func(e *treewalk.Entry[aclOutcome]) []wire.Request {
		return []wire.Request{&wire.SetACL{Path: e.Path, ACL: acl, Version: version}}
	}
	read := func(batch []*treewalk.Entry[aclOutcome]) error {
		if err := treewalk.Pipeline(c.ctx, conn, batch, list, onList); err != nil {
			return err
		}
		if err := treewalk.Pipeline(c.ctx, conn, batch, set, func(e *treewalk.Entry[aclOutcome], reply client.Reply) { e.Value.set = reply.Err() }); err != nil {
			return err
		}
		unlisted := slices.DeleteFunc(slices.Clone(batch), func(e *treewalk.Entry[aclOutcome]) bool { return !errors.Is(e.Value.list, wire.NoAuth) })
		return treewalk.Pipeline(c.ctx, conn, unlisted, list, onList)
	}
	const batchSize = 500
	refused := 0
	var unlisted error
	err = treewalk.Walk(&treewalk.Entry[aclOutcome]{Path: path}, batchSize, read, func(e *treewalk.Entry[aclOutcome]) error {
		if e.Value.set != nil {
			c.warn(fmt.Sprint(zkCliError(e.Value.set, e.Path)))
			refused++
		}
		if unlisted == nil && !errors.Is(e.Value.list, wire.NoNode) {
			unlisted = zkCliError(e.Value.list, e.Path)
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
