package cli

import (
	"context"
	"maps"
	"slices"

	"troupe/wire/client"
)

// command is one of the shell's commands.
type command struct {
	usage    string // the arguments as shown in the usage line, after the command's name
	options  string // explanation of the options in the usage line; may be empty
	flags    flagSet
	path     pathArgument
	min, max int  // number of arguments; a max of -1 means any number
	offline  bool // works without a connection
	streams  bool // the command may run until it is interrupted, like watch and find
	// prepare, if not nil, runs before the command waits for a connection, and before the request timeout starts.
	prepare func(*invocation) error
	run     func(*invocation) error
}

// invocation is one execution of a command. Session is nil for offline commands.
type invocation struct {
	ctx   context.Context
	shell *shell
	*client.Session
	*result
	*parsedArgs
	usage error // the error if the arguments are wrong

	dataWasInput bool // put has read its data from the standard input
}

// path returns the command's first argument, and an error if that is not a valid znode path. It also sets "path" in the
// JSON result.
func (c *invocation) path() (string, error) {
	c.setField("path", c.args[0])
	return c.args[0], checkPath(c.args[0])
}

// warn prints a warning on the standard error.
func (c *invocation) warn(s string) { c.out.printError(s) }

// commands maps each name to its shell command. It is set in init, because the help command refers to it, which would
// be an initialization cycle.
var commands map[string]command

func init() {
	commands = map[string]command{}
	for _, family := range []map[string]command{readCommands, writeCommands, exactDataCommands, quotaCommands, watchCommands, sessionCommands, reconfigCommands} {
		maps.Copy(commands, family)
	}
}

// commandNames returns the names of all commands, sorted.
func commandNames() []string { return slices.Sorted(maps.Keys(commands)) }
