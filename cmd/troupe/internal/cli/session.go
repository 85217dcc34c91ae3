package cli

import (
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/remote"
)

var sessionCommands = map[string]command{
	"addauth": {usage: "scheme auth", min: 1, max: -1, run: addAuth},
	"cd":      {usage: "[path]", max: 1, run: cd},
	"whoami":  {max: -1, run: whoAmI},
	"sync":    {usage: "path", path: optionalPath, min: 1, max: -1, run: syncPath},
	"config":  {usage: "[-c] [-w] [-s]", flags: flagSet{letters: "cws"}, max: -1, run: showConfig},
	"version": {offline: true, run: version},
	"connect": {usage: "host:port", max: -1, offline: true, run: connect},
	"close":   {max: -1, offline: true, run: closeSession},
	"quit":    {max: -1, offline: true, run: quit},
	"exit":    {max: -1, offline: true, run: quit},
	"help":    {usage: "[command]", max: -1, offline: true, run: help},
	"history": {max: -1, offline: true, run: history},
	"redo":    {usage: "cmdno", max: -1, offline: true, run: func(*invocation) error { return nil }},
}

func addAuth(c *invocation) error {
	var auth []byte
	if len(c.args) > 1 {
		auth = []byte(c.args[1])
	}
	c.setField("scheme", c.args[0])
	if c.args[0] == "digest" && auth != nil && c.shell.client.tls == nil {
		c.warn(remote.CleartextWarning)
	}
	return zkCliError(c.AddAuth(c.ctx, c.args[0], auth), c.args[0])
}

func whoAmI(c *invocation) error {
	ids, err := c.WhoAmI(c.ctx)
	if err != nil {
		return zkCliError(err, "")
	}
	c.line("Auth scheme: User")
	c.setField("ids", []any{})
	for _, id := range ids {
		c.line("%s: %s", id.Scheme, id.ID)
		c.add("ids", map[string]string{"scheme": id.Scheme, "user": id.ID})
	}
	return nil
}

func syncPath(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	if err := c.Sync(c.ctx, path); err != nil {
		return zkCliError(err, path)
	}
	c.line("Sync is OK")
	return nil
}

const configPath = "/zookeeper/config"

func showConfig(c *invocation) error {
	b, st, err := c.Absolute().Get(c.ctx, configPath, c.hasFlag('w'))
	if err != nil {
		return zkCliError(err, configPath)
	}
	shown := string(b)
	if b == nil {
		shown = "null"
	}
	if c.hasFlag('c') {
		shown = clientConfig(shown)
	}
	c.line("%s", shown)
	c.setField("config", shown)
	if c.hasFlag('s') {
		c.printStat(st)
	}
	return nil
}

// clientConfig returns the version and the client addresses of a configuration, in the
// form "100000000 host:port,host:port".
func clientConfig(text string) string {
	version := ""
	var addresses []string
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if key == "version" {
			version = value
		}
		if !strings.HasPrefix(key, "server.") {
			continue
		}
		_, address, found := strings.Cut(value, ";")
		if !found {
			continue
		}
		if !strings.Contains(address, ":") {
			address = "0.0.0.0:" + address
		}
		addresses = append(addresses, address)
	}
	return version + " " + strings.Join(addresses, ",")
}

func version(c *invocation) error {
	c.line("ZooKeeper CLI version: %s", c.shell.version)
	c.setField("version", c.shell.version)
	return nil
}

func connect(c *invocation) error {
	server := c.shell.server
	if len(c.args) > 0 {
		server = c.args[0]
	}
	c.setField("server", server)
	if err := c.shell.connect(c.ctx, server); err != nil {
		return usageErrorf("%v", err)
	}
	return nil
}

func closeSession(c *invocation) error { return zkCliError(c.shell.disconnect(c.ctx), "") }

func quit(c *invocation) error {
	c.shell.quit = true
	return nil
}

// historyLines is the number of lines that the history command prints, including that command itself.
const historyLines = 11

func history(c *invocation) error {
	lines := c.shell.lines
	for i := max(0, len(lines)-historyLines); i < len(lines); i++ {
		c.line("%d - %s", i, lines[i])
		c.add("lines", map[string]any{"number": i, "line": lines[i]})
	}
	return nil
}
