package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
)

var writeCommands = map[string]command{
	"create":    {usage: "[-s] [-e] [-c] [-t ttl] [-b] [-p] path [data] [acl]", path: explicitPath, flags: flagSet{letters: "sect:bp"}, min: 1, max: -1, run: create},
	"set":       {usage: "path data [-s] [-v version] [-b]", path: explicitPath, flags: flagSet{letters: "sv:b"}, min: 2, max: -1, run: set, options: setOptions},
	"delete":    {usage: "[-v version] path", path: explicitPath, flags: flagSet{letters: "v:"}, min: 1, max: -1, run: deleteNode},
	"deleteall": {usage: "path [-b batch size]", path: explicitPath, flags: flagSet{letters: "b:"}, min: 1, max: -1, run: deleteAll},
	"setAcl":    {usage: "[-s] [-v version] [-R] path acl", path: explicitPath, flags: flagSet{letters: "sv:R"}, min: 2, max: -1, run: setACL},
}

const setOptions = `
 -b         Supply data in base64 format
 -s         Print znode stats additionally
 -v <arg>   Set with an expected version
`

// maxTTL is the longest time to live in milliseconds. Servers store it in 40 bits.
const maxTTL = 1<<40 - 1

// createMode returns the mode and the time to live from the flags of create.
func (c *invocation) createMode() (mode wire.CreateMode, ttl time.Duration, err error) {
	ephemeral, sequential, container := c.hasFlag('e'), c.hasFlag('s'), c.hasFlag('c')
	if container && (ephemeral || sequential) {
		return 0, 0, usageErrorf("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.")
	}
	if c.hasFlag('t') {
		ms, err := strconv.ParseInt(c.flags['t'], 10, 64)
		switch {
		case err != nil:
			return 0, 0, usageErrorf("-t argument must be a long value")
		case ephemeral:
			return 0, 0, usageErrorf("TTLs cannot be used with Ephemeral znodes")
		case container:
			return 0, 0, usageErrorf("TTLs cannot be used with Container znodes")
		case ms <= 0 || ms > maxTTL:
			return 0, 0, usageErrorf("ttl must be positive and cannot be larger than: %d", int64(maxTTL))
		case sequential:
			return wire.ModeTTLSequential, time.Duration(ms) * time.Millisecond, nil
		}
		return wire.ModeTTL, time.Duration(ms) * time.Millisecond, nil
	}
	switch {
	case container:
		return wire.ModeContainer, 0, nil
	case ephemeral && sequential:
		return wire.ModeEphemeralSequential, 0, nil
	case ephemeral:
		return wire.ModeEphemeral, 0, nil
	case sequential:
		return wire.ModePersistentSequential, 0, nil
	}
	return wire.ModePersistent, 0, nil
}

func create(c *invocation) error {
	mode, ttl, err := c.createMode()
	if err != nil {
		return err
	}
	path := c.args[0]
	var data []byte
	var explicit []wire.ACL
	c.setField("path", path)
	if len(c.args) > 1 {
		data, err = c.decodeData(c.args[1])
		if err != nil {
			return err
		}
	}
	if len(c.args) > 2 {
		explicit = c.parseACL(c.args[2])
	}
	// The path of a sequential znode is validated with a digit appended, so it may end with a slash.
	whole := path
	if mode.Sequential() {
		whole += "1"
	}
	if err := checkPath(whole); err != nil {
		return err
	}
	if len(c.args) > 2 && len(explicit) == 0 {
		return zkCliError(wire.InvalidACL, path)
	}
	acl := explicit
	if acl == nil && c.shell.asZkCli {
		acl = wire.OpenACL
	}
	made, err := c.createOne(path, data, acl, mode, ttl)
	if errors.Is(err, wire.NoNode) && c.hasFlag('p') {
		if err := c.createParents(path, explicit); err != nil {
			return err
		}
		made, err = c.createOne(path, data, acl, mode, ttl)
	}
	if errors.Is(err, wire.NodeExists) && c.hasFlag('p') && len(c.args) == 1 && mode == wire.ModePersistent {
		return nil // like mkdir -p, succeed if the znode exists
	}
	if errors.Is(err, wire.NoNode) {
		return c.noParentError(path)
	}
	if err != nil {
		return zkCliError(err, path)
	}
	c.line("Created %s", made)
	c.setField("path", made)
	return nil
}

// createOne creates a znode, with its parent's ACL unless one is given.
func (c *invocation) createOne(path string, data []byte, acl []wire.ACL, mode wire.CreateMode, ttl time.Duration) (made string, err error) {
	err = withACLOfNewZnode(c, c.API, path, acl, func(acl []wire.ACL) (err error) {
		if mode.TTL() {
			made, _, err = c.CreateTTL(c.ctx, path, data, acl, mode, ttl)
		} else {
			made, err = c.Create(c.ctx, path, data, acl, mode)
		}
		return err
	})
	if errors.Is(err, client.ErrACLNotCopied) && !mode.Sequential() {
		if _, statErr := c.Exists(c.ctx, path, false); statErr == nil { // an existing znode needs no ACL
			return "", wire.NodeExists
		}
	}
	return made, err
}

