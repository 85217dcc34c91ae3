package cli

import (
	"fmt"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/wire"
)

var reconfigCommands = map[string]command{
	"reconfig": {usage: "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | " +
		"[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
		flags: flagSet{letters: "sv:", longNames: []string{"file", "members", "add", "remove"}}, max: -1, run: reconfig},
}

// reconfig changes the ensemble's membership.
func reconfig(c *invocation) error {
	req, err := c.reconfigRequest()
	if err != nil {
		return err
	}
	reply, err := c.Do(c.ctx, req)
	if err != nil {
		return zkCliError(err, "")
	}
	body, err := reply.Body()
	if err != nil {
		return zkCliError(err, "")
	}
	data, ok := body.(*wire.DataReply)
	if !ok {
		return failedAtServer("the server answered reconfig with an unexpected %T", body)
	}
	c.line("Committed new configuration:\n%s", data.Data)
	c.setField("config", string(data.Data))
	if c.hasFlag('s') {
		c.printStat(data.Stat)
	}
	return nil
}

// reconfigRequest makes the request from the flags.
func (c *invocation) reconfigRequest() (*wire.Reconfig, error) {
	file, whole := c.longFlags["file"]
	members, listed := c.longFlags["members"]
	added, adds := c.longFlags["add"]
	removed, removes := c.longFlags["remove"]
	switch {
	case !whole && !listed && !adds && !removes:
		return nil, c.usage
	case (whole || listed) && (adds || removes):
		return nil, usageErrorf("Can't use -file or -members together with -add or -remove (mixing incremental" +
			" and non-incremental modes is not allowed)")
	case whole && listed:
		return nil, usageErrorf("Can't use -file and -members together (conflicting non-incremental modes)")
	}
	req := &wire.Reconfig{Joining: strings.ToLower(added), Leaving: strings.ToLower(removed), NewMembers: strings.ToLower(members), ConfigID: -1}
	if c.hasFlag('v') {
		version, err := strconv.ParseInt(c.flags['v'], 16, 64)
		if err != nil {
			return nil, usageErrorf("-v must be followed by a long (configuration version)")
		}
		req.ConfigID = version
	}
	if whole {
		var err error
		req.NewMembers, err = readMembers(file)
		if err != nil {
			return nil, usageErrorf("Error processing %s: %v", file, err)
		}
	}
	return req, nil
}

// readMembers returns a file's lines for servers, groups and weights.
func readMembers(path string) (string, error) {
	all, err := config.ReadProperties(path)
	if err != nil {
		return "", err
	}
	var lines []string
	for _, p := range all {
		switch family, _, _ := strings.Cut(p.Key, "."); family {
		case "server", "group", "weight":
			lines = append(lines, p.Key+"="+p.Value)
		}
	}
	if len(lines) == 0 {
		return "", fmt.Errorf("the membership file for reconfig has no server.N line")
	}
	return strings.Join(lines, "\n"), nil
}
