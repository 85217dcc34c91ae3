package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/acltext"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
)

func put(c *invocation) error {
	path, version, err := c.pathAndVersion()
	if err != nil {
		return err
	}
	var acl []wire.ACL // nil to inherit
	if text, ok := c.longFlags["acl"]; ok {
		if version != client.AnyVersion {
			return usageErrorf("--acl cannot be combined with -v; use setAcl")
		}
		if acl, err = acltext.Parse(text); err != nil {
			return usageErrorf("%v", err)
		}
	}
	// A command that fails leaves an empty pipe or file.
	if _, allowed := c.longFlags["allow-empty"]; c.dataWasInput && c.args[1] == "" && !allowed {
		return usageErrorf("Nothing was stored, because the input is empty. To store it anyway, pass --allow-empty")
	}
	return store(c, path, []byte(c.args[1]), version, acl)
}

// store sets a znode's data, and creates the znode if any version will do. Without an ACL, a new znode inherits its parent's.
func store(c *invocation, path string, data []byte, version int32, acl []wire.ACL) error {
	for { // another client may create or delete the znode, or a parent, between two requests
		err := overwrite(c, path, data, version, acl)
		if !errors.Is(err, wire.NoNode) || version != client.AnyVersion {
			return putError(err, path, len(data))
		}
		err = createInheriting(c, c.API, path, data, acl)
		switch {
		case errors.Is(err, wire.NoNode):
			if err := c.createParents(path, acl); err != nil {
				return err
			}
		case !errors.Is(err, wire.NodeExists):
			return putError(err, path, len(data))
		}
	}
}

// createInheriting creates a persistent znode, with its parent's ACL unless one is given.
func createInheriting(c *invocation, api client.API, path string, data []byte, acl []wire.ACL) error {
	return withACLOfNewZnode(c, api, path, acl, func(acl []wire.ACL) error {
		_, err := api.Create(c.ctx, path, data, acl, wire.ModePersistent)
		return err
	})
}

// withACLOfNewZnode calls create with an explicit ACL or, if that is nil, with the inherited one.
func withACLOfNewZnode(c *invocation, api client.API, path string, explicit []wire.ACL, create func([]wire.ACL) error) error {
	if explicit != nil {
		return create(explicit)
	}
	if c.State() != client.ConnectedReadOnly { // the previous command may have created or protected the parent through another server
		if err := api.Sync(c.ctx, cmp.Or(strings.TrimSuffix(path, "/"), "/")); err != nil {
			return err
		}
	}
	if path == "/" && c.shell.chroot != "" { // the parent is outside the chroot
		api = api.Absolute()
		path = c.shell.chroot
	}
	parent := path[:max(strings.LastIndexByte(path, '/'), 1)]
	return api.CreateInheriting(c.ctx, parent, client.Inheritance{}, create)
}

// overwrite sets the data of an existing znode, and its ACL if one is given. No multi can do both. So the ACL comes first
// if it may hide the data, and otherwise last, because it may forbid the write.
func overwrite(c *invocation, path string, data []byte, version int32, acl []wire.ACL) error {
	isSecret := acl != nil && wire.PermsOfAnybody(acl)&wire.PermRead == 0
	if isSecret {
		if err := ensureACL(c, path, acl); err != nil {
			return err
		}
	}
	if _, err := c.Set(c.ctx, path, data, version); err != nil || acl == nil || isSecret {
		return err
	}
	return ensureACL(c, path, acl)
}

// ensureACL sets an ACL. It also succeeds if the caller may not, because an earlier put has left an ACL without the permission a.
func ensureACL(c *invocation, path string, wanted []wire.ACL) error {
	_, refusal := c.SetACL(c.ctx, path, wanted, client.AnyVersion)
	if !errors.Is(refusal, wire.NoAuth) {
		return refusal
	}
	existing, _, err := c.GetACL(c.ctx, path)
	if err != nil {
		return err
	}
	for _, has := range existing {
		if !slices.ContainsFunc(wanted, func(want wire.ACL) bool {
			isUser := has.ID.Scheme != "world" && has.ID.Scheme != "ip"
			isMaskOf := has.ID.IsMasked() && strings.HasPrefix(want.ID.ID, strings.TrimSuffix(has.ID.ID, "x"))
			return want.Perms == has.Perms && (want.ID == has.ID || isMaskOf || want.ID.Scheme == "auth" && isUser)
		}) {
			return refusal
		}
	}
	return nil
}

// putError is like zkCliError, but also names the likely cause if a large write has ended the connection.
func putError(err error, path string, dataBytes int) error {
	const defaultMaxRequestBytes, headerBytes = 1<<20 - 1, 64
	isLarge := headerBytes+len(path)+dataBytes > defaultMaxRequestBytes
	if !isLarge || !errors.Is(err, client.ErrConnectionLost) {
		return zkCliError(err, path)
	}
	text := fmt.Sprintf("%v; the data has %d bytes, and a server disconnects a client whose request exceeds jute.maxbuffer, by default 1 MiB",
		zkCliError(err, path), dataBytes)
	return &commandError{text, output.CodeOf(wire.ConnectionLoss)}
}
