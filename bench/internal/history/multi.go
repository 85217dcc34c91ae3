package history

import (
	"fmt"

	"troupe/wire"
	"troupe/wire/client"
)

// A group is a set of znodes that are written only by multis, which write the same value to all of them. Each multi
// also creates two new znodes. If multis are atomic, all znodes of a group have the same history, and either both new
// znodes exist or neither.

const (
	MultiCreatesRoot = Root + "/pairs"
	numGroups        = 3
)

// GroupZnodeNames are the names of the znodes that one multi updates together.
var GroupZnodeNames = []string{"/a", "/b", "/c"}

func groupPath(g int) string { return fmt.Sprintf("%s/group%d", Root, g) }

func groupPaths() (paths []string) {
	for g := range numGroups {
		paths = append(paths, groupPath(g))
		for _, m := range GroupZnodeNames {
			paths = append(paths, groupPath(g)+m)
		}
	}
	return paths
}

// groupOp returns a random operation on a group of znodes that are updated together: a multi, a multi that must fail, or
// a read of one of the znodes.
func (w *worker) groupOp() Op {
	path := groupPath(w.rnd.IntN(numGroups))
	switch n := w.rnd.IntN(8); n {
	case 0:
		return Op{Kind: FailingMulti, Path: path, Value: w.newText()}
	case 1, 2, 3:
		return Op{Kind: AtomicGroupWrite, Path: path, Value: w.newText()}
	case 4:
		return Op{Kind: ReadWholeGroup, Path: path}
	}
	return Op{Kind: ReadGroupMember, Path: path + GroupZnodeNames[w.rnd.IntN(len(GroupZnodeNames))]}
}

// groupReadRequest returns a multiRead of all znodes that a multi updates together.
func (o *Op) groupReadRequest() wire.Request {
	m := &wire.MultiRead{}
	for _, member := range GroupZnodeNames {
		m.Ops = append(m.Ops, &wire.GetData{Path: o.Path + member})
	}
	return m
}

func (o *Op) transaction() wire.Request {
	const never = 1 << 30 // no znode reaches this version
	m := &wire.Multi{}
	for _, member := range GroupZnodeNames {
		m.Ops = append(m.Ops, &wire.SetData{Path: o.Path + member, Data: []byte(o.Value), Version: client.AnyVersion})
	}
	for _, p := range MultiCreatedPaths(o) {
		m.Ops = append(m.Ops, &wire.Create{Kind: wire.OpCreate, Path: p, ACL: wire.OpenACL})
	}
	if o.Kind == FailingMulti {
		m.Ops = append(m.Ops, &wire.Check{Path: o.Path, Version: never})
	}
	return m
}

// MultiCreatedPaths is the paths of the two znodes that a multi creates.
func MultiCreatedPaths(o *Op) []string {
	return []string{MultiCreatesRoot + "/" + o.Value + "a", MultiCreatesRoot + "/" + o.Value + "b"}
}
