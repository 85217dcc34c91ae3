package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"troupe/cmd/troupe/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
)

// exactDataCommands move data between files and znodes without changing a byte. zkCli has no such commands.
var exactDataCommands = map[string]command{
	"put": {usage: "[-v version] path [data]", path: explicitPath, flags: flagSet{letters: "v:"}, min: 1, max: 2, prepare: readPutData, run: put},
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

func put(c *invocation) error {
	path, version, err := c.pathAndVersion()
	if err != nil {
		return err
	}
	warning := likelyMistake(c, path, c.args[1])
	if err := store(c, path, []byte(c.args[1]), version); err != nil {
		return err
	}
	if warning != "" {
		c.warn("warning: " + warning)
	}
	return nil
}

// likelyMistake describes what is probably wrong with a value that put is about to store, or returns "". A script may mean it.
func likelyMistake(c *invocation, path, value string) string {
	if value == "" { // as from a command that has failed
		// An error is no reason to fail: the ACL may allow only the write.
		if old, err := c.Exists(c.ctx, path, false); err == nil && old.DataLength > 0 {
			return fmt.Sprintf("the data is empty, and has replaced the %d-byte value of %s", old.DataLength, path)
		}
		return ""
	}
	name := strings.TrimSuffix(value, "\n")
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
		return fmt.Sprintf("stored the name of the file %q; to store its content, run: troupe cli put PATH <FILE", name)
	}
	return ""
}

// store sets a znode's data, and creates the znode if any version will do.
func store(c *invocation, path string, data []byte, version int32) error {
	for { // another client may create or delete the znode, or a parent, between two requests
		_, err := c.Set(c.ctx, path, data, version)
		if !errors.Is(err, wire.NoNode) || version != client.AnyVersion {
			return putError(err, path, len(data))
		}
		_, err = c.Create(c.ctx, path, data, wire.OpenACL, wire.ModePersistent)
		switch {
		case errors.Is(err, wire.NoNode):
			if err := c.createParents(path); err != nil {
				return err
			}
		case !errors.Is(err, wire.NodeExists):
			return putError(err, path, len(data))
		}
	}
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
