package sharedflags

import (
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

// ZnodePath validates the znode path given for a flag, and returns it without a trailing slash.
func ZnodePath(name, value string) (string, error) {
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
