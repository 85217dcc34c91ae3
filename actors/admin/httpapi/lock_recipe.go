package httpapi

import (
	"cmp"
	"slices"
	"strings"

	"troupe/wire"
)

// sequenceOf returns the ten digits that the server appends to the name of a sequential znode, "" if a name has none.
func sequenceOf(name string) string {
	const digits = 10
	if len(name) < digits || strings.Trim(name[len(name)-digits:], "0123456789") != "" {
		return ""
	}
	return name[len(name)-digits:]
}

// sortChildren sorts sequential znodes by their number, and after them the others by name. That is the order of a lock's queue:
// recipes put a random id before the number.
func sortChildren(names []string) {
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(cmp.Or(sequenceOf(a), "none"), cmp.Or(sequenceOf(b), "none")), cmp.Compare(a, b))
	})
}

// putHolder adds the current lock holder or elected leader to the response. In ZooKeeper's recipes, that is the session
// which owns the ephemeral sequential child with the lowest number. children must be sorted by sortChildren. Nothing is
// added if the first child is not ephemeral and sequential, or the caller may not read it.
func (s *backend) putHolder(q *query, o *object, path string, children []string) {
	if len(children) == 0 || sequenceOf(children[0]) == "" {
		return
	}
	first, err := s.o.InspectZnode(strings.TrimSuffix(path, "/")+"/"+children[0], q.caller.IDs, treeTimeout)
	if err == nil && first.Code == wire.OK && first.Stat.EphemeralOwner != 0 {
		o.put("holder", object{{"name", children[0]}, {"session", int64(first.Stat.EphemeralOwner)}})
	}
}
