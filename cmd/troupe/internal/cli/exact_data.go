package cli

import (
	"context"
	"fmt"
	"io"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire/client"
)

// exactDataCommands move data between files and znodes without changing a byte. zkCli has no such commands.
var exactDataCommands = map[string]command{
	"put": {usage: "[-v version] [--acl acl] [--allow-empty] path [data]", path: explicitPath, min: 1, max: 2, prepare: readPutData, run: put,
		flags: flagSet{letters: "v:", longNames: []string{"acl"}, switches: []string{"allow-empty"}}},
	"cat": {usage: "path", path: optionalPath, min: 1, max: 1, run: cat},
}

// readPutData takes put's data from the standard input, unless it is an argument.
func readPutData(c *invocation) error {
	if _, _, err := c.pathAndVersion(); err != nil || len(c.args) == 2 {
		return err
	}
	in := c.shell.dataInput
	if in == nil {
		return usageErrorf("put needs the data as an argument here, because the standard input has the commands; for a file, run: troupe cli put PATH <FILE")
	}
	if isTerminal(in) {
		c.warn("Type the data, and end it with Ctrl-D")
	}
	limit := max(c.shell.client.maxFrame, client.DefaultMaxFrame) // cat could not read more
	data, err := readAll(c.ctx, io.LimitReader(in, int64(limit)+1))
	switch {
	case c.ctx.Err() != nil: // Ctrl-C also ends the writer of a pipe, whose output is then incomplete
		return &commandError{"Interrupted", output.Interrupted}
	case err != nil:
		return fmt.Errorf("cannot read the data from the standard input: %w", err)
	case len(data) > limit:
		return usageErrorf("The data is larger than %d bytes, which is too much for a znode", limit)
	}
	c.args = append(c.args, string(data))
	c.dataWasInput = true
	return nil
}

// readAll is like io.ReadAll, but returns as soon as the context ends.
func readAll(ctx context.Context, in io.Reader) ([]byte, error) {
	var data []byte
	done := make(chan error, 1)
	go func() {
		var err error
		data, err = io.ReadAll(in)
		done <- err
	}()
	select {
	case err := <-done:
		return data, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func cat(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	if c.State() != client.ConnectedReadOnly { // the previous put may have gone to another server
		if err := c.Sync(c.ctx, path); err != nil {
			return zkCliError(err, path)
		}
	}
	data, _, err := c.Get(c.ctx, path, false)
	if err != nil {
		return zkCliError(err, path)
	}
	c.fieldData(data)
	text := string(data)
	if c.shell.interactive && text != "" && text[len(text)-1] != '\n' { // the prompt would overwrite the last line
		text += "\n"
	}
	c.print(text)
	return nil
}