// createParents creates the missing ancestors of a path. It works upwards, since creating an ancestor that exists
// may be refused with NoAuth. They inherit their ACL, and get the znode's explicit one, if any, where they cannot.
func (c *invocation) createParents(path string, explicit []wire.ACL) error {
	parent := path[:strings.LastIndexByte(path, '/')]
	if parent == "" {
		return c.noParentError(path)
	}
	create := func() error {
		err := createInheriting(c, c.API, parent, nil, nil)
		if errors.Is(err, client.ErrACLNotCopied) && explicit != nil {
			return createInheriting(c, c.API, parent, nil, explicit)
		}
		return err
	}
	err := create()
	if errors.Is(err, wire.NoNode) {
		if err := c.createParents(parent, explicit); err != nil {
			return err
		}
		err = create()
	}
	if errors.Is(err, wire.NodeExists) { // another client was faster
		return nil
	}
	return zkCliError(err, parent)
}

// noParentError returns the error for a path whose parent does not exist.
func (c *invocation) noParentError(path string) error {
	missing := "create its parent " + path[:strings.LastIndexByte(path, '/')] + " first"
	if strings.LastIndexByte(path, '/') == 0 { // the parent is the root, which can be missing only if the chroot znode does not exist
		missing = "create " + c.shell.chroot + " first, which --server names"
	}
	return &commandError{"Node does not exist: " + path + "; " + missing, output.CodeOf(wire.NoNode)}
}

// version returns the value of -v, or AnyVersion without that flag.
func (c *invocation) version() (int32, error) {
	if !c.hasFlag('v') {
		return client.AnyVersion, nil
	}
	v, err := strconv.ParseInt(c.flags['v'], 10, 32)
	if err != nil {
		return 0, severityError{usageErrorf("-v argument must be an int value"), severityFatal}
	}
	return int32(v), nil
}

// pathAndVersion returns the path and the expected version of a znode to change.
func (c *invocation) pathAndVersion() (path string, version int32, err error) {
	version, err = c.version()
	if err == nil {
		path, err = c.path()
	}
	return path, version, err
}

// printChanged prints the result of the commands set and setAcl.
func (c *invocation) printChanged(path string, st wire.Stat, err error) error {
	if err != nil {
		return zkCliError(err, path)
	}
	if c.hasFlag('s') {
		c.printStat(st)
	}
	return nil
}

func set(c *invocation) error {
	path, version, err := c.pathAndVersion()
	if err != nil {
		return err
	}
	if len(c.args) > 2 && !c.shell.asZkCli {
		return usageErrorf("Nothing was stored, because the data has several words; put it in quotes, as in: set /a '{\"x\": 2}'")
	}
	data, err := c.decodeData(c.args[1])
	if err != nil {
		return err
	}
	st, err := c.Set(c.ctx, path, data, version)
	if ignored := len(c.args) - 2; err == nil && ignored > 0 {
		c.warn(fmt.Sprintf("warning: only the first word was stored, and %d more ignored; put data with spaces in quotes, as in: set /a '{\"x\": 2}'", ignored))
	}
	return c.printChanged(path, st, err)
}

func deleteNode(c *invocation) error {
	if len(c.args) > 1 {
		c.warn("'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.")
		c.flags['v'] = c.args[1]
	}
	path, version, err := c.pathAndVersion()
	if err != nil {
		return err
	}
	return zkCliError(c.Delete(c.ctx, path, version), path)
}

// defaultBatch is the number of znodes that deleteall deletes per multi request. Other clients' writes can run between
// batches, and the audit log names each znode. Keeper's removeRecursive request offers neither, so it is used only if
// the user asks for larger batches.
const defaultBatch = 1000

func deleteAll(c *invocation) error {
	batch := defaultBatch
	if c.hasFlag('b') {
		n, err := strconv.ParseInt(c.flags['b'], 10, 32)
		if err != nil {
			return usageErrorf("-b argument must be an int value")
		}
		batch = max(int(n), 1)
	}
	path, err := c.path()
	if err != nil {
		return err
	}
	l := &lister{invocation: c, noticesOmissions: true}
	l.prefetch(path)
	tree, err := l.breadthFirst(path)
	if err != nil {
		return err
	}
	if len(tree) > defaultBatch && len(tree) <= batch && l.features&wire.FeatureRemoveRecursive != 0 {
		// A recursive removal needs more permissions than single deletes. If it is refused, nothing has changed, and
		// single deletes follow.
		_, err := c.Do(c.ctx, &wire.RemoveRecursive{Path: path, Limit: uint32(len(tree))})
		if err == nil {
			c.setField("deleted", len(tree))
			return nil
		}
		if client.OutcomeUnknown(err) {
			return zkCliError(err, path)
		}
	}
	deleted := 0
	limits := treeedit.BatchLimits{Deletes: batch, Bytes: treeedit.DefaultBatchBytes}
	err = treeedit.DeleteAll(c.ctx, c.API, tree, limits, func(some []string, outcome error) error {
		if outcome == nil {
			deleted += len(some)
		}
		return nil // like zkCli, go on with the next batch
	})
	c.setField("deleted", deleted)
	if err != nil || deleted < len(tree) {
		return failedAtServer("Failed to delete some node(s) in the subtree!")
	}
	return nil
}
