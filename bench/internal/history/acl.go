package history

import (
	"maps"
	"slices"
	"strings"

	"troupe/wire"
)

// NamedACLs are the ACLs that the workload sets, by name. Each grants all permissions to everybody.
var NamedACLs = map[string][]wire.ACL{
	"open":  wire.OpenACL,
	"local": append(wire.OpenACL[:1:1], wire.ACL{Perms: wire.PermRead | wire.PermWrite, ID: wire.ID{Scheme: "ip", ID: "127.0.0.1"}}),
	"auth":  append(wire.OpenACL[:1:1], wire.ACL{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "a:b"}}),
}

// setACLOp returns an operation that sets a random ACL on one of the worker's own znodes. If it picks no znode, it
// returns a plain read instead.
func (w *worker) setACLOp() Op {
	for _, path := range slices.Backward(w.ownPaths) {
		if strings.HasPrefix(path, Root+"/made/") && w.rnd.IntN(3) == 0 {
			names := slices.Sorted(maps.Keys(NamedACLs))
			return Op{Kind: SetACL, Path: path, Value: names[w.rnd.IntN(len(names))]}
		}
	}
	return w.staleReadOp()
}
