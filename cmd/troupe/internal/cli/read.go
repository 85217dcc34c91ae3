package cli

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
)

var readCommands = map[string]command{
	"ls":                   {usage: "[-s] [-w] [-R] path", path: optionalPath, flags: flagSet{letters: "?swR"}, max: -1, run: ls},
	"get":                  {usage: "[-s] [-w] [-b] [-x] path", path: optionalPath, flags: flagSet{letters: "swbx"}, min: 1, max: -1, run: get, options: getOptions},
	"stat":                 {usage: "[-w] path", path: optionalPath, flags: flagSet{letters: "w"}, min: 1, max: -1, run: stat},
	"du":                   {usage: "[-s] [-n] path", path: optionalPath, flags: flagSet{letters: "sn"}, min: 1, max: 1, run: du},
	"getAcl":               {usage: "[-s] path", path: optionalPath, flags: flagSet{letters: "s"}, min: 1, max: -1, run: getACL},
	"getEphemerals":        {usage: "path", path: explicitPath, max: -1, run: getEphemerals},
	"getAllChildrenNumber": {usage: "path", path: optionalPath, min: 1, max: -1, run: getAllChildrenNumber},
	"find": {usage: "path [-name pattern] [-data text] [-i] [-limit count]", path: optionalPath, min: 1, max: 2, streams: true, run: find,
		flags: flagSet{letters: "i", longNames: []string{"name", "data", "limit"}}},
}

const getOptions = `
 -b   Output data in base64 format
 -s   Print znode stats additionally
 -w   Watch for changes on the znode
 -x   Output data in hexdump format
`

// acceptOldWatch accepts zkCli's deprecated syntax "path watch" as "-w path", and prints a warning.
func (c *invocation) acceptOldWatch(name, now string) {
	if len(c.args) > 1 {
		c.warn(fmt.Sprintf("'%s path [watch]' has been deprecated. Please use '%s' instead.", name, now))
		c.flags['w'] = ""
	}
}

func ls(c *invocation) error {
	if c.hasFlag('?') {
		c.line("usage: ls [options] path\n -?   help\n -R   recurse\n -s   stat\n -w   watch")
	}
	if len(c.args) == 0 {
		return c.usage
	}
	c.acceptOldWatch("ls", "ls [-w] path")
	path, err := c.path()
	if err != nil {
		return err
	}
	if c.hasFlag('R') {
		return lsRecursive(c, path)
	}
	children, st, err := c.Children(c.ctx, path, c.hasFlag('w'))
	if err != nil {
		return zkCliError(err, path)
	}
	slices.Sort(children)
	c.line("[%s]", strings.Join(c.out.formatNames(children), ", "))
	c.setField("children", append([]string{}, children...))
	if c.hasFlag('s') {
		c.printStat(st)
	}
	return nil
}

// lsRecursive prints a znode and each descendant, children before grandchildren. Znodes that are deleted concurrently may
// be skipped.
func lsRecursive(c *invocation, root string) error {
	c.setField("paths", []any{})
	l := &lister{invocation: c, setsWatches: c.hasFlag('w'), sortsNames: true}
	l.prefetch(root)
	if _, _, err := c.Get(c.ctx, root, l.setsWatches); err != nil {
		return zkCliError(err, root)
	}
	c.line("%s", root)
	c.add("paths", root)
	escaped := map[string]string{} // the printed form of the paths that are not printed as they are
	return l.walk(root, func(parent string, z listing) error {
		if z.err != nil && !errors.Is(z.err, wire.NoNode) {
			return zkCliError(z.err, parent)
		}
		shownParent := cmp.Or(escaped[parent], parent)
		for i, text := range c.out.formatNames(z.names) {
			path, shown := childPath(parent, z.names[i]), childPath(shownParent, text)
			if shown != path {
				escaped[path] = shown
			}
			c.line("%s", shown)
			c.add("paths", path)
		}
		return nil
	})
}

func get(c *invocation) error {
	c.acceptOldWatch("get", "get [-s] [-w] path")
	path, err := c.path()
	if err != nil {
		return err
	}
	b, st, err := c.Get(c.ctx, path, c.hasFlag('w'))
	if err != nil {
		return zkCliError(err, path)
	}
	switch {
	case c.hasFlag('x'):
		c.printEncoded(b, hexDump)
	case c.hasFlag('b'):
		c.printEncoded(b, base64.StdEncoding.EncodeToString)
	default:
		c.data(b)
	}
	if c.hasFlag('s') {
		c.printStat(st)
	}
	return nil
}

func stat(c *invocation) error {
	c.acceptOldWatch("stat", "stat [-w] path")
	path, err := c.path()
	if err != nil {
		return err
	}
	st, err := c.Exists(c.ctx, path, c.hasFlag('w'))
	if err != nil {
		return zkCliError(err, path)
	}
	c.printStat(st)
	return nil
}

func getACL(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	acl, st, err := c.GetACL(c.ctx, path)
	if err != nil {
		return zkCliError(err, path)
	}
	c.setField("acl", []any{})
	for _, a := range acl {
		c.line("'%s,'%s\n: %s", aclEscaper(a.ID.Scheme), aclEscaper(a.ID.ID), a.Perms.Letters())
		c.add("acl", map[string]string{"scheme": a.ID.Scheme, "id": a.ID.ID, "perms": a.Perms.Letters()})
	}
	if c.hasFlag('s') {
		c.printStat(st)
	}
	return nil
}

// aclEscaper escapes the characters that are special in zkCli's output format for ACLs.
var aclEscaper = strings.NewReplacer("\x00", "%00", "\n", "%0A", "\r", "%0D", ",", "%2C", "}", "%7D", "%", "%25").Replace

func getEphemerals(c *invocation) error {
	prefix := "/"
	if len(c.args) > 0 {
		prefix = c.args[0]
	}
	if err := checkPath(prefix); err != nil {
		return err
	}
	paths, err := c.Ephemerals(c.ctx, prefix)
	if err != nil {
		return zkCliError(err, prefix)
	}
	c.line("[%s]", strings.Join(paths, ", "))
	c.setField("paths", append([]string{}, paths...))
	return nil
}

func getAllChildrenNumber(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	n, err := c.AllChildrenNumber(c.ctx, path)
	if err != nil {
		return zkCliError(err, path)
	}
	c.line("%d", n)
	c.setField("number", n)
	return nil
}
