package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"troupe/cmd/troupe/cmdutil/acltext"
	"troupe/cmd/troupe/cmdutil/output"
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
	if err := refuseMistake(c, path, c.args[1]); err != nil {
		return err
	}
	return store(c, path, []byte(c.args[1]), version, acl)
}

// refuseMistake returns an error for a value that is probably not the one that the user means to store.
func refuseMistake(c *invocation, path, value string) error {
	if !c.dataWasInput {
		if value == "-" {
			return usageErrorf("Nothing was stored. To store the standard input, leave out the hyphen. To store a hyphen, use set or create")
		}
		if info, err := os.Stat(value); err == nil && info.Mode().IsRegular() {
			return usageErrorf("Nothing was stored, because %q is the name of a file. To store its content, run: troupe cli put PATH <FILE. "+
				"To store the name itself, run: printf %%s NAME | troupe cli put PATH, or use set or create", value)
		}
		return nil
	}
	if value != "" {
		return nil
	}
	// A command that fails leaves an empty pipe or file. Only /dev/null may stand for an empty znode, if that empties none.
	if isNullDevice(c.shell.dataInput) {
		switch old, err := c.Exists(c.ctx, path, false); {
		case errors.Is(err, wire.NoNode), err == nil && old.DataLength == 0:
			return nil
		case err != nil && !errors.Is(err, wire.NoAuth):
			return zkCliError(err, path)
		}
	}
	return usageErrorf("Nothing was stored, because the input is empty. To store an empty value, run: troupe cli put PATH ''")
}

func isNullDevice(in io.Reader) bool {
	file, ok := in.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return err == nil && nullErr == nil && os.SameFile(info, null)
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
func createInheriting(c *invocation, api client.API, path string, data []byte, acl []wire.ACL) (err error) {
	if acl == nil {
		parent := path[:max(strings.LastIndexByte(path, '/'), 1)]
		if acl, err = api.ChildACL(c.ctx, parent); errors.Is(err, wire.NoAuth) {
			return &commandError{fmt.Sprintf("%v; the ACL of %s is hidden from an anonymous client, so pass --auth, or an explicit ACL",
				zkCliError(err, path), parent), output.CodeOf(err)}
		} else if err != nil {
			return err
		}
	}
	_, err = api.Create(c.ctx, path, data, acl, wire.ModePersistent)
	return err
}

// overwrite sets the data of an existing znode, and its ACL if one is given. No multi can do both. So the ACL comes first
// if it may hide the data, and otherwise last, because it may forbid the write.
func overwrite(c *invocation, path string, data []byte, version int32, acl []wire.ACL) error {
	isSecret := acl != nil && acltext.PermsOfAnybody(acl)&wire.PermRead == 0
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
