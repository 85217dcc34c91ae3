package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/subtree"
	"troupe/wire"
)

// znodeFlag validates the znode path given for a flag, and returns it without a trailing slash.
func znodeFlag(name, value string) (string, error) {
	if value != "/" {
		value = strings.TrimSuffix(value, "/")
	}
	switch {
	case !wire.ValidKeeperPath(value):
		return "", output.Usagef("--%s is %q; want the path of a znode, as in /app", name, value)
	case subtree.IsSystemPath(value):
		return "", output.Usagef("invalid --%s: %s is a system path, which is reserved for the server", name, subtree.QuotePath(value))
	}
	return value, nil
}

// warnOfClickHouse warns if a plan would restore the metadata of a ClickHouse replicated table.
func warnOfClickHouse(plan *subtree.Plan, errs io.Writer) {
	if slices.ContainsFunc(plan.Changes, func(c subtree.Change) bool {
		return (c.Action == subtree.Create || c.Action == subtree.Overwrite) && strings.Contains(c.Path, "/replicas/") &&
			strings.HasSuffix(c.Path, "/log_pointer")
	}) {
		fmt.Fprintln(errs,
			"warning: this is metadata of ClickHouse's replicated tables. "+
				"If the tables have changed since, the restored metadata will not match their data on disk: use SYSTEM RESTORE REPLICA instead")
	}
}
