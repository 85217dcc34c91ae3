package subtree

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff"
)

// unifiedDiff returns the difference between the data of a change's znode and the wanted data, or "" if there is none.
func unifiedDiff(c *Change, live, wanted []byte) string {
	from, to := QuotePath(c.Path), QuotePath(c.Path)
	switch c.Action {
	case Create:
		from = "/dev/null"
	case Delete:
		to = "/dev/null"
	}
	switch {
	case bytes.Equal(live, wanted):
		return ""
	case !isText(live) || !isText(wanted):
		return fmt.Sprintf("Binary values %s and %s differ\n", from, to)
	}
	return udiff.Unified(from, to, string(live), string(wanted))
}

func isText(data []byte) bool { return utf8.Valid(data) && bytes.IndexByte(data, 0) < 0 }
