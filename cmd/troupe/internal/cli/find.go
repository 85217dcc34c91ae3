package cli

import (
	"fmt"
	"strconv"

	"troupe/wire/treesearch"
)

// find prints the znodes that match, as it finds them. Like du, it fails at the end if it could not read all znodes.
func find(c *invocation) error {
	search, err := parseFind(c)
	if err != nil {
		return err
	}
	search.BatchSize = walkBatchSize
	search.OnProgress = func(treesearch.Totals) error { return c.out.flush() }
	search.OnMatch = func(m treesearch.Match) error {
		if c.shell.json { // a list in the result would come late, and grow without a bound
			return c.out.printJSON(map[string]string{"found": m.Path})
		}
		c.line("%s", m.Path)
		return nil
	}
	conn, err := c.Wait(c.ctx)
	if err != nil {
		return zkCliError(err, search.Root)
	}
	totals, err := search.Run(c.ctx, conn)
	c.setField("searched", totals.Searched)
	c.setField("matches", totals.Matches)
	c.setField("unreadable", totals.Unreadable)
	c.setField("limited", totals.Limited)
	if totals.Limited {
		c.warn(fmt.Sprintf("warning: the search has ended at -limit %d; more znodes match", search.Limit))
	}
	if totals.Unreadable == 0 {
		return zkCliError(err, search.Root)
	}
	incomplete := fmt.Sprintf("%d znode(s) could not be read, because of an ACL, or gzip data that are damaged or unpack to more than 8 MiB", totals.Unreadable)
	if err != nil {
		c.warn(incomplete)
		return zkCliError(err, search.Root)
	}
	return failedAtServer("%s", incomplete)
}

func parseFind(c *invocation) (search treesearch.Search, err error) {
	if len(c.args) == 2 { // as in zk-shell
		if _, twice := c.longFlags["name"]; twice {
			return search, c.usage
		}
		c.longFlags["name"] = c.args[1]
	}
	for flag, value := range c.longFlags {
		if value == "" { // as from an unset variable, which must not select every znode
			return search, usageErrorf("Missing argument for option: %s", flag)
		}
	}
	if limit, given := c.longFlags["limit"]; given {
		search.Limit, err = strconv.Atoi(limit)
		if err != nil || search.Limit < 1 {
			return search, usageErrorf("-limit must be a positive number, not %s", limit)
		}
	}
	search.Query = treesearch.Query{Name: c.longFlags["name"], Content: c.longFlags["data"], IgnoreCase: c.hasFlag('i')}
	search.Root, err = c.path()
	return search, err
}
