package cli

import (
	"cmp"
	"errors"
	"path"
	"strings"

	"troupe/wire"
)

// pathArgument says whether a command's first argument is a znode's path, which may be relative after a cd.
type pathArgument int

const (
	noPath       pathArgument = iota
	explicitPath              // a cd gives it no default, as for every command that changes something
	optionalPath              // after a cd, the default is the working znode
)

// cd changes the working znode.
func cd(c *invocation) error {
	target := "/"
	if len(c.args) > 0 {
		target = c.args[0]
	}
	if target != "" {
		target = path.Clean(absolutePath(cmp.Or(c.shell.workingPath, "/"), target))
	}
	c.setField("path", target)
	if err := checkPath(target); err != nil {
		return err
	}
	if c.shell.hasFailedCd && len(c.args) > 0 && isRelative(c.args[0]) {
		return errAfterFailedCd
	}
	// The children of an unreadable znode may be readable.
	if _, err := c.Exists(c.ctx, target, false); err != nil && !errors.Is(err, wire.NoAuth) {
		return zkCliError(err, target)
	}
	c.shell.workingPath = target
	return nil
}

// errAfterFailedCd keeps a script, which goes on after an error, from running "deleteall tmp" in the wrong place.
var errAfterFailedCd = usageErrorf("Path must start with / character, because the last cd has failed")

// noteCd records the outcome of a command, if that is a script's cd.
func (s *shell) noteCd(command string, err error) {
	if command == "cd" && !s.interactive {
		s.hasFailedCd = err != nil
	}
}

func isRelative(p string) bool { return p != "" && p[0] != '/' }

// absolutePath resolves a relative path. It leaves an empty one invalid.
func absolutePath(working, p string) string {
	if !isRelative(p) {
		return p
	}
	return path.Join(working, p)
}

// resolvePath makes a command's path absolute. Before the first cd it does nothing, so a relative path is an error, as in zkCli.
func (s *shell) resolvePath(name string, p *parsedArgs) error {
	kind := commands[name].path
	if s.workingPath == "" || kind == noPath {
		return nil
	}
	if len(p.args) == 0 && kind == optionalPath {
		p.args = []string{"."}
	}
	if len(p.args) == 0 || !isRelative(p.args[0]) {
		return nil
	}
	if s.hasFailedCd {
		return errAfterFailedCd
	}
	isNumberedChild := name == "create" && p.hasFlag('s') && strings.HasSuffix(p.args[0], "/")
	p.args[0] = absolutePath(s.workingPath, p.args[0])
	if isNumberedChild {
		p.args[0] = childPath(p.args[0], "")
	}
	return nil
}
